import type { Pod, ServicePort } from '@kubelab/api';
import {
  backendsOf,
  because,
  configurationChanges,
  type Finding,
  get,
  isProblem,
  lastChange,
  nameOf,
  type ObjectChange,
  refOf,
  sourceOf,
  type Target,
  type Traffic,
  trafficOfPort,
} from '@kubelab/history-service/diagnosis';
import { failingDependencies } from './failing-dependencies.js';
import { clusterNotes, oldSettingsNotes, podNotes, trafficNotes } from './notes.js';
import { findingsOf, podsOf } from './object-findings.js';
import type { LastKnown } from './object-source.js';
import type { LiveEvidence } from './read-evidence.js';

/** The output of `kubelab why KIND/NAME -o json`. */
export interface Diagnosis {
  /** The objects are current, and show no problem. An intended state and a normal start are not problems. */
  readonly works: boolean;
  readonly lastKnown?: LastKnown | undefined;
  readonly findings: readonly Finding[];
  /** Only if no change is known as a cause: the latest change of the objects in the findings. */
  readonly lastChange?: ObjectChange | undefined;
  /** Only if no change is known as a cause: the latest changes of the pods' settings. */
  readonly configurationChanges: readonly ObjectChange[];
  readonly failures?: Traffic['failures'];
  /** Observations that do not decide the result. */
  readonly notes: readonly string[];
  /** The reason why changes and connections could not be read. */
  readonly withoutHistory?: string | undefined;
}

/** Diagnoses an object and its dependencies. `port` limits a Service to that port. */
export async function diagnoseObject(
  evidence: LiveEvidence,
  target: Target,
  port?: ServicePort,
): Promise<Diagnosis> {
  const { lastKnown, nowMs } = evidence;
  const pods = await podsOf(evidence, target);
  const serving = target.kind === 'Ingress' ? await backendPods(evidence, target) : pods;
  const [direct, dependencies, configuration] = await Promise.all([
    findingsOf(evidence, target, { pods, port }),
    failingDependencies(evidence, serving),
    configurationChanges(evidence, serving),
  ]);
  const findings = withDependencies(target, direct, dependencies.causes);
  const hasProblem = findings.some(isProblem);
  const causingChanges = findings.flatMap(({ changes }) => changes);
  const isService = target.kind === 'Service';
  const owners = isService && hasProblem ? await Promise.all(pods.map((pod) => sourceOf(evidence, pod))) : [];
  const edited = [...direct.flatMap(({ links }) => links), ...owners.map(refOf)].filter(
    ({ kind }) => kind === target.kind || !/^(Pod|ReplicaSet|Node|Kubelet|Component|Fault)$/.test(kind),
  );
  const unexplained = causingChanges.every(({ isCircumstantial }) => isCircumstantial)
    ? configuration.filter((change) => !causingChanges.some((other) => isSameChange(change, other)))
    : [];
  const allTraffic = isService ? await evidence.traffic(`${target.namespace}/${target.name}`) : {};
  const traffic = port ? trafficOfPort(allTraffic, port) : allTraffic;
  return {
    works: !hasProblem && lastKnown === undefined,
    lastKnown,
    findings: lastKnown ? findings.map(markUnconfirmed) : findings,
    lastChange: causingChanges.length > 0 ? undefined : await lastChange(evidence, edited),
    configurationChanges: unexplained,
    failures: traffic.failures,
    notes: [
      ...dependencies.notes,
      ...oldSettingsNotes(serving, unexplained),
      ...trafficNotes(traffic, { nowMs, works: !hasProblem }),
      ...(await podNotes(evidence, pods, findings)),
      ...clusterNotes(evidence, findings),
    ],
    withoutHistory: evidence.withoutHistory,
  };
}

export function isSameChange(a: ObjectChange, b: ObjectChange): boolean {
  return a.timeMs === b.timeMs && nameOf(a) === nameOf(b);
}

async function backendPods(evidence: LiveEvidence, target: Target): Promise<Pod[]> {
  const ingress = await get(evidence, 'Ingress', target);
  const names = new Set(ingress && backendsOf(ingress).map(({ name }) => name));
  return (
    await Promise.all([...names].map((name) => podsOf(evidence, { ...target, kind: 'Service', name })))
  ).flat();
}

/** Adds the causes that no other finding names. A client may tolerate them, so they are only `doubtful`. */
function withDependencies(
  target: Target,
  direct: readonly Finding[],
  causes: readonly Finding[],
): readonly Finding[] {
  const rootOf = ({ links, changes }: Finding) => {
    const [link, change] = [links.at(-1), changes.at(-1)];
    return change ? `${nameOf(change)} ${change.timeMs}` : link && `${nameOf(link)} ${link.text}`;
  };
  const roots = new Set(direct.map(rootOf));
  const healthy = direct.find(({ state }) => state === 'works')?.links[0]?.text;
  const text = healthy ? `${healthy}, but a dependency is failing` : 'has a failing dependency';
  const added = causes
    .filter((cause) => !roots.has(rootOf(cause)) && roots.add(rootOf(cause)))
    .map(
      (cause): Finding => ({
        ...because(target, text, cause),
        state: 'doubtful',
        symptom: 'dependency',
        isExpected: undefined,
      }),
    );
  return added.length === 0 ? direct : [...direct.filter(({ state }) => state !== 'works'), ...added];
}

/** Old objects cannot show that something works now. */
function markUnconfirmed(found: Finding): Finding {
  if (isProblem(found)) return found;
  const links = found.links.map((link, at) =>
    at === 0 ? { ...link, text: `is in an unknown state (last known: it ${link.text})` } : link,
  );
  return { ...found, links, state: found.state === 'works' ? 'doubtful' : found.state };
}
