import { isObject, type KubeObject } from '@kubelab/api';
import { blame, deletionOf, type Suspect } from './blame.js';
import type { Evidence, ObjectChange, Ref } from './contract.js';
import { referenceTo } from './missing.js';
import { isNoScaleDown } from './placement.js';

const rule = (kind: string, namespace: string, name: string | undefined, fields: RegExp): Suspect => ({
  kind,
  namespace,
  name,
  fields,
  creation: 'counts',
  did: (_before, after) => after !== undefined,
});
const size = (source: Ref): Suspect => ({
  ...source,
  fields: /\.resources\.|^spec.replicas/,
  only: isNoScaleDown,
});
const template = (source: Ref): Suspect => ({
  ...source,
  fields: /template\.(spec|metadata.labels)/,
  isInferred: true,
});

function webhooks(hook: string): Suspect[] {
  const hasHook = (object: KubeObject | undefined) =>
    Array.isArray(object?.webhooks) && object.webhooks.some((item) => isObject(item) && item.name === hook);
  return ['Validating', 'Mutating'].map((type) => ({
    ...rule(
      `${type}WebhookConfiguration`,
      '',
      undefined,
      /\]\.(clientConfig|failurePolicy|rules|\w+Selector)/,
    ),
    only: ({ field, old }) =>
      field.includes(`[${hook}]`) && (old !== undefined || /url$|service$|Policy$/.test(field)),
    did: (_before, after) => hasHook(after),
  }));
}

const missing = (kind: string, isNamespaced: boolean) => (source: Ref, name: string) => [
  deletionOf({ kind, namespace: isNamespaced ? source.namespace : '', name }),
  referenceTo(source, name),
];

/** The messages of admission. The first group is the name of the object that decides. */
const refusals: readonly (readonly [RegExp, (source: Ref, name: string) => Suspect[]])[] = [
  [/failed calling webhook "([^"]+)"/, (_source, name) => webhooks(name)],
  [/admission webhook "([^"]+)"/, (source, name) => [...webhooks(name), template(source)]],
  [
    /(?:exceeded|failed) quota: ([^,:]+)/,
    (source, name) => [rule('ResourceQuota', source.namespace, name, /^spec/), size(source)],
  ],
  [
    / per (?:Container|Pod) is /,
    (source) => [rule('LimitRange', source.namespace, undefined, /\.(max|min)/), size(source)],
  ],
  [
    /violates PodSecurity/,
    (source) => [rule('Namespace', '', source.namespace, /pod-security.*enforce/), template(source)],
  ],
  [
    /ValidatingAdmissionPolicy .* binding '([^']+)'/,
    (source, name) => [rule('ValidatingAdmissionPolicyBinding', '', name, /^spec/), template(source)],
  ],
  [/serviceaccount "([^"]+)" not found/, missing('ServiceAccount', true)],
  [/no PriorityClass with name (\S+)/, missing('PriorityClass', false)],
  [/RuntimeClass "([^"]+)" not found/, missing('RuntimeClass', false)],
  [/ is invalid: /, (source) => [template(source)]],
];

/**
 * Returns the changes that made the apiserver refuse the pods of `source`. Undefined if the message is no
 * refusal, but a timeout, for example.
 */
export async function blameRefusal(
  evidence: Evidence,
  message: string,
  source: Ref,
): Promise<ObjectChange[] | undefined> {
  for (const [pattern, suspects] of refusals) {
    const match = pattern.exec(message);
    if (match !== null) return blame(evidence, ...suspects(source, match[1] ?? ''));
  }
  return message.includes('is forbidden') ? [] : undefined;
}
