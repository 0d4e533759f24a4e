import type { HttpRequest, HttpResponse } from '../network/contract.js';
import { formatTime } from '../programs/basic.js';
import { statusText } from '../programs/http-clients.js';
import type { Program, Task } from '../system/contract.js';
import { Options } from '../system/options.js';
import { forever } from '../system/task.js';
import { listen, requestedFile, untilTerminated, withoutQuery } from './serve.js';

export const nginxRoot = '/usr/share/nginx/html';
export const apacheRoot = '/usr/local/apache2/htdocs';
const nginxFolder = '/etc/nginx/conf.d';

export const nginxFiles = {
  [`${nginxRoot}/index.html`]:
    '<!DOCTYPE html>\n<title>Welcome to nginx!</title>\n<h1>Welcome to nginx!</h1>\n<p>A simulated pod has served this page.</p>\n',
  [`${nginxFolder}/default.conf`]: `# The simulated nginx reads only listen and root.\nserver {\n    listen 80;\n    root ${nginxRoot};\n}\n`,
};

function logged(
  task: Task,
  { client, method, path, headers }: HttpRequest,
  response: HttpResponse,
): HttpResponse {
  const time = formatTime('%d/%b/%Y:%T +0000', task.system.world.clock.nowMs());
  const result = `${response.status} ${Buffer.byteLength(response.body)}`;
  task.stdout(
    `${client} - - [${time}] "${method} ${path} HTTP/1.1" ${result} "-" "${headers['user-agent'] ?? '-'}"\n`,
  );
  return response;
}

function serveFolder(
  task: Task,
  { name, port, root }: { readonly name: string; readonly port: number; readonly root: string },
): void {
  listen(task, port, {
    http: (request) => {
      const file = requestedFile(task, root, request);
      const missing = withoutQuery(request) === '/' ? 403 : 404;
      const page =
        file === undefined
          ? { status: missing, body: `<h1>${statusText(missing)}</h1>\n` }
          : { status: 200, body: file };
      return logged(task, request, { ...page, headers: { Server: name, 'Content-Type': 'text/html' } });
    },
  });
  task.stderr(`${name} (simulated) serves ${root} on port ${port}\n`);
}

export const nginx: Program = (task, args) => {
  const { files } = task.system;
  const name = `nginx/${task.env.get('NGINX_VERSION')}`;
  if (new Options(args, 'v g=').has('v')) {
    task.stderr(`nginx version: ${name}\n`);
    return 0;
  }
  const included = (files.list(nginxFolder) ?? [])
    .filter((file) => file.endsWith('.conf'))
    .map((file) => `${nginxFolder}/${file}`);
  const config = ['/etc/nginx/nginx.conf', ...included]
    .map((path) => files.read(path) ?? '')
    .join('\n')
    .replace(/#.*/g, '');
  for (const directive of new Set(config.match(/\b(proxy_pass|return|rewrite|try_files)\b/g)))
    task.stderr(`the simulated nginx ignores "${directive}"; it reads only listen and root\n`);
  const port = /\blisten\s+(?:[\d.]+:)?(\d+)/.exec(config)?.[1] ?? '80';
  serveFolder(task, { name, port: Number(port), root: /\broot\s+([^\s;]+)/.exec(config)?.[1] ?? nginxRoot });
  return untilTerminated(task);
};

export const apache: Program = (task) => {
  serveFolder(task, { name: `Apache/${task.env.get('HTTPD_VERSION')}`, port: 80, root: apacheRoot });
  return untilTerminated(task);
};

export const busyboxHttpd: Program = (task, args) => {
  const options = new Options(args, 'f v p= h=');
  serveFolder(task, { name: 'httpd', port: options.number('p', 80), root: options.text('h') ?? '.' });
  return options.has('f') ? forever() : 0;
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
  listen(task, Number(address.split(':').at(-1)), { http: (request) => logged(task, request, response) });
  task.stderr(`server is listening on ${address}\n`);
  return untilTerminated(task);
};
