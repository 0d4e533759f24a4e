// The `curl` and `wget` commands of the simulated shell. They send requests over the simulated pod network.
// In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a value.

import { ConnectError, type Failure, type HttpResponse, returnConnectError } from '../network/contract.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options } from '../system/options.js';
import { readAllText } from '../system/pipe.js';
import { readInputs, resolvePath } from '../system/task.js';

/** Much shorter than in the real curl and wget, which wait for minutes. */
const timeoutSecondsDefault = 10;
const redirectsMax = 20;
const reasonPhrases = new Map([
  [200, 'OK'],
  [201, 'Created'],
  [301, 'Moved Permanently'],
  [302, 'Found'],
  [400, 'Bad Request'],
  [403, 'Forbidden'],
  [404, 'Not Found'],
  [500, 'Internal Server Error'],
  [503, 'Service Unavailable'],
  [502, 'Bad Gateway'],
  [504, 'Gateway Timeout'],
]);

export const statusText = (status: number): string => `${status} ${reasonPhrases.get(status) ?? ''}`.trim();

interface FetchOptions {
  readonly url: string | undefined;
  readonly timeoutMs: number;
  readonly userAgent: string;
  readonly method?: string;
  readonly body?: string | undefined;
  /** Header lines in the form `Name: value`. */
  readonly headers?: readonly string[];
}

/** Browsers parse URLs in different ways, so this does not use the class URL. */
export function parseUrl(url: string) {
  const [, host, port = '80', path = ''] =
    /^(?:http:\/\/)?([\w.-]+)(?::(\d{1,5}))?([/?][^#\s]*)?(?:#.*)?$/.exec(url) ?? [];
  return host === undefined
    ? undefined
    : { host: host.toLowerCase(), port: Number(port), path: path.replace(/^\/?/, '/') };
}

export function fetchUrl(
  task: Task,
  { url = '', timeoutMs, userAgent, method = 'GET', headers = [], body }: FetchOptions,
): Promise<HttpResponse | ConnectError> {
  if (url.startsWith('https:'))
    throw new ProgramError('the simulated network has no HTTPS and no internet access');
  const target = parseUrl(url);
  if (target === undefined) throw new ProgramError(`expected a URL such as http://web:80/, got '${url}'`, 3);
  const { host, port, path } = target;
  const headerLines = [
    `host: ${port === 80 ? host : `${host}:${port}`}`,
    `user-agent: ${userAgent}`,
    'accept: */*',
    ...headers,
  ];
  const entries = headerLines
    .map((line) => line.split(':'))
    .map(([name = '', ...value]) => [name.toLowerCase(), value.join(':').trim()]);
  const request = { method, path, body, headers: Object.fromEntries(entries) };
  return task.system.client
    .request(target, request, { timeoutMs, signal: task.signal })
    .catch(returnConnectError);
}

/** Returns the last redirect response if the redirect limit is reached. */
async function fetchWithRedirects(
  task: Task,
  fetchOptions: FetchOptions,
  redirectsLeft = redirectsMax,
): Promise<HttpResponse | ConnectError> {
  const response = await fetchUrl(task, fetchOptions);
  const location = response instanceof ConnectError ? undefined : response.headers?.Location;
  if (location === undefined || redirectsLeft === 0) return response;
  const { host, port } = parseUrl(fetchOptions.url ?? '') ?? {};
  return fetchWithRedirects(
    task,
    { ...fetchOptions, url: location.replace(/^\//, `${host}:${port}/`) },
    redirectsLeft - 1,
  );
}

function formatResponseHead({ status, headers = {}, body }: HttpResponse): string {
  const headerLines = Object.entries({ ...headers, 'Content-Length': Buffer.byteLength(body) }).map(
    ([name, value]) => `${name}: ${value}\n`,
  );
  return `HTTP/1.1 ${statusText(status)}\n${headerLines.join('')}\n`;
}

function writeOutput(task: Task, name: string, text: string): void {
  if (name === '-') task.stdout(text);
  else task.system.files.write(resolvePath(task, name), text);
}

function describeCurlFailure(
  { failure, target: { host, port } }: ConnectError,
  timeoutMs: number,
): readonly [code: number, text: string] {
  const failureMessages: Record<Failure, [number, string]> = {
    noName: [6, `Could not resolve host: ${host}`],
    noDns: [6, `Could not resolve host: ${host} (no usable response from the DNS servers)`],
    refused: [7, `Failed to connect to ${host} port ${port}: Connection refused`],
    unreachable: [7, `Failed to connect to ${host} port ${port}: No route to host`],
    timeout: [28, `Connection timed out after ${timeoutMs} milliseconds`],
    reset: [56, 'Recv failure: Connection reset by peer'],
  };
  return failureMessages[failure];
}

const curl: Program = async (task, args) => {
  const options = new Options(
    args,
    's|silent S|show-error f|fail i|include I|head v|verbose L|location k|insecure 4 m|max-time|connect-timeout= ' +
      'o|output= H|header= X|request= d|data|data-binary= w|write-out= A|user-agent=',
  );
  const { clock } = task.system.world;
  const startedAtMs = clock.monotonicMs();
  const timeoutMs = options.number('m', timeoutSecondsDefault) * 1000;
  const method = options.has('I') ? 'HEAD' : (options.text('X') ?? (options.has('d') ? 'POST' : 'GET'));
  const data = options.text('d');
  const response = await (options.has('L') ? fetchWithRedirects : fetchUrl)(task, {
    url: options.positionals[0],
    body: data?.startsWith('@') ? await readAllText(readInputs(task, [data.slice(1)])) : data,
    timeoutMs,
    userAgent: options.text('A') ?? 'curl/8',
    method,
    headers: options.all('H'),
  });
  const reportResult = (status: number, code = 0, error = '') => {
    if (code !== 0 && (!options.has('s') || options.has('S'))) task.stderr(`curl: (${code}) ${error}\n`);
    const summary = (options.text('w') ?? '')
      .replaceAll('%{http_code}', String(status).padStart(3, '0'))
      .replaceAll('%{time_total}', ((clock.monotonicMs() - startedAtMs) / 1000).toFixed(6));
    task.stdout(summary.replaceAll('\\n', '\n'));
    return code;
  };
  if (response instanceof ConnectError) return reportResult(0, ...describeCurlFailure(response, timeoutMs));
  const { status, body } = response;
  if (options.has('v')) task.stderr(formatResponseHead(response).replace(/^(?=.)/gm, '< '));
  if (options.has('f') && status >= 400)
    return reportResult(status, 22, `The requested URL returned error: ${status}`);
  const head = options.has('i') || options.has('I') ? formatResponseHead(response) : '';
  writeOutput(task, options.text('o') ?? '-', options.has('I') ? head : head + body);
  return reportResult(status);
};

const wget: Program = async (task, args) => {
  const options = new Options(
    args,
    'q|quiet no-check-certificate S|server-response spider O|output-document= T|timeout= t|tries= header=',
  );
  const [url] = options.positionals;
  const timeoutMs = options.number('T', timeoutSecondsDefault) * 1000;
  const response = await fetchWithRedirects(task, {
    url,
    timeoutMs,
    userAgent: 'Wget',
    headers: options.all('header'),
  });
  if (response instanceof ConnectError) {
    const { host } = response.target;
    const failureMessages: Record<Failure, string> = {
      noName: `bad address '${host}'`,
      noDns: `bad address '${host}'`,
      refused: `can't connect to remote host (${host}): Connection refused`,
      unreachable: `can't connect to remote host (${host}): No route to host`,
      timeout: 'download timed out',
      reset: 'error getting response: Connection reset by peer',
    };
    throw new ProgramError(failureMessages[response.failure]);
  }
  if (options.has('S')) task.stderr(formatResponseHead(response));
  if (response.status >= 400)
    throw new ProgramError(`server returned error: HTTP/1.1 ${statusText(response.status)}`);
  const name =
    options.text('O') ??
    (parseUrl(url ?? '')
      ?.path.split('/')
      .at(-1) ||
      'index.html');
  if (!options.has('spider')) writeOutput(task, name, response.body);
  if (!options.has('q') && name !== '-')
    task.stderr(options.has('spider') ? 'remote file exists\n' : `'${name}' saved\n`);
  return 0;
};

export const httpClients: Readonly<Record<string, Program>> = { curl, wget };
