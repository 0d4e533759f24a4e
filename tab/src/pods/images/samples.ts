// For simulated pods: imitations of the sample applications of Kubernetes' documentation and of other
// tutorials. A `Task` is a simulated process.
import type { HttpRequest } from '../network/contract.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options } from '../system/options.js';
import { printLines, requireContainer } from '../system/task.js';
import { listen, pathWithoutQuery, waitForSigterm } from './serve.js';
import { logRequest } from './web-servers.js';

const healthyMs = 10_000;
const cpuPerRequestMs = 40;
const piDigitsMax = 10_000;

type RenderPage = (task: Task, request: HttpRequest) => string;

const hostnameOf = ({ env }: Task) => env.get('HOSTNAME') ?? '';

const createHttpServer =
  (port: number, renderPage: RenderPage): Program =>
  (task) => {
    listen(task, port, {
      http: (request) => logRequest(task, request, { status: 200, body: renderPage(task, request) }),
    });
    task.stdout(`${hostnameOf(task)} listens on port ${port}\n`);
    return waitForSigterm(task);
  };

export const bootcampServer = createHttpServer(
  8080,
  (task) =>
    `Hello Kubernetes bootcamp! | Running on: ${hostnameOf(task)} | v=${task.env.get('APP_VERSION')}\n`,
);

export const helloApp: Program = (task, args) => {
  const renderPage = () =>
    `Hello, world!\nVersion: ${task.env.get('APP_VERSION')}.0\nHostname: ${hostnameOf(task)}\n`;
  return createHttpServer(Number(task.env.get('PORT') ?? 8080), renderPage)(task, args);
};

export const nodeHello = createHttpServer(8080, () => 'Hello Kubernetes!');

export const createEchoServer = (port: number): Program =>
  createHttpServer(port, (task, { client, method, path, headers, body = '' }) =>
    [
      `Hostname: ${hostnameOf(task)}\nIP: ${task.system.client.ip}\nclient_address=${client}\n\n${method} ${path} HTTP/1.1`,
      ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
      body,
    ].join('\n'),
  );

/** Imitates registry.k8s.io/hpa-example, which uses CPU time for each request. */
export const busyServer = createHttpServer(80, (task) => {
  requireContainer(task).addCpuTime(cpuPerRequestMs);
  return 'OK!';
});

/** Imitates registry.k8s.io/liveness, which responds with status 500 after `healthyMs`. */
export const failingServer: Program = (task) => {
  const { clock } = task.system.world;
  const failsAtMs = clock.monotonicMs() + healthyMs;
  listen(task, 8080, {
    http: () =>
      clock.monotonicMs() < failsAtMs ? { status: 200, body: 'ok' } : { status: 500, body: 'error' },
  });
  return waitForSigterm(task);
};

export const hostnameServer = createHttpServer(9376, hostnameOf);

const renderNetexecPage: RenderPage = (task, request) =>
  new Map([
    ['/hostname', hostnameOf(task)],
    ['/clientip', request.client],
    ['/echo', new URLSearchParams(request.path.split('?')[1]).get('msg')],
  ]).get(pathWithoutQuery(request)) ?? `NOW: ${new Date(task.system.world.clock.nowMs()).toISOString()}`;

export const agnhost: Program = (task, [mode = 'pause', ...args]) => {
  const options = new Options(args, 'port|http-port=');
  if (mode === 'netexec') return createHttpServer(options.number('port', 8080), renderNetexecPage)(task, []);
  if (mode === 'serve-hostname') return createHttpServer(options.number('port', 9376), hostnameOf)(task, []);
  if (mode === 'liveness') return failingServer(task, []);
  if (mode === 'pause') return waitForSigterm(task);
  throw new ProgramError('the simulated program supports only netexec, serve-hostname, liveness and pause');
};

/**
 * Supports only the Job example from the Kubernetes documentation, which prints digits of pi. The digits are
 * computed with Machin's formula.
 */
export const perl: Program = (task, args) => {
  const digits = Number(/(?:print|say) (?:Math::BigFloat->)?bpi\((\d+)\)/.exec(args.join(' '))?.[1]);
  if (!(digits > 1 && digits <= piDigitsMax))
    throw new ProgramError(`only 'print bpi(DIGITS)' is simulated, up to ${piDigitsMax} digits`);
  // Ten extra digits absorb the rounding errors of integer division.
  const guardFactor = 10n ** 10n;
  const arccot = (x: bigint) => {
    let sum = 0n;
    for (let [power, n] = [(10n ** BigInt(digits - 1) * guardFactor) / x, 1n]; power !== 0n; n += 2n) {
      sum += power / n;
      power /= -x * x;
    }
    return sum;
  };
  return printLines(task, [
    String((16n * arccot(5n) - 4n * arccot(239n) + guardFactor / 2n) / guardFactor).replace('3', '3.'),
  ]);
};
