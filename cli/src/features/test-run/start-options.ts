import { UsageError } from '@kubelab/terminal';
import {
  ClusterOptionError,
  ClusterTimeoutError,
  ManifestError,
  NamedOptionError,
  PortInUseError,
} from 'kubelab/errors';
import type { LogLevel, StartOptions } from 'kubelab/options';

/** The values of the flags that addClusterFlags() adds. */
export interface ClusterFlags {
  readonly kubernetesVersion?: string;
  readonly crds?: readonly string[];
  readonly manifests?: readonly string[];
  readonly simulatedNodes?: number;
  readonly podRules?: string;
  readonly nodes?: number;
  readonly runtime?: 'process';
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

/** Converts command-line flags to the options of `startCluster()`. Throws UsageError. */
export function startOptionsOf(flags: ClusterFlags, resolvePath: (path: string) => string): StartOptions {
  if (flags.podRules !== undefined && !flags.simulatedNodes)
    throw new UsageError('--pod-rules needs --simulated-nodes', 2);
  if (flags.readyTimeout !== undefined && (flags.readyTimeout < 1_000 || flags.readyTimeout > 600_000))
    throw new UsageError('--ready-timeout must be from 1s to 10m', 2);
  const optionalPath = (path: string | undefined) => (path === undefined ? undefined : resolvePath(path));
  return {
    kubernetesVersion: flags.kubernetesVersion,
    crds: flags.crds?.map(resolvePath),
    manifests: flags.manifests?.map(resolvePath),
    simulatedNodes: flags.simulatedNodes,
    podRules: optionalPath(flags.podRules),
    nodes: flags.nodes,
    runtime: flags.runtime,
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

function flagOf(option: string): string {
  return `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** Rethrows an error of startCluster(), as a UsageError if the user can fix its cause. */
export function rethrowStartError(error: unknown): never {
  if (error instanceof NamedOptionError) throw new UsageError(error.messageFor(flagOf(error.option)), 2);
  if (error instanceof ClusterOptionError) throw new UsageError(error.message, 2);
  if (
    error instanceof ManifestError ||
    error instanceof PortInUseError ||
    error instanceof ClusterTimeoutError
  )
    throw new UsageError(error.message);
  throw error;
}
