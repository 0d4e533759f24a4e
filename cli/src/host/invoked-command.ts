import { basename, dirname, join, relative } from 'node:path';
import { shellQuote } from '@kubelab/terminal';
import type { CommandHost } from './command-host.js';

/**
 * `--no` forbids a download: this project does not own the package name `kubelab` on npm. `--` stops npx from
 * parsing kubelab's flags.
 */
const npxCommand = 'npx --no -- kubelab';

/** Returns the command by which the user started kubelab, or undefined if the user typed a path. */
export function commandName({ env, cliEntry = '' }: InvocationHost): string | undefined {
  if (env.KUBELAB_COMMAND !== undefined) return env.KUBELAB_COMMAND;
  // npm names the package if it runs in a checkout, for `npm start` or npx.
  if (env.npm_package_name === 'kubelab' && ['start', 'npx'].includes(env.npm_lifecycle_event ?? '')) {
    const checkout = dirname(env.npm_package_json ?? '');
    const path = relative(env.INIT_CWD ?? checkout, join(checkout, 'kubelab'));
    return shellQuote(path.includes('/') ? path : `./${path}`);
  }
  const folder = dirname(cliEntry);
  const pathFolders = env.PATH?.split(':') ?? [];
  if (!pathFolders.includes(folder) && !pathFolders.includes(`${folder}/`)) return undefined;
  // node_modules/.bin is on PATH only while npm or npx runs, so plain `kubelab` would not work in the user's
  // shell.
  return folder.endsWith('/node_modules/.bin') ? npxCommand : shellQuote(basename(cliEntry));
}

type InvocationHost = Pick<CommandHost, 'env'> & { readonly cliEntry?: string };

/** Returns the start of a command line that runs this kubelab again from the user's directory. */
export function invokedCommand(host: Pick<CommandHost, 'env' | 'cliEntry' | 'resolvePath'>): string {
  const name = commandName(host);
  if (name !== undefined) return name;
  const relativePath = relative(host.resolvePath('.'), host.cliEntry);
  const path = shellQuote(relativePath.startsWith('..') ? host.cliEntry : `./${relativePath}`);
  return /\.[cm]js$/.test(host.cliEntry) ? `node ${path}` : path;
}
