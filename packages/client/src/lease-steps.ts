// Records leader election events as steps (timeline entries) for incident reports. Each step lists the
// earlier steps that may have caused it. A cause with `inferred` is only assumed, and a cause with
// `otherwise` is a fallback that counts if no preceding cause is found.

import { failureCauseOf, formatSeconds, type StepCause, type Subject, type Tracer } from '@kubelab/telemetry';

/**
 * If a Lease expires within this time after its holder stopped leading, the two events belong to the same
 * outage.
 */
const sameOutageWindowMs = 3_600_000;

interface Elector {
  readonly tracer?: Tracer | undefined;
  /** The name of the Lease. */
  readonly name: string;
  readonly identity: string;
}

interface Takeover {
  /** The previous holder, if one is known. */
  readonly previousHolder: string | undefined;
  /** True if no other instance held the Lease at the time of the takeover. */
  readonly isReleased: boolean;
  /** The Lease's duration if it had expired. Undefined if it was taken before it expired. */
  readonly expiredAfterMs: number | undefined;
  /** When this instance found the Lease free. */
  readonly timeMs: number | undefined;
  /** Whether this process has held the Lease before. */
  readonly hasLed: boolean;
}

/** Records that this instance has acquired a Lease, and why the Lease was available. */
export function recordTakeover({ tracer, name, identity }: Elector, takeover: Takeover): void {
  const { previousHolder, isReleased, expiredAfterMs, timeMs } = takeover;
  const subject = `lease/${name}` as const;
  const previousLossCause: StepCause = { kind: 'lease.lost', subject, otherwise: true };
  const recordAcquired = (cause: StepCause) => {
    const text = `takes the Lease ${name}, and is the active one`;
    tracer?.recordStep({ kind: 'lease.acquired', subject, text, causes: [cause] });
  };
  if (previousHolder === undefined || previousHolder === identity) {
    const startupCause = {
      kind: 'component.started',
      subject: `component/${identity}`,
      withinMs: 60_000,
    } as const;
    recordAcquired(takeover.hasLed ? previousLossCause : startupCause);
    return;
  }
  const hasExpired = !isReleased && expiredAfterMs !== undefined;
  const reason = isReleased ? 'has released it' : hasExpired ? 'has not renewed it' : 'has ended';
  // `wait` describes the timeout that delayed the step: its setting, its value here, and its default in
  // Kubernetes.
  const wait = hasExpired
    ? {
        setting: 'leaseDurationSeconds',
        value: formatSeconds(expiredAfterMs),
        kubernetes: '15 s',
        since: 'the last renewal',
      }
    : undefined;
  tracer?.recordStep({
    kind: 'lease.holderLost',
    subject,
    text: `finds the Lease ${name} free: its holder ${previousHolder} ${reason}`,
    causes: [
      { ...failureCauseOf(previousHolder), inferred: hasExpired ? true : undefined },
      {
        ...previousLossCause,
        subject: `component/${previousHolder}`,
        withinMs: sameOutageWindowMs,
        inferred: true,
      },
    ],
    wait,
    timeMs,
  });
  recordAcquired({ kind: 'lease.holderLost', subject });
}

/**
 * Records that this instance has stopped leading. `deadlineMs` is set if the reason is that it could not
 * renew its Lease for that long.
 */
export function recordLeaseLost({ tracer, name, identity }: Elector, deadlineMs: number | undefined): void {
  const kubernetesDefault = '10 s (--leader-elect-renew-deadline), and the process ends';
  const inferredCause = (kind: StepCause['kind'], subject: Subject): StepCause => {
    return { kind, subject, withinMs: 2 * (deadlineMs ?? 0), inferred: true, otherwise: true };
  };
  const missedRenewDeadline = deadlineMs !== undefined;
  tracer?.recordStep({
    kind: 'lease.lost',
    subject: `lease/${name}`,
    targets: [identity],
    text: `is no longer active: ${missedRenewDeadline ? `it could not renew the Lease ${name}` : 'another instance holds its Lease'}`,
    causes: [
      { ...failureCauseOf(identity), inferred: true },
      inferredCause('connection.lost', `link/${identity}/apiserver`),
      inferredCause('raft.steppedDown', 'component/etcd-raft'),
      inferredCause('raft.leaderLost', 'component/etcd-raft'),
    ],
    wait: missedRenewDeadline
      ? {
          setting: 'the deadline for renewals',
          value: formatSeconds(deadlineMs),
          kubernetes: kubernetesDefault,
          since: 'the last renewal',
        }
      : undefined,
  });
}
