import { quantityValue } from '@kubelab/api';
import { parsePeriodMs } from '@kubelab/world/duration';

/**
 * How a hollow (simulated) container behaves. The settings come from the pod's annotations:
 * `hollow.kubelab.dev/KEY`, or for one container `CONTAINER.hollow.kubelab.dev/KEY`. Durations have Go's
 * format (`250ms`, `5s`, `1m30s`).
 *
 * | key            | meaning                                                                 | default                              |
 * | -------------- | ----------------------------------------------------------------------- | ------------------------------------ |
 * | `start-delay`  | from when the kubelet sees the pod until its sandbox (whole pod only)   | the kubelet's flag                   |
 * | `run-duration` | from a container's start until it ends by itself; `forever`             | forever; init containers and jobs: 1 s |
 * | `exit-code`    | its exit code at that end                                               | 0                                    |
 * | `failures`     | this many first runs end with 1 (or `exit-code`), the others with 0     | none                                 |
 * | `ready-delay`  | from a container's start until it is ready                              | 0                                    |
 * | `ready`        | `false`: it is not ready                                                | true                                 |
 * | `oom-killed`   | `true`: a run that ends by itself has code 137 and the reason OOMKilled | false                                |
 * | `image-pull-fails` | `true`: its image cannot be pulled                                      | false                                |
 * | `log`          | the text of its log                                                     | a note that it is simulated          |
 * | `stop-delay`   | from SIGTERM until it ends; SIGKILL still follows after the grace       | 0                                    |
 * | `cpu-usage`, `memory-usage` | the usage that it reports, as quantities (`250m`, `64Mi`)  | 0                                    |
 */
export interface HollowLifecycle {
  /** How long the container runs before it exits. Infinity means that it runs until it is stopped. */
  readonly runMs: number;
  readonly exitCode: number;
  readonly isOomKilled: boolean;
  readonly log: string;
  /** The delay until the container is ready, or Infinity if it never becomes ready. */
  readonly readyMs: number;
  /** The delay between SIGTERM and the exit of the container. */
  readonly stopMs: number;
  readonly cpuNanoCores: number;
  readonly memoryBytes: number;
}

export type Annotations = Readonly<Record<string, string>>;

export const hollowDomain = 'hollow.kubelab.dev';
/** hollow-pod.ts lists the images of the containers with `image-pull-fails` here, separated by spaces. */
export const missingImagesAnnotation = `${hollowDomain}/missing-images`;

export function readHollowSetting(
  annotations: Annotations,
  key: string,
  container?: string,
): string | undefined {
  const containerValue =
    container === undefined ? undefined : annotations[`${container}.${hollowDomain}/${key}`];
  return containerValue ?? annotations[`${hollowDomain}/${key}`];
}

export function readyDelayMsOf(annotations: Annotations, container: string): number {
  if (readHollowSetting(annotations, 'ready', container) === 'false') return Number.POSITIVE_INFINITY;
  return parsePeriodMs(readHollowSetting(annotations, 'ready-delay', container) ?? '') ?? 0;
}

/** Returns the settings of one run of a container. Invalid annotations are ignored. */
export function lifecycleOf(annotations: Annotations, container: string, attempt: number): HollowLifecycle {
  const readSetting = (key: string) => readHollowSetting(annotations, key, container);
  const readDurationMs = (key: string) => parsePeriodMs(readSetting(key) ?? '');
  const readInteger = (key: string) => {
    const text = readSetting(key);
    return text !== undefined && /^\d{1,6}$/.test(text) ? Number(text) : undefined;
  };
  const failureCount = readInteger('failures');
  const isFailingRun = failureCount !== undefined && attempt < failureCount;
  const exitCode =
    failureCount === undefined
      ? (readInteger('exit-code') ?? 0)
      : isFailingRun
        ? (readInteger('exit-code') ?? 1)
        : 0;
  const isOomKilled = readSetting('oom-killed') === 'true' && (failureCount === undefined || isFailingRun);
  return {
    // A run that is meant to fail needs a finite duration.
    runMs: readDurationMs('run-duration') ?? (isFailingRun || isOomKilled ? 1_000 : Number.POSITIVE_INFINITY),
    exitCode: isOomKilled ? 137 : exitCode,
    isOomKilled,
    log: readSetting('log') ?? 'This container is simulated and runs no program.',
    readyMs: readyDelayMsOf(annotations, container),
    stopMs: readDurationMs('stop-delay') ?? 0,
    cpuNanoCores: Math.round(quantityValue(readSetting('cpu-usage')) * 1e9),
    memoryBytes: Math.round(quantityValue(readSetting('memory-usage'))),
  };
}
