/** The span attributes from which the CLI builds a critical path (docs/reference/tracing.md#spans). */
export const pathAttributes = {
  /** What the component waited for before the span began, such as `retry backoff`. */
  waitReason: 'kubelab.wait.reason',
  /** The last part of that wait, in which the work was due but no worker had taken it. */
  queuedMs: 'kubelab.wait.queued_ms',
  /** On the request that made a pod ready: the pod's controller as KIND/NAME, or an empty string. */
  readyPodOwner: 'kubelab.ready_pod.owner',
} as const;
