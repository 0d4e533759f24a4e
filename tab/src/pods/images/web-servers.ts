// Imitations of simple web servers for simulated pods: Apache, BusyBox httpd, Python's http.server and
// http-echo. A `Task` is a simulated process. In the spec string of `Options`, `|` separates aliases, and `=`
// marks an option that takes a value.

import type { HttpRequest, HttpResponse } from '../network/contract.js';
import { formatTime } from '../programs/basic.js';
import { statusText } from '../programs/http-clients.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options } from '../system/options.js';
import { waitForever } from '../system/task.js';
import { listen, pathWithoutQuery, readRequestedFile, waitForSigterm } from './serve.js';

export const apacheRoot = '/usr/local/apache2/htdocs';

export const errorPage = (status: number): HttpResponse => ({
  status,
  body: `<h1>${statusText(status)}</h1>\n`,
});

/** Writes an access log line and returns the response unchanged. */
export function logRequest(
  task: Task,
  { client, method, path, headers }: HttpRequest,
  response: HttpResponse,
): HttpResponse {
  const time = formatTime('%d/%b/%Y:%T +0000', task.system.world.clock.nowMs());
  const statusAndSize = `${response.status} ${Buffer.byteLength(response.body)}`;
  task.stdout(
    `${client} - - [${time}] "${method} ${path} HTTP/1.1" ${statusAndSize} "-" "${headers['user-agent'] ?? '-'}"\n`,
  );
  return response;
}

function serveFolder(
  task: Task,
  { name, port, root }: { readonly name: string; readonly port: number; readonly root: string },
): void {
  listen(task, port, {
    http: (request) => {
      const content = readRequestedFile(task, root, request);
      const missingStatus = pathWithoutQuery(request) === '/' ? 403 : 404;
      const response = content === undefined ? errorPage(missingStatus) : { status: 200, body: content };
      return logRequest(task, request, {
        ...response,
        headers: { Server: name, 'Content-Type': 'text/html' },
      });
    },
  });
  task.stderr(`${name} (simulated) serves ${root} on port ${port}\n`);
}

export const python: Program = (task, args) => {
  const [flag, module, port = '8000'] = args;
  if (flag !== '-m' || module !== 'http.server')
    throw new ProgramError("only 'python -m http.server [PORT]' is simulated");
  serveFolder(task, { name: 'SimpleHTTP', port: Number(port), root: '.' });
  return waitForever();
};

export const apache: Program = (task) => {
  serveFolder(task, { name: `Apache/${task.env.get('HTTPD_VERSION')}`, port: 80, root: apacheRoot });
  return waitForSigterm(task);
};

export const busyboxHttpd: Program = (task, args) => {
  const options = new Options(args, 'f v p= h=');
  // Without -f, the server runs in the background until the container's main process, the first of `tasks`,
  // exits.
  const [{ signal } = task] = options.has('f') ? [] : task.system.tasks;
  serveFolder(
    { ...task, signal },
    { name: 'httpd', port: options.number('p', 80), root: options.text('h') ?? '.' },
  );
  return options.has('f') ? waitForever() : 0;
};

export const httpEcho: Program = (task, args) => {
  const options = new Options(
    args.map((word) => word.replace(/^-(?=\w)/, '--')),
    'text= listen= status-code=',
  );
  const address = options.text('listen') ?? ':5678';
  const response = {
    status: options.number('status-code', 200),
    body: `${options.text('text') ?? 'hello-world'}\n`,
  };
  listen(task, Number(address.split(':').at(-1)), { http: (request) => logRequest(task, request, response) });
  task.stderr(`server is listening on ${address}\n`);
  return waitForSigterm(task);
};
