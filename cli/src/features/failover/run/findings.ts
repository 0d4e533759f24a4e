import type { Pod } from '@kubelab/api';
import type { FaultRecord } from '@kubelab/chaos';
import type { Step } from '@kubelab/chaos-engine/scenario';
import { lasts } from '../../faults/engine.js';
import { type Gap, stallMs } from '../client/figures.js';
import { clientKey, type FailoverTest, type FaultPeriod, type Period } from '../contract.js';
import { builtInKind } from '../file/manifests.js';

/** What a case has found so far. */
export interface Findings {
  readonly faults: FaultPeriod[];
  /** The faults that lasted until they were healed. */
  readonly held: Period[];
  readonly failures: string[];
  readonly notes: string[];
}

type Application = Pick<FailoverTest, 'namespace' | 'objects' | 'workload'>;

/** Says why a fault does not test the application. `pods` are those from before the injection. */
export function faultDefect(
  record: Pick<FaultRecord, 'text' | 'error' | 'hits' | 'nodes'>,
  pods: readonly Pod[],
  application: Application,
): string | undefined {
  const { text, error, hits, nodes = [] } = record;
  if (error !== undefined) return `${text}: ${error}`;
  if (hits === 0) return `${text}: the fault hit nothing`;
  if (nodes.length === 0) return undefined;
  const affected = pods.filter(({ spec }) => nodes.includes(spec?.nodeName ?? ''));
  if (affected.some(isClient))
    return `${text}: the fault hit the client's own node; add a node, or choose another with client.node`;
  if (affected.some((pod) => belongsTo(application, pod))) return undefined;
  return `${text}: the fault hit nothing, because no pod of the application ran on ${nodes.join(', ')}`;
}

/** The defects that only a step can have. A link between the client and the application is a valid target. */
export function stepFaultDefect(
  record: Pick<FaultRecord, 'text' | 'fault' | 'nodes' | 'pods'>,
  pods: readonly Pod[],
  lastedMs: number,
): string | undefined {
  const { text, fault } = record;
  const isHit = ({ metadata }: Pod) => record.pods?.some(({ uid }) => uid === metadata.uid);
  if (fault.kind !== 'podLink' && pods.filter(isClient).some(isHit))
    return `${text}: the fault hit the client itself`;
  // A fault may be short on purpose.
  const leastMs = Math.min(stallMs, (fault.durationMs ?? Number.POSITIVE_INFINITY) / 2);
  return isHeld(record) && lastedMs < leastMs
    ? `${text}: the fault was healed at once; add a sleep after it`
    : undefined;
}

/** For each fault step: the time until the steps let go of it. `endsMs` has the end of each step that ran. */
export function heldTimes(steps: readonly Step[], endsMs: readonly number[]): number[] {
  const taken = steps.slice(0, endsMs.length);
  return taken.flatMap((step, index) => {
    if (step.do !== 'fault') return [];
    const healing = taken.findIndex(
      (later, at) => at > index && later.do === 'heal' && (later.as ?? step.as) === step.as,
    );
    // After the last step, chaos-0 waits for the faults that have a duration.
    const expiries = taken.map(
      (other, at) => (endsMs[at] ?? 0) + (other.do === 'fault' ? (other.fault.durationMs ?? 0) : 0),
    );
    const releasedMs = healing < 0 ? Math.max(...expiries) : (endsMs[healing - 1] ?? 0);
    return releasedMs - (endsMs[index] ?? 0);
  });
}

/** A killed process restarts by itself, but a killed node stays down. */
export function isHeld({ fault, nodes = [] }: Pick<FaultRecord, 'fault' | 'nodes'>): boolean {
  return lasts(fault) || (fault.kind === 'kill' && nodes.length > 0);
}

/** Whether the client still had errors or a stall when the last of overlapping faults was healed. */
export function recoveredOnlyByHealing(gaps: readonly Gap[], held: readonly Period[]): boolean {
  return held
    .filter(({ toMs }) => !held.some((other) => other.fromMs <= toMs && other.toMs > toMs))
    .some(({ toMs }) =>
      gaps.some((gap) => gap.isDisturbed && !gap.isOpen && gap.fromMs < toMs && gap.toMs > toMs - stallMs),
    );
}

/** Takes the values of a patch, which may be secret, out of a text about its step. */
export function withoutPatchValues(text: string, step: Step | undefined): string {
  if (step?.do !== 'patch') return text;
  return text.replace(step.text, `patch ${step.target.kind.kind} ${step.target.name}`);
}

function isClient({ metadata }: Pod): boolean {
  return metadata.labels?.[clientKey] !== undefined;
}

function belongsTo({ namespace, objects, workload }: Application, { metadata }: Pod): boolean {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller) ?? {
    kind: 'Pod',
    name: metadata.name,
  };
  const owns = (kind: string, name: string) =>
    kind === 'Deployment'
      ? owner.kind === 'ReplicaSet' && owner.name.replace(/-[^-]*$/, '') === name
      : owner.kind === kind && owner.name === name;
  const isInNamespace = metadata.namespace === namespace;
  if (isInNamespace && workload !== undefined && owns(workload.kind.kind, workload.name)) return true;
  // Any other DaemonSet would make every node count.
  if (owner.kind === 'DaemonSet') return false;
  if (isInNamespace && workload === undefined && objects.length === 0) return true;
  // An operator may create any pod for a custom resource.
  return objects
    .filter((object) => (object.metadata.namespace ?? namespace) === metadata.namespace)
    .some((object) => builtInKind(object) === undefined || owns(object.kind, object.metadata.name));
}
