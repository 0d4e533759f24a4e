import type { ValidatingWebhook } from '@kubelab/api';
import { blame, deletionOf, type Suspect } from './blame.js';
import type { Evidence, ObjectChange, Ref } from './contract.js';
import { get } from './findings.js';
import { referenceTo } from './missing.js';
import { isNoScaleDown } from './placement.js';
import { selects } from './workload-state.js';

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
  fields: /\.resources\.|^spec.(replicas|parallelism)/,
  only: isNoScaleDown,
});
const template = (source: Ref): Suspect => ({
  ...source,
  fields: /template\.(spec|metadata.labels)/,
  isInferred: true,
});

function hookIn(
  configuration: Readonly<Record<string, unknown>> | undefined,
  name: string,
): ValidatingWebhook | undefined {
  const hooks: ValidatingWebhook[] = Array.isArray(configuration?.webhooks) ? configuration.webhooks : [];
  return hooks.find((hook) => hook.name === name);
}

function webhooks(hook: string): Suspect[] {
  return ['Validating', 'Mutating'].map((type) => ({
    ...rule(
      `${type}WebhookConfiguration`,
      '',
      undefined,
      /\]\.(clientConfig|failurePolicy|rules|\w+Selector)/,
    ),
    only: ({ field, old }) =>
      field.includes(`[${hook}]`) && (old !== undefined || /url$|service$|Policy$/.test(field)),
    did: (_before, after) => hookIn(after, hook) !== undefined,
  }));
}

const missing = (kind: string, isNamespaced: boolean) => (source: Ref, name: string) => [
  deletionOf({ kind, namespace: isNamespaced ? source.namespace : '', name }),
  referenceTo(source, name),
];

/** Patterns of admission errors. The first capture group names the object that caused the rejection. */
const refusals: readonly (readonly [RegExp, (source: Ref, name: string) => Suspect[]])[] = [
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
 * Returns the changes that made the apiserver refuse the pods of `source`. Undefined if the message is not a
 * refusal, for example a timeout.
 */
export async function blameRefusal(
  evidence: Evidence,
  message: string,
  source: Ref,
): Promise<ObjectChange[] | undefined> {
  const [, hook] = /failed calling webhook "([^"]+)"/.exec(message) ?? [];
  if (hook !== undefined) return blameUnreachable(evidence, hook);
  for (const [pattern, suspects] of refusals) {
    const match = pattern.exec(message);
    if (match !== null) return blame(evidence, ...suspects(source, match[1] ?? ''));
  }
  return message.includes('is forbidden') ? [] : undefined;
}

/** Blames a later change that took a webhook's server away, or else its configuration. */
async function blameUnreachable(evidence: Evidence, hook: string): Promise<ObjectChange[]> {
  const configured = (await blame(evidence, ...webhooks(hook))).at(-1);
  if (configured === undefined) return [];
  const server = hookIn((await evidence.edits(configured)).at(-1)?.after, hook)?.clientConfig.service;
  if (server === undefined) return [configured];
  const service = await get(evidence, 'Service', server);
  const later = {
    namespace: server.namespace,
    fields: /^spec/,
    sinceMs: configured.timeMs,
    creation: 'never',
    isInferred: true,
  } as const;
  const changes = await blame(
    evidence,
    { ...later, kind: 'Service', name: server.name },
    { ...later, kind: 'Deployment', did: (before) => selects(service, before) },
  );
  return [configured, ...changes.slice(-1)];
}
