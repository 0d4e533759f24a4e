import { controllerOf, type Pod } from '@kubelab/api';
import { componentKindOf } from '@kubelab/history/timeline';
import { isFinished } from '@kubelab/network-policy';
import { pluralize } from '@kubelab/world/helpers';
import type { Evidence, Finding, Ref, Selection } from './contract.js';
import { diagnose, type Target } from './diagnose.js';
import { findKindFailure, findNodeDisruption, findPodDisruption, findStall } from './disruptions.js';
import { appendProbableCause, getObject, isProblem, mostSevere, prependSymptom, refOf } from './findings.js';
import { formatRef } from './formatting.js';
import { backendsOf, findBackendPort, hasOtherController } from './ingress-backends.js';
import { podsBehind, type ServiceUse, serviceDisruptions } from './service-disruptions.js';
import { escalateIfServiceInUse } from './service-in-use.js';
import { findSpecOwner } from './workload-state.js';

interface Scope extends ServiceUse {
  /** The result of podsOf(). */
  readonly pods: readonly Pod[];
  /** Findings that lead from those pods to a failing dependency. */
  readonly dependencies?: readonly Finding[];
}

/**
 * Explains an object with all evidence. Selects the causes from what its objects show, from disruptions
 * (faults and failed components) and from its dependencies, and lists the most certain cause first.
 */
export async function explain(evidence: Evidence, target: Target, scope: Scope): Promise<Finding[]> {
  const { pods, port, dependencies = [] } = scope;
  const shown = await diagnose(evidence, target, port);
  const disruptions = await findDisruptions(evidence, target, scope);
  const isBroken = ({ state }: Finding) => state === 'broken';
  // A disruption replaces the findings that only describe its effects. Independent causes stay.
  const isReplaced = (finding: Finding) =>
    disruptions.length > 0
      ? !isProblem(finding) || finding.isFault || finding.symptom === 'unexplained'
      : dependencies.length > 0 && finding.state === 'works';
  const own = await Promise.all(
    shown
      .filter((finding) => !isReplaced(finding))
      .map((finding) => conclude(evidence, finding, target, pods)),
  );
  // A possible disruption must not hide an observed failure. If the cluster caused that failure, it confirms
  // the disruption. Otherwise it is listed too.
  const hidden = [...own, ...disruptions].some(isBroken) ? [] : shown.filter(isBroken);
  const isConfirmed = hidden.some(({ isFault }) => isFault);
  const isCertain = (finding: Finding) =>
    disruptions.length > 0 && isBroken(finding) && finding.changes.some(({ isInferred }) => !isInferred);
  const findings = [
    ...(isConfirmed ? [] : hidden),
    ...own.filter(isCertain),
    ...disruptions.map(
      (cause): Finding => (isConfirmed && cause.isFault ? { ...cause, state: 'broken' } : cause),
    ),
    ...own.filter((finding) => !isCertain(finding)),
  ];
  const rootCauses = new Set(findings.map(rootCauseOf));
  const healthy = disruptions.length === 0 ? shown.find(({ state }) => state === 'works') : undefined;
  const text = healthy
    ? `${healthy.links[0]?.text}, but a dependency is failing`
    : 'has a failing dependency';
  for (const cause of dependencies) {
    if (rootCauses.has(rootCauseOf(cause))) continue;
    rootCauses.add(rootCauseOf(cause));
    // The application may tolerate the failure, so it is only `doubtful`.
    const finding = prependSymptom(target, text, cause);
    findings.push({ ...finding, state: 'doubtful', symptom: 'dependency', isExpected: undefined });
  }
  return findings;
}

function rootCauseOf({ links, changes }: Finding): string | undefined {
  const [link, change] = [links.at(-1), changes.at(-1)];
  return change ? `${formatRef(change)} ${change.timeMs}` : link && `${formatRef(link)} ${link.text}`;
}

/**
 * Decides what the state that the objects show means, given the state of the cluster. The first rule that
 * applies decides.
 */
async function conclude(
  evidence: Evidence,
  finding: Finding,
  target: Target,
  pods: readonly Pod[],
): Promise<Finding> {
  const { state, links, waitsFor, isFault } = finding;
  const stall = isFault ? undefined : findStall(evidence, finding, pods);
  const isAwaited = stall !== undefined && componentKindOf(stall.links[0]?.name ?? '') === waitsFor;
  const blocker = (waitsFor && findKindFailure(evidence, waitsFor)) ?? (isAwaited ? stall : undefined);
  if (blocker) return { ...blocker, links: [...links, ...blocker.links] };
  if (stall && state === 'waiting') return { ...stall, links: appendProbableCause(finding, stall).links };
  if (stall && (state === 'works' || state === 'off'))
    return prependSymptom(target, `${links[0]?.text}, but that may be outdated`, {
      ...stall,
      state: 'doubtful',
    });
  const judged = await escalateIfServiceInUse(evidence, finding, { target, pods });
  if (isProblem(judged) || !evidence.isOutdated) return judged;
  return {
    ...finding,
    links: links.map((link, index) =>
      index === 0 ? { ...link, text: `is in an unknown state (last known: it ${link.text})` } : link,
    ),
    state: state === 'works' ? 'doubtful' : state,
    symptom: 'unconfirmed',
  };
}

export async function podsOf(evidence: Evidence, target: Target): Promise<Pod[]> {
  if (['Node', 'Ingress', 'PersistentVolumeClaim'].includes(target.kind)) return [];
  if (target.kind === 'Service') {
    const service = await getObject(evidence, 'Service', target);
    return service ? (await podsBehind(evidence, service)).all : [];
  }
  const ownedPods: Pod[] = [];
  for (const pod of await evidence.list('Pod', target.namespace, await podSelectionOf(evidence, target))) {
    const podAndOwners = [refOf(pod), controllerOf(pod), refOf(await findSpecOwner(evidence, pod))];
    if (podAndOwners.some((member) => member?.kind === target.kind && member.name === target.name))
      ownedPods.push(pod);
  }
  return ownedPods;
}

async function podSelectionOf(evidence: Evidence, target: Target): Promise<Selection | undefined> {
  const { kind, name } = target;
  if (kind === 'Pod') return { name };
  if (kind !== 'Deployment' && kind !== 'StatefulSet' && kind !== 'DaemonSet') return undefined;
  return { labels: (await getObject(evidence, kind, target))?.spec?.selector?.matchLabels };
}

async function findDisruptions(evidence: Evidence, target: Target, scope: Scope): Promise<Finding[]> {
  if (target.kind === 'Ingress') return ingressDisruptions(evidence, target);
  if (target.kind === 'Node') return [(await findNodeDisruption(evidence, target.name)) ?? []].flat();
  if (target.kind === 'Service') {
    const service = await getObject(evidence, 'Service', target);
    return service ? serviceDisruptions(evidence, service, scope) : [];
  }
  // Among controllers, only a StatefulSet waits for a terminating pod. Other controllers have already created
  // a replacement.
  const includesTerminating = target.kind === 'Pod' || target.kind === 'StatefulSet';
  const runningPods = scope.pods.filter(
    (pod) => !isFinished(pod) && (includesTerminating || !pod.metadata.deletionTimestamp),
  );
  const causes = (
    await Promise.all(runningPods.map((pod) => findPodDisruption(evidence, pod, false)))
  ).flatMap((finding) => finding ?? []);
  const cause = mostSevere(causes);
  if (cause === undefined) return [];
  return [
    target.kind === 'Pod'
      ? cause
      : prependSymptom(
          target,
          `has ${causes.length} of ${pluralize(runningPods.length, 'pod')} affected by a failure`,
          cause,
        ),
  ];
}

async function ingressDisruptions(evidence: Evidence, target: Ref): Promise<Finding[]> {
  const ingress = await getObject(evidence, 'Ingress', target);
  if (ingress === undefined) return [];
  const requiredComponents = [
    'load-balancer',
    ...(hasOtherController(ingress) ? [] : ['cloud-controller-manager']),
  ];
  const findings = requiredComponents
    .flatMap((kind) => findKindFailure(evidence, kind) ?? [])
    .map((cause) => prependSymptom(target, 'cannot be reached', cause));
  for (const backend of backendsOf(ingress)) {
    const { name } = backend;
    const service = await getObject(evidence, 'Service', { ...target, name });
    const causes = service
      ? await serviceDisruptions(evidence, service, { port: findBackendPort(service, backend) })
      : [];
    // An ingress controller connects to the pods directly.
    const podCauses = causes.filter(({ links }) => links.some(({ kind }) => kind === 'Pod'));
    findings.push(
      ...podCauses.map((cause) => prependSymptom(target, `has a problem with its backend ${name}`, cause)),
    );
  }
  // Remove duplicates, because one failed pod affects all ports of its Service in the same way.
  return [...new Map(findings.map((item) => [JSON.stringify(item.links), item])).values()];
}
