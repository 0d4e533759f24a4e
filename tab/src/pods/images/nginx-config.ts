// The default files and the configuration parser of the simulated nginx.

import type { Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { readFile } from '../system/task.js';
import { matchingPaths } from '../system/wildcards.js';

export interface Directive {
  readonly name: string;
  readonly args: readonly string[];
  readonly block: Directive[];
}

export const mainConfigPath = '/etc/nginx/nginx.conf';
const documentRoot = '/usr/share/nginx/html';
/** The maximum number of included files. This limit also stops include cycles. */
const filesMax = 64;
const depthMax = 16;

export const nginxFiles = (port: number) => ({
  [`${documentRoot}/index.html`]:
    '<!DOCTYPE html>\n<title>Welcome to nginx!</title>\n<h1>Welcome to nginx!</h1>\n<p>A simulated pod has served this page.</p>\n',
  '/etc/nginx/mime.types': 'types {\n    text/html html;\n}\n',
  [mainConfigPath]: `# The simulated nginx reads include, listen, server_name, location, root, alias, index, try_files,
# return, proxy_pass, upstream, add_header and access_log.
worker_processes auto;

events {
    worker_connections 1024;
}

http {
    include /etc/nginx/mime.types;
    access_log /var/log/nginx/access.log;
    include /etc/nginx/conf.d/*.conf;
}
`,
  '/etc/nginx/conf.d/default.conf': `server {
    listen       ${port};
    server_name  localhost;

    location / {
        root   ${documentRoot};
        index  index.html;
    }
}
`,
});

/** Parses a file with its includes, and adds their paths to `loadedPaths`. Throws ProgramError. */
export function readConfig(task: Task, path: string, loadedPaths: string[]): Directive[] {
  const configError = (text: string) => new ProgramError(`[emerg] ${text} in ${path}`);
  if (loadedPaths.push(path) > filesMax) throw configError(`more than ${filesMax} files are included`);
  const topLevelBlock: Directive[] = [];
  const openBlocks = [topLevelBlock];
  const pendingWords: string[] = [];
  const endDirective = (delimiter: string) => {
    const [name, ...args] = pendingWords.splice(0);
    if (delimiter === '}' && name === undefined && openBlocks.pop() !== topLevelBlock) return;
    if (delimiter === '}' || name === undefined || openBlocks.length > depthMax)
      throw configError(`unexpected "${delimiter}"`);
    const directive: Directive = { name, args, block: [] };
    const newDirectives =
      name === 'include'
        ? resolveInclude(task, args[0]).flatMap((file) => readConfig(task, file, loadedPaths))
        : [directive];
    for (const item of newDirectives) openBlocks.at(-1)?.push(item);
    if (delimiter === '{') openBlocks.push(directive.block);
  };
  for (const token of readFile(task, path).match(
    /#.*|"(?:\\.|[^"\\])*"|'[^']*'|[{};]|(?:\$\{\w+\}|[^\s{};])+/g,
  ) ?? [])
    if (/^[{};]$/.test(token)) endDirective(token);
    else if (!token.startsWith('#'))
      pendingWords.push(token.replace(/^(["'])(.*)\1$/s, '$2').replaceAll('\\"', '"'));
  if (pendingWords.length > 0 || openBlocks.length > 1)
    throw configError('unexpected end of file, expecting ";" or "}"');
  return topLevelBlock;
}

/**
 * Returns the files that an `include` matches. A missing file is ignored, because the simulated image lacks
 * some files of the real image, such as fastcgi_params.
 */
function resolveInclude(task: Task, name = ''): string[] {
  const path = name.startsWith('/') ? name : `/etc/nginx/${name}`;
  return task.system.files.exists(path) ? [path] : matchingPaths(task, path);
}

export const directivesNamed = (block: readonly Directive[], directiveName: string): Directive[] =>
  block.filter(({ name }) => name === directiveName);
