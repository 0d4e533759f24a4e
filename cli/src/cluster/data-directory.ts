import { basename, dirname, join } from 'node:path';
import { rewriteCommands } from '@kubelab/history/suggested-commands';
import { shellQuote } from '@kubelab/terminal';
import type { CommandHost } from '../host/command-host.js';
import { commandName } from '../host/invoked-command.js';

/**
 * Returns the data directory if `--data` is not given: `.kubelab` in the checkout, or in the project in which
 * kubelab is installed. For a global installation or npx's cache, `.kubelab` in the user's home directory.
 */
export function defaultDataDirectory(installation: {
  /** The root directory of this package. */
  readonly root: string;
  readonly home: string;
  readonly exists: (path: string) => boolean;
}): string {
  const { root, home, exists } = installation;
  // The first node_modules in the path is the project's, because pnpm stores packages in nested directories.
  const modulesIndex = root.indexOf('/node_modules/');
  if (modulesIndex === -1) return join(root, '.kubelab');
  const projectDirectory = root.slice(0, modulesIndex);
  const isNpxCache = dirname(projectDirectory).endsWith('/_npx');
  return join(
    exists(join(projectDirectory, 'package.json')) && !isNpxCache ? projectDirectory : home,
    '.kubelab',
  );
}

/** The data directory when the kubelab CLI runs inside a Docker Compose container. */
export const containerDataDirectory = '/state';

const clusterNamePattern = /^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$/;

/**
 * Reports whether a cluster can have this name, which becomes part of a folder and of a kubeconfig context.
 */
export function isClusterName(name: string): boolean {
  return clusterNamePattern.test(name);
}

/** Returns the data directory of a named cluster, which is next to the default one: `.kubelab-a`. */
export function namedDataDirectory(defaultDirectory: string, name: string): string {
  return `${defaultDirectory}-${name}`;
}

/**
 * Returns the name of the cluster in the directory, or undefined for the default
 * cluster and for other folders.
 */
export function clusterNameOf(defaultDirectory: string, dataDirectory: string): string | undefined {
  const prefix = `${basename(defaultDirectory)}-`;
  const folder = basename(dataDirectory);
  const name = folder.slice(prefix.length);
  const isSibling = dirname(dataDirectory) === dirname(defaultDirectory) && folder.startsWith(prefix);
  return isSibling && isClusterName(name) ? name : undefined;
}

/** Returns the option that selects this cluster in other commands: ` --name a`, ` --data DIR`, or nothing. */
export function clusterFlag(defaultDirectory: string, dataDirectory: string): string {
  if (dataDirectory === defaultDirectory || dataDirectory === containerDataDirectory) return '';
  const name = clusterNameOf(defaultDirectory, dataDirectory);
  return name === undefined ? ` --data ${shellQuote(dataDirectory)}` : ` --name ${name}`;
}

/**
 * Adds `flag`, the result of clusterFlag(), to each command that a message quotes: `'kubelab status'` becomes
 * `'kubelab --name a status'`. `command` replaces the word `kubelab`, for users who invoke it differently,
 * for example as `./kubelab`.
 */
export function withClusterFlag(message: string, flag: string, command?: string): string {
  return message.replaceAll(
    /(['`])(kubelab) (?!--(?:data|name)\b)(?=[a-z])/g,
    (_whole, quote: string, defaultCommand: string) => `${quote}${command ?? defaultCommand}${flag} `,
  );
}

/** Rewrites the commands that a message quotes, so that the user can run them for this cluster. */
export function adaptQuotedCommands(
  host: Pick<CommandHost, 'dataDirectory' | 'env'> & { readonly cliEntry?: string },
  dataDirectory: string,
  message: string,
): string {
  return withClusterFlag(message, clusterFlag(host.dataDirectory, dataDirectory), commandName(host));
}

/** Returns a function that rewrites the kubelab and kubectl commands in a diagnosis or an incident report. */
export function createAdviceAdapter(
  host: Parameters<typeof adaptQuotedCommands>[0],
  dataDirectory: string,
): (advice: string) => string {
  const kubelab = kubelabCommandFor(host, dataDirectory);
  // A user of the Docker wrapper script may have no kubectl.
  const kubectl = host.env.KUBELAB_COMMAND === undefined ? 'kubectl' : `${kubelab} kubectl`;
  return (advice) => rewriteCommands(advice, { kubelab, kubectl });
}

/** Returns the start of a command line for this cluster, such as `./kubelab` or `kubelab --name a`. */
export function kubelabCommandFor(
  host: Parameters<typeof adaptQuotedCommands>[0],
  dataDirectory: string,
): string {
  return `${commandName(host) ?? 'kubelab'}${clusterFlag(host.dataDirectory, dataDirectory)}`;
}

/**
 * Rewrites a kubelab or kubectl command line to use the Docker wrapper script: `kubectl get pods` becomes
 * `./kubelab kubectl get pods`.
 */
export function withWrapperScript(line: string, wrapper: string | undefined): string {
  if (wrapper === undefined || !/^(kubelab|kubectl) /.test(line)) return line;
  return `${wrapper} ${line.replace(/^kubelab /, '')}`;
}

/**
 * Moves `--data DIR` and `--name NAME` to the beginning, so that users can write them anywhere on the command
 * line. The arguments of the command `kubectl` and those after `--` belong to other programs. `image load`
 * keeps its own `--name` if the value cannot be a cluster's name, such as `web:2`.
 */
export function hoistClusterOptions(args: readonly string[]): string[] {
  const clusterArgs: string[] = [];
  const otherArgs: string[] = [];
  for (let index = 0; index < args.length; index += 1) {
    const argument = args[index] ?? '';
    const isKubectl = argument === 'kubectl' && otherArgs.length === 0;
    if (argument === '--' || isKubectl) return [...clusterArgs, ...otherArgs, ...args.slice(index)];
    const name = argument === '--name' ? args[index + 1] : /^--name=(.*)/.exec(argument)?.[1];
    const isImageName =
      otherArgs[0] === 'image' && otherArgs[1] === 'load' && name !== undefined && !isClusterName(name);
    if (isImageName || !/^--(data|name)(=|$)/.test(argument)) otherArgs.push(argument);
    else if (argument.includes('=') || index + 1 >= args.length) clusterArgs.push(argument);
    else {
      index += 1;
      clusterArgs.push(argument, args[index] ?? '');
    }
  }
  return [...clusterArgs, ...otherArgs];
}
