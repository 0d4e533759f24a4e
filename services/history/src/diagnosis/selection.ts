import { type KubeObject, labelSelectorText, type Service } from '@kubelab/api';
import { isOver } from '@kubelab/network-policy';
import { blame, made, type Suspect } from './blame.js';
import type { Evidence, Finding } from './contract.js';
import { expected, finding, refOf, worst } from './findings.js';
import { diagnoseLostPod } from './lost-pods.js';
import { diagnosePods } from './pod.js';
import { diagnoseWorkload } from './workload.js';
import { controllerOf, isWorkload, labelsOf, selects, workloadKinds } from './workload-state.js';

/** Explains why a Service has no ready pod. Further findings would remain if the first were fixed. */
export async function diagnoseSelection(evidence: Evidence, service: Service): Promise<Finding[]> {
  const ref = refOf(service);
  const lists = await Promise.all(workloadKinds.map((kind) => evidence.list(kind, ref.namespace)));
  const workloads = lists.flat().filter((workload) => controllerOf(workload)?.kind !== 'Deployment');
  const pods = (await evidence.list('Pod', ref.namespace)).filter(
    (pod) => !isOver(pod) && !pod.metadata.deletionTimestamp,
  );
  const isSelected = (object: KubeObject | undefined) => selects(service, object);
  const found =
    worst(await Promise.all(workloads.filter(isSelected).map((own) => diagnoseWorkload(evidence, own)))) ??
    (await diagnosePods(evidence, pods.filter(isSelected)));
  if (found !== undefined && found.state !== 'works') return [found];
  if (found?.links[0]?.kind === 'Job') return [{ ...found, state: 'off' }];
  if (found !== undefined || pods.some(isSelected))
    return [
      {
        ...expected(
          finding(
            'waiting',
            ref,
            'is waiting for the controller-manager to add its pods to an EndpointSlice',
          ),
        ),
        waitsFor: 'controller-manager',
      },
    ];
  return diagnoseSelector(evidence, service, [...workloads, ...pods]);
}

/** The Service selects none of `others`. */
async function diagnoseSelector(
  evidence: Evidence,
  service: Service,
  others: readonly KubeObject[],
): Promise<Finding[]> {
  const ref = refOf(service);
  const selector = service.spec?.selector ?? {};
  let former: KubeObject | undefined;
  const did: Suspect['did'] = (before) => {
    former ??= others.find((other) => selects(before, other));
    return true;
  };
  const [own] = await blame(evidence, { ...ref, fields: /^spec.selector/, did });
  const left = made((object) => !selects(service, object) || Boolean(object?.metadata.deletionTimestamp));
  const leaving = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'Pod'].map(
    (kind): Suspect => ({
      kind,
      namespace: ref.namespace,
      fields: /metadata\.(labels|deletion)/,
      sinceMs: own?.timeMs,
      clearedAfterMs: Number.POSITIVE_INFINITY,
      did: (before, after) =>
        left(before, after) && !(before && /^(Pod|ReplicaSet)$/.test(kind) && controllerOf(before)),
    }),
  );
  const last = (await blame(evidence, ...leaving)).at(-1);
  const lost = former === undefined ? await diagnoseLostPod(evidence, service, last) : undefined;
  if (lost !== undefined) return [lost];
  const text = `selects ${labelSelectorText({ matchLabels: selector })}, which matches no pod`;
  if (last?.fields.every(({ field }) => field.endsWith('deletionTimestamp')))
    return [finding('off', ref, text, [last])];
  const services = await evidence.list('Service', ref.namespace);
  const pairs = Object.entries(selector);
  const similar =
    former ??
    others.find(({ metadata }) => metadata.name === ref.name) ??
    others.find((other) => pairs.some(([key, value]) => labelsOf(other)[key] === value));
  const unexposed = others.filter(
    (other) =>
      !controllerOf(other) &&
      pairs.every(([key]) => key in labelsOf(other)) &&
      !services.some((own) => selects(own, other)),
  );
  const near = similar ?? (unexposed.length === 1 ? unexposed[0] : undefined);
  const hint =
    near && `; ${near.kind} ${near.metadata.name} has ${labelSelectorText({ matchLabels: labelsOf(near) })}`;
  // The selector is blamed only if there are pods that it was probably meant to match.
  const change = last ?? (near && own);
  const behind = former !== undefined && isWorkload(former) ? [await diagnoseWorkload(evidence, former)] : [];
  return [
    finding(
      last || former ? 'broken' : 'doubtful',
      ref,
      `${text}${hint ?? ''}`,
      change && [
        {
          ...change,
          isInferred: !last && !former,
          isCircumstantial: (!last && !former && near?.metadata.name !== ref.name) || undefined,
        },
      ],
    ),
    ...behind.filter(({ state }) => state === 'broken'),
  ];
}
