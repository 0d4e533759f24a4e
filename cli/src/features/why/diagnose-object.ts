import type { Pod } from '@kubelab/api';
import {
  backendsOf,
  because,
  controllerOf,
  counted,
  diagnose,
  type Finding,
  get,
  hasOtherController,
  isProblem,
  lastChange,
  type ObjectChange,
  type Ref,
  refOf,
  sourceOf,
  type Target,
  type Traffic,
  withStrandedClients,
  worst,
} from '@kubelab/history-service/diagnosis';
import { isOver } from '@kubelab/network-policy';
import { kindFailure, nodeDisruption, podDisruption } from './disruptions.js';
import { clusterNotes, podNotes, trafficNotes } from './notes.js';
import type { LiveEvidence } from './read-evidence.js';
import { podsBehind, serviceDisruptions } from './service-disruptions.js';

/** The output of `kubelab why KIND/NAME -o json`. */
export interface Diagnosis {
  /** No finding is a problem. An intended state and a normal start are none. */
  readonly works: boolean;
  readonly findings: readonly Finding[];
  /** Only if no change is known as a cause: the latest change of the objects in the findings. */
  readonly lastChange?: ObjectChange | undefined;
  readonly failures?: Traffic['failures'];
  /** Observations that do not decide the result. */
  readonly notes: readonly string[];
  /** The reason why changes and connections could not be read. */
  readonly withoutHistory?: string | undefined;
}

/** Combines what the objects show with active faults and failed components. */
export async function diagnoseObject(evidence: LiveEvidence, target: Target): Promise<Diagnosis> {
  const pods = await podsOf(evidence, target);
  const ofObjects = await Promise.all(
    (await diagnose(evidence, target)).map((found) =>
      withStrandedClients(evidence, withComponent(evidence, found), { target, pods }),
    ),
  );
  const findings = combine(ofObjects, await disruptionsOf(evidence, target, pods));
  const works = !findings.some(isProblem);
  const links = ofObjects.flatMap((found) => found.links);
  const owners =
    target.kind === 'Service' && !works ? await Promise.all(pods.map((pod) => sourceOf(evidence, pod))) : [];
  const edited = [...links, ...owners.map(refOf)].filter(
    ({ kind }) => kind === target.kind || !/^(Pod|ReplicaSet|Node|Component|Fault)$/.test(kind),
  );
  const isService = target.kind === 'Service';
  const traffic = isService ? await evidence.traffic(`${target.namespace}/${target.name}`) : {};
  return {
    works,
    findings,
    lastChange: findings.some(({ changes }) => changes.length > 0)
      ? undefined
      : await lastChange(evidence, edited),
    failures: traffic.failures,
    notes: [
      ...trafficNotes(traffic, { nowMs: evidence.nowMs, works }),
      ...(await podNotes(evidence, pods, findings)),
      ...clusterNotes(evidence, findings),
    ],
    withoutHistory: evidence.withoutHistory,
  };
}

/** A disruption replaces the findings that only describe its effects. Independent causes stay. */
function combine(ofObjects: readonly Finding[], disruptions: readonly Finding[]): readonly Finding[] {
  if (disruptions.length === 0) return ofObjects;
  const independent = ofObjects.filter(
    (found) => isProblem(found) && !found.isFault && found.symptom !== 'unexplained',
  );
  const isCertain = ({ state, changes }: Finding) =>
    state === 'broken' && changes.some(({ isInferred }) => !isInferred);
  const all = [
    ...independent.filter(isCertain),
    ...disruptions,
    ...independent.filter((found) => !isCertain(found)),
  ];
  const isBroken = ({ state }: Finding) => state === 'broken';
  // A possible disruption must not hide an observed failure.
  if (all.some(isBroken) || !ofObjects.some(isBroken)) return all;
  return ofObjects.some(({ isFault }) => isFault)
    ? all.map((found) => (found.isFault ? { ...found, state: 'broken' } : found))
    : [...ofObjects.filter(isBroken), ...all];
}

function withComponent(evidence: LiveEvidence, found: Finding): Finding {
  const failure = found.waitsFor && kindFailure(evidence, found.waitsFor);
  return failure ? { ...failure, links: [...found.links, ...failure.links] } : found;
}

async function podsOf(evidence: LiveEvidence, target: Target): Promise<Pod[]> {
  if (['Node', 'Ingress', 'PersistentVolumeClaim'].includes(target.kind)) return [];
  if (target.kind === 'Service') {
    const service = await get(evidence, 'Service', target);
    return service ? (await podsBehind(evidence, service)).all : [];
  }
  const found: Pod[] = [];
  for (const pod of await evidence.list('Pod', target.namespace)) {
    const family = [refOf(pod), controllerOf(pod), refOf(await sourceOf(evidence, pod))];
    if (family.some((member) => member?.kind === target.kind && member.name === target.name)) found.push(pod);
  }
  return found;
}

async function disruptionsOf(
  evidence: LiveEvidence,
  target: Target,
  pods: readonly Pod[],
): Promise<Finding[]> {
  if (target.kind === 'Ingress') return ingressDisruptions(evidence, target);
  if (target.kind === 'Node') return [(await nodeDisruption(evidence, target.name)) ?? []].flat();
  if (target.kind === 'Service') {
    const service = await get(evidence, 'Service', target);
    return service ? serviceDisruptions(evidence, service) : [];
  }
  // Only a StatefulSet waits for a terminating pod. Other controllers have replaced it.
  const keepsOld = target.kind === 'Pod' || target.kind === 'StatefulSet';
  const running = pods.filter((pod) => !isOver(pod) && (keepsOld || !pod.metadata.deletionTimestamp));
  const causes = (await Promise.all(running.map((pod) => podDisruption(evidence, pod, false)))).flatMap(
    (found) => found ?? [],
  );
  const cause = worst(causes);
  if (cause === undefined) return [];
  return [
    target.kind === 'Pod'
      ? cause
      : because(
          target,
          `has ${causes.length} of ${counted(running.length, 'pod')} affected by a failure`,
          cause,
        ),
  ];
}

async function ingressDisruptions(evidence: LiveEvidence, target: Ref): Promise<Finding[]> {
  const ingress = await get(evidence, 'Ingress', target);
  if (ingress === undefined) return [];
  const path = ['load-balancer', ...(hasOtherController(ingress) ? [] : ['cloud-controller-manager'])];
  const found = path
    .flatMap((kind) => kindFailure(evidence, kind) ?? [])
    .map((cause) => because(target, 'cannot be reached', cause));
  for (const name of new Set(backendsOf(ingress).map((backend) => backend.name))) {
    const causes = await disruptionsOf(evidence, { ...target, kind: 'Service', name }, []);
    // An ingress controller connects to the pods directly.
    const ofPods = causes.filter(({ links }) => links.some(({ kind }) => kind === 'Pod'));
    found.push(...ofPods.map((cause) => because(target, `has a problem with its backend ${name}`, cause)));
  }
  return found;
}
