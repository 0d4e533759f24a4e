import { UsageError } from '@kubelab/terminal';
import { type Command, Option } from 'commander';
import { ClusterOptionError, ClusterTimeoutError, ManifestError, PortInUseError } from 'kubelab/errors';
import { type LogLevel, logLevels, nodesMax, type StartOptions, simulatedNodesMax } from 'kubelab/options';
import { duration, numberWithin, repeated } from '../command-line/option-values.js';

/** The values of the flags that addClusterFlags() adds. */
export interface ClusterFlags {
  readonly crds?: readonly string[];
  readonly manifests?: readonly string[];
  readonly simulatedNodes?: number;
  readonly podRules?: string;
  readonly nodes?: number;
  readonly controllers?: boolean | readonly string[];
  readonly scheduler?: boolean;
  /** Only `kubelab test` has this flag. */
  readonly faultObjects?: boolean;
  readonly port?: number;
  readonly logLevel?: LogLevel;
  readonly directory?: string;
  readonly imageDirectory?: string;
  readonly readyTimeout?: number;
}

/** Adds a flag for each option of startCluster() except `name`: `--name` is a flag of all commands. */
export function addClusterFlags(command: Command): Command {
  return command
    .option('--crds <path>', 'file or folder with CustomResourceDefinitions; may be repeated', repeated)
    .option('--manifests <path>', 'file or folder with objects to apply; may be repeated', repeated)
    .option(
      '--simulated-nodes <n>',
      'nodes whose pods become ready without images (default: 0)',
      numberWithin({ min: 0, max: simulatedNodesMax }),
    )
    .option('--pod-rules <file>', 'YAML file that decides how the pods of simulated nodes behave')
    .option(
      '--nodes <n>',
      'nodes whose pods run as processes (default: 0)',
      numberWithin({ min: 0, max: nodesMax }),
    )
    .option('--controllers <names>', 'run only these, such as garbage-collector,namespace', (names: string) =>
      names.split(','),
    )
    .option('--no-controllers', 'run no controllers')
    .option('--no-scheduler', 'run no scheduler')
    .option(
      '--port <port>',
      'HTTPS port on 127.0.0.1 (default: a free one)',
      numberWithin({ min: 0, max: 65_535 }),
    )
    .addOption(
      new Option('--log-level <level>', "print the cluster's log on standard error").choices(logLevels),
    )
    .option('--directory <dir>', "parent of the cluster's temporary folder")
    .option('--image-directory <dir>', 'images that the nodes of --nodes can run')
    .option('--ready-timeout <time>', 'time limit for the start of the cluster (default: 30s)', duration);
}

export function startOptionsOf(flags: ClusterFlags, resolvePath: (path: string) => string): StartOptions {
  const optionalPath = (path: string | undefined) => (path === undefined ? undefined : resolvePath(path));
  return {
    crds: flags.crds?.map(resolvePath),
    manifests: flags.manifests?.map(resolvePath),
    simulatedNodes: flags.simulatedNodes,
    podRules: optionalPath(flags.podRules),
    nodes: flags.nodes,
    controllers: flags.controllers,
    scheduler: flags.scheduler,
    faultObjects: flags.faultObjects,
    port: flags.port,
    logLevel: flags.logLevel,
    directory: optionalPath(flags.directory),
    imageDirectory: optionalPath(flags.imageDirectory),
    readyTimeoutMs: flags.readyTimeout,
  };
}

/** Replaces the names of startCluster()'s options in a ClusterOptionError's message with their flags. */
function withFlagNames(message: string): string {
  const flagOf = (option: string) => `--${option.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)}`;
  return message
    .replace(
      /^(name|crds|manifests|controllers|nodes|directory|podRules)\b|(?<=needs )simulatedNodes/g,
      flagOf,
    )
    .replace('true, false, or names', 'names')
    .replace(/^readyTimeoutMs .*/, '--ready-timeout must be from 1s to 10m');
}

/** Rethrows an error of startCluster(), as a UsageError if the user can fix its cause. */
export function rethrowStartError(error: unknown): never {
  if (error instanceof ClusterOptionError) throw new UsageError(withFlagNames(error.message), 2);
  if (
    error instanceof ManifestError ||
    error instanceof PortInUseError ||
    error instanceof ClusterTimeoutError
  )
    throw new UsageError(error.message);
  throw error;
}
