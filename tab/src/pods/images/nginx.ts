import { ConnectError, type HttpRequest, type HttpResponse } from '../network/contract.js';
import { fetchUrl } from '../programs/http-clients.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { controlCharacters } from '../system/escapes.js';
import { Options } from '../system/options.js';
import { compileRe2 } from '../system/regex.js';
import { printLines, readFile, requireContainer } from '../system/task.js';
import { type Directive, directivesNamed, mainConfigPath, readConfig } from './nginx-config.js';
import { listen, pathWithoutQuery, readRequestedFile, waitForSigterm } from './serve.js';
import { errorPage, logRequest } from './web-servers.js';

const upstreamTimeoutMs = 5_000;
const accessLogLengthMax = 65_536;

/**
 * An imitation of nginx for simulated pods. It serves files, redirects and proxies according to a subset of
 * nginx.conf.
 */
export const nginx: Program = (task, args) => {
  // In the spec string of `Options`, `|` separates aliases, and `=` marks an option that takes a value.
  const options = new Options(args, 'v|V t T g= c= s=');
  const container = requireContainer(task);
  const name = `nginx/${task.env.get('NGINX_VERSION')}`;
  const printToStderr = (text: string) => printLines({ ...task, stdout: task.stderr }, [text]);
  if (options.has('v')) return printToStderr(`nginx version: ${name}`);
  const path = options.text('c') ?? mainConfigPath;
  const configPaths: string[] = [];
  readConfig(task, path, configPaths);
  const configDump = configPaths.map((file) => `# configuration file ${file}:\n${readFile(task, file)}`);
  if (options.has('T')) printLines(task, configDump);
  if (options.has('t') || options.has('T'))
    return printToStderr(`nginx: configuration file ${path} test is successful`);
  if (options.has('s')) {
    if (options.text('s') === 'reload') container.reload?.();
    else if (/^(quit|stop)$/.test(options.text('s') ?? '')) container.terminate();
    else throw new ProgramError('-s takes reload, quit or stop');
    return printToStderr('signal process started');
  }
  for (const directive of new Set(
    configDump.join().match(/(?<=^[ \t]*)(rewrite|if|deny|auth_basic|fastcgi_pass|stream)\b/gm),
  ))
    printToStderr(`the simulated nginx ignores "${directive}"`);
  const listenerClosers: (() => void)[] = [];
  const loadConfig = () => {
    const http = directivesNamed(readConfig(task, path, []), 'http').flatMap(({ block }) => block);
    for (const close of listenerClosers.splice(0)) close();
    for (const port of new Set(directivesNamed(http, 'server').flatMap(portsOf))) {
      listenerClosers.push(
        listen(task, port, { http: (request) => respond(task, { http, port, name }, request) }),
      );
      printToStderr(`${name} (simulated) listens on port ${port}`);
    }
  };
  loadConfig();
  container.reload = loadConfig;
  return waitForSigterm(task);
};

function portsOf({ block }: Directive): number[] {
  const ports = directivesNamed(block, 'listen').map(
    ({ args: [address = ''] }) => Number(address.split(':').at(-1)) || 80,
  );
  return ports.length > 0 ? ports : [80];
}

/**
 * Selects the `location` block for a path. An exact match wins, then the first regular expression, then the
 * longest prefix.
 */
function selectLocation(block: readonly Directive[], path: string): Directive | undefined {
  const locations = directivesNamed(block, 'location');
  const prefixOf = ({ args }: Directive) => args.at(-1) ?? '';
  const [longestPrefixMatch] = locations
    .filter((entry) => !/^[=~]/.test(entry.args[0] ?? '') && path.startsWith(prefixOf(entry)))
    .sort((a, b) => prefixOf(b).length - prefixOf(a).length);
  const matchesRegex = ({ args: [modifier = '', source] }: Directive) =>
    modifier.startsWith('~') &&
    longestPrefixMatch?.args[0] !== '^~' &&
    compileRe2(`${modifier === '~*' ? '(?i)' : ''}${source}`).test(path);
  return (
    locations.find(({ args }) => args.join('') === `=${path}`) ??
    locations.find(matchesRegex) ??
    longestPrefixMatch
  );
}

async function respond(
  task: Task,
  { http, port, name }: { readonly http: readonly Directive[]; readonly port: number; readonly name: string },
  request: HttpRequest,
): Promise<HttpResponse> {
  const [host = ''] = (request.headers.host ?? '').split(':');
  const uri = pathWithoutQuery(request);
  const servers = directivesNamed(http, 'server').filter((entry) => portsOf(entry).includes(port));
  const findServer = (directive: string, word: string) =>
    servers.find(({ block }) => directivesNamed(block, directive).some(({ args }) => args.includes(word)));
  const { block = [] } =
    findServer('server_name', host) ?? findServer('listen', 'default_server') ?? servers[0] ?? {};
  const location = selectLocation(block, uri);
  const builtinVariables = {
    host,
    uri,
    hostname: task.env.get('HOSTNAME'),
    request_uri: request.path,
    remote_addr: request.client,
    server_addr: task.system.client.ip,
  };
  const variables = new Map(Object.entries(builtinVariables));
  const expandVariables = (text: string) =>
    text
      .replace(/\\([nrt\\])/g, (_all, code: string) => controlCharacters.get(code) ?? code)
      .replace(/\$\{?(\w+)\}?/g, (reference, key: string) => variables.get(key) ?? reference);
  // The innermost directive comes first.
  const directives = [...(location?.block ?? []), ...block, ...http].map((entry) => ({
    ...entry,
    args: entry.args.map(expandVariables),
  }));
  const response = await buildResponse(task, directives, request, uri.slice(location?.args.at(-1)?.length));
  const extraHeaders = Object.fromEntries(directivesNamed(directives, 'add_header').map(({ args }) => args));
  const headers = { 'Content-Type': 'text/html', ...response.headers, Server: name, ...extraHeaders };
  return logRequest(
    { ...task, stdout: createAccessLogWriter(task, directivesNamed(directives, 'access_log')[0]?.args[0]) },
    request,
    {
      ...response,
      headers,
    },
  );
}

/**
 * Returns the access log writer. The real image symlinks the log file to stdout, so a file is written only if
 * a volume is mounted over the log directory.
 */
function createAccessLogWriter(
  { system: { files }, stdout }: Task,
  path = '/var/log/nginx/access.log',
): Task['stdout'] {
  if (path === 'off') return () => {};
  if (!files.mounts.some((mount) => !mount.isReadOnly && path.startsWith(`${mount.path}/`))) return stdout;
  return (line) => {
    const existingText = files.read(path) ?? '';
    files.write(path, existingText.length > accessLogLengthMax ? line : existingText + line);
  };
}

/** `pathSuffix` is the path after the location's prefix. */
async function buildResponse(
  task: Task,
  directives: readonly Directive[],
  request: HttpRequest,
  pathSuffix: string,
): Promise<HttpResponse> {
  const argsOf = (name: string) => directivesNamed(directives, name)[0]?.args ?? [];
  const [code, text = ''] = argsOf('return');
  if (code?.startsWith('30')) return { ...errorPage(Number(code)), headers: { Location: text } };
  if (code !== undefined) return { status: Number(code), body: text };
  const [, host, prefix] = /^\w+:\/\/([^/]+)(.+)?/.exec(argsOf('proxy_pass').join()) ?? [];
  if (host !== undefined) {
    const upstream = directivesNamed(directives, 'upstream').find(({ args }) => args[0] === host);
    const url = `${directivesNamed(upstream?.block ?? [], 'server')[0]?.args[0] ?? host}${prefix ? prefix + pathSuffix : request.path}`;
    const { method, body, headers } = request;
    const response = await fetchUrl(task, {
      url,
      method,
      body,
      timeoutMs: upstreamTimeoutMs,
      userAgent: headers['user-agent'] ?? '',
    });
    return response instanceof ConnectError
      ? errorPage(response.failure === 'timeout' ? 504 : 502)
      : response;
  }
  const [[alias], [root = '/usr/share/nginx/html']] = [argsOf('alias'), argsOf('root')];
  const body = [alias ? `/${pathSuffix}` : pathWithoutQuery(request), ...argsOf('try_files')]
    .flatMap((path) => [...argsOf('index').map((index) => `${path}/${index}`), path])
    .map((path) => readRequestedFile(task, alias ?? root, { ...request, path }))
    .find((file) => file !== undefined);
  return body === undefined
    ? errorPage(pathWithoutQuery(request) === '/' ? 403 : 404)
    : { status: 200, body };
}
