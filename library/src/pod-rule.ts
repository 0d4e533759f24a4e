/**
 * Decides how containers on simulated nodes behave (docs/tasks/simulated-nodes.md). For each field, the last
 * matching rule wins. Times are written like `500ms`, `5s` or `1m30s`.
 */
export interface PodRule {
  /** All conditions must hold. `*` is a wildcard in every field except `labels`. Default: all pods. */
  readonly match?: {
    readonly namespace?: string;
    readonly name?: string;
    readonly labels?: Readonly<Record<string, string>>;
    /** The container's name. Init containers only match rules that have this condition. */
    readonly container?: string;
    /** The container's image, as written in the pod spec. */
    readonly image?: string;
  };
  /** The pod stays Pending for this time after it is scheduled. */
  readonly startDelay?: string;
  /** The container cannot start: ErrImagePull, then ImagePullBackOff. */
  readonly imagePullFails?: boolean;
  /** With false, the container runs but is not ready. */
  readonly ready?: boolean;
  /** The time from the container's start until it is ready. */
  readonly readyDelay?: string;
  /** The time from the container's start until it exits, or `forever`. */
  readonly runDuration?: string;
  /** The container exits with this code, by default after 1 s. In a Deployment this is a crash loop. */
  readonly exitCode?: number;
  /** The container exits with code 137 and the reason OOMKilled, by default after 1 s. */
  readonly oomKilled?: boolean;
  /** Limits the failure to the container's first N runs. */
  readonly failures?: number;
  /** The time that the container needs to stop. The pod's grace period limits it. */
  readonly stopDelay?: string;
  /** The text of the container's log, at most 4,096 characters. */
  readonly log?: string;
  /** The usage that the metrics API reports, such as `250m` and `64Mi`. */
  readonly cpuUsage?: string;
  readonly memoryUsage?: string;
}
