import type { ProcessReference } from '@kubelab/world';
import type { ContainerConfig, ContainerStatus } from './cri.js';

/**
 * The content of `pods/UID/containers/NAME_ATTEMPT/container.json`, from which a restarted kubelet learns
 * about a container. The runtimes `process` and `namespace` use it.
 */
export interface ContainerFile {
  readonly config: ContainerConfig;
  readonly podSandboxId: string;
  readonly createdAtMs: number;
  /** 0 until the container starts. */
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  /** Undefined until the container exits. */
  readonly exitCode: number | undefined;
  /** The container's shim, the process that waits for the container and records its exit code (shim.ts). */
  readonly process: ProcessReference | undefined;
  /** The runtime's message if the container could not be started. */
  readonly startError?: string;
  /** The runtime's explanation of an exit code other than 0, if it knows one. */
  readonly endMessage?: string;
  /**
   * The container was terminated because its node stopped: by `kubelab down`, or because the machine went
   * down.
   */
  readonly interrupted?: boolean;
  /** The container was killed because it exceeded its memory limit. */
  readonly oomKilled?: boolean;
  /** The digest reference that the image name resolved to at the start, if there is one. */
  readonly imageRef?: string | undefined;
}

/**
 * A marker file in the folder of a container that was terminated because its node stopped, as opposed to
 * exiting or stopping with its pod. Unlike Kubernetes, this kubelet preserves back-offs across restarts, so
 * it must not count such a termination as a failure.
 */
export const interruptedFile = 'interrupted';

/** A container's id is `UID_NAME_ATTEMPT`. */
export function containerDirectory(podsDirectory: string, containerId: string): string {
  const [uid = '', ...nameAndAttempt] = containerId.split('_');
  return `${podsDirectory}/${uid}/containers/${nameAndAttempt.join('_')}`;
}

export function toContainerStatus(id: string, file: ContainerFile, directory: string): ContainerStatus {
  const { config, podSandboxId, createdAtMs, startedAtMs, finishedAtMs, exitCode } = file;
  const stateBeforeExit = startedAtMs === 0 ? 'CONTAINER_CREATED' : 'CONTAINER_RUNNING';
  return {
    id,
    podSandboxId,
    name: config.name,
    attempt: config.attempt,
    image: config.image,
    createdAtMs,
    startedAtMs,
    finishedAtMs,
    annotations: config.annotations,
    state: exitCode === undefined ? stateBeforeExit : 'CONTAINER_EXITED',
    exitCode: exitCode ?? 0,
    reason: exitReason(file),
    ...(file.imageRef === undefined ? {} : { imageRef: file.imageRef }),
    ...(file.interrupted === true ? { interrupted: true } : {}),
    message: file.startError ?? file.endMessage ?? '',
    logPath: `${directory}/log`,
  };
}

/** The same exit code as in containerd. */
export const startErrorExitCode = 128;

function exitReason({ exitCode, oomKilled, startError }: ContainerFile): string {
  if (exitCode === undefined) return '';
  if (startError !== undefined) return 'StartError';
  if (oomKilled === true && exitCode !== 0) return 'OOMKilled';
  return exitCode === 0 ? 'Completed' : 'Error';
}
