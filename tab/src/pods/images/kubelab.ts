// Imitations of the servers in images/kubelab (echo, web and app), for simulated pods. A `Task` is a
// simulated process.
import { nodeErrorText } from '../network/client.js';
import { ConnectError, type HttpRequest, type HttpResponse } from '../network/contract.js';
import { fetchUrl, parseUrl } from '../programs/http-clients.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { requireContainer, resolvePath, sleep } from '../system/task.js';
import { listen, mebibyte, pathWithoutQuery, readRequestedFile, waitForSigterm } from './serve.js';

/** The servers still respond for this time after SIGTERM. */
const drainMs = 1_000;
const upstreamTimeoutMs = 1_000;
const httpGetTimeoutMs = 10_000;
const contentTypes = new Map([
  ['html', 'text/html'],
  ['css', 'text/css'],
  ['js', 'text/javascript'],
  ['json', 'application/json'],
]);

const portOf = ({ env }: Task) => Number(env.get('PORT') ?? '8080');
const textResponse = (status: number, line: string): HttpResponse => ({ status, body: `${line}\n` });

/** Returns a simulated `node` program that can run only the given scripts. */
export function createNodeProgram(scripts: Readonly<Record<string, Program>>): Program {
  const scriptsByName = new Map(Object.entries(scripts));
  return (task, [path = '', ...args]) => {
    const script = scriptsByName.get(path.split('/').at(-1) ?? '');
    if (script === undefined)
      throw new ProgramError('a simulated pod cannot run JavaScript; this needs a real cluster');
    return script(task, args);
  };
}

export const echoServer: Program = (task) => {
  const { env } = task;
  const podInfo = {
    pod: env.get('POD_NAME'),
    node: env.get('NODE_NAME'),
    address: env.get('POD_IP'),
    pid: 1,
  };
  listen(task, portOf(task), {
    http: ({ method, path, headers }) => {
      if (path === '/healthz') return textResponse(200, 'ok');
      task.stdout(`${method} ${path}\n`);
      return {
        ...textResponse(200, JSON.stringify({ ...podInfo, method, path, headers })),
        headers: { 'content-type': 'application/json' },
      };
    },
  });
  task.stdout(`echo listens on ${JSON.stringify({ address: '::', family: 'IPv6', port: portOf(task) })}\n`);
  return waitForSigterm(task, drainMs);
};

/** Imitates get.mjs of the echo image, which fetches a URL and prints the body. */
export const httpGetScript: Program = async (task, [url]) => {
  const response = await fetchUrl(task, { url, timeoutMs: httpGetTimeoutMs, userAgent: 'node' });
  if (response instanceof ConnectError) {
    task.stderr(`${nodeErrorText(response, 'The operation was aborted due to timeout')}\n`);
    return 1;
  }
  task.stdout(response.body);
  return 0;
};

export const webServer: Program = (task, [root = task.env.get('WEB_ROOT') ?? '.']) => {
  listen(task, portOf(task), {
    http: (request) => {
      const body = readRequestedFile(task, root, request);
      const contentType = contentTypes.get(
        pathWithoutQuery(request).replace(/\/$/, '.html').split('.').at(-1) ?? '',
      );
      return body === undefined
        ? textResponse(404, 'not found')
        : { status: 200, body, headers: { 'content-type': contentType ?? 'application/octet-stream' } };
    },
  });
  return waitForSigterm(task);
};

export const appServer: Program = (task) => {
  const problem = findStartupProblem(task);
  if (problem !== undefined) {
    task.stderr(`fatal: ${problem}\n`);
    return 1;
  }
  const envNumber = (name: string) => Math.max(0, Number(task.env.get(name)) || 0);
  task.stdout('starting\n');
  requireContainer(task).allocate(envNumber('MEMORY_MB') * mebibyte);
  const termination = waitForSigterm(task, drainMs);
  const serverExit = sleep(task, envNumber('STARTUP_SECONDS') * 1000).then(() => {
    listen(task, portOf(task), { http: (request) => handleAppRequest(task, request) });
    task.stdout(`listening on port ${portOf(task)}\n`);
    return termination;
  });
  return Promise.race([termination, serverExit]);
};

function findStartupProblem(task: Task): string | undefined {
  const { env, system } = task;
  const missingVariable = env
    .get('REQUIRED_ENV')
    ?.split(',')
    .find((name) => name !== '' && !env.get(name));
  if (missingVariable !== undefined) return `the variable ${missingVariable} is not set`;
  const requiredPath = env.get('REQUIRED_FILE');
  if (requiredPath && !system.files.exists(resolvePath(task, requiredPath)))
    return `the file ${requiredPath} does not exist`;
  const url = env.get('UPSTREAM');
  return url && !(url.startsWith('http://') && parseUrl(url)) ? 'UPSTREAM is no http:// URL' : undefined;
}

async function handleAppRequest(task: Task, request: HttpRequest): Promise<HttpResponse> {
  const path = pathWithoutQuery(request);
  if (path === '/healthz') return textResponse(200, 'ok');
  if (path !== '/' && path !== '/ready') return textResponse(404, 'not found');
  const successResponse = textResponse(200, path === '/' ? (task.env.get('MESSAGE') ?? 'hello') : 'ok');
  const url = task.env.get('UPSTREAM');
  const response = url
    ? await fetchUrl(task, { url, timeoutMs: upstreamTimeoutMs, userAgent: 'node' })
    : successResponse;
  if (!(response instanceof ConnectError) && response.status === 200) return successResponse;
  const failure =
    response instanceof ConnectError
      ? nodeErrorText(response, 'no answer within 1 s')
      : `status ${response.status}`;
  const errorResponse = textResponse(503, `GET ${url} failed: ${failure}`);
  task.stdout(errorResponse.body);
  return errorResponse;
}
