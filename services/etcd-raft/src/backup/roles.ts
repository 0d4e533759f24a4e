import type { Step } from '@kubelab/telemetry';

/** The role that an etcd member reports during a restore, while it waits for its data to be replaced. */
export const restoringRole = 'restoring';

/** The role of a member whose data is missing or damaged. It does not vote, and only serves a restore. */
export const dataLostRole = 'lost';

/**
 * Returns the incident timeline step that reports a member's data loss. `after` is the preceding step: the
 * member either started and waits for a restore, or exited.
 */
export function dataLossStep(name: string, after: 'component.started' | 'component.exited'): Step {
  const subject = `component/${name}` as const;
  return {
    kind: 'component.failed',
    subject,
    actor: name,
    text: 'has lost its data, and cannot rejoin etcd',
    title: `${name} lost its data`,
    remedy: `To replace ${name}, run: kubelab replace ${name}. If most members have lost their data, run: kubelab restore FILE`,
    causes: [{ kind: after, subject }],
  };
}
