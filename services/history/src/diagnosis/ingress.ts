import type { Ingress, IngressServiceBackend } from '@kubelab/api';
import { blame } from './blame.js';
import type { Evidence, Finding, Ref } from './contract.js';
import { because, finding, get, refOf } from './findings.js';
import { diagnoseMissing } from './missing.js';
import { diagnoseService } from './service.js';

export async function diagnoseIngress(evidence: Evidence, ingress: Ingress): Promise<Finding[]> {
  const ref = refOf(ingress);
  const { ingressClassName, defaultBackend, rules = [] } = ingress.spec ?? {};
  const name = ingressClassName ?? ingress.metadata.annotations?.['kubernetes.io/ingress.class'] ?? '';
  const wanted = { kind: 'IngressClass', namespace: '', name };
  const found: Finding[] = [];
  if (name === '')
    found.push(
      finding(
        'broken',
        ref,
        'has no class, so no controller serves it',
        await blame(evidence, { ...ref, fields: /ingressClassName/ }),
      ),
    );
  else if ((await get(evidence, 'IngressClass', wanted)) === undefined)
    found.push(because(ref, 'has no controller', await diagnoseMissing(evidence, wanted, ref)));
  const backends = [
    defaultBackend,
    ...rules.flatMap(({ http }) => http?.paths.map(({ backend }) => backend)),
  ].flatMap((backend) => backend?.service ?? []);
  for (const backend of new Map(backends.map((service) => [JSON.stringify(service), service])).values())
    for (const cause of await diagnoseBackend(evidence, ref, backend))
      if (cause.state !== 'works')
        found.push(because(ref, `has a problem with its backend ${backend.name}`, cause));
  return found.length > 0 ? found : [finding('works', ref, 'has ready endpoints for all its backends')];
}

async function diagnoseBackend(
  evidence: Evidence,
  ingress: Ref,
  { name, port = {} }: IngressServiceBackend,
): Promise<Finding[]> {
  const ref = { ...ingress, kind: 'Service', name };
  const service = await get(evidence, 'Service', ref);
  if (service === undefined) return [await diagnoseMissing(evidence, ref, ingress)];
  const wanted = port.name || port.number;
  if (
    service.spec?.type === 'ExternalName' ||
    service.spec?.ports?.some((own) => own.name === wanted || own.port === wanted)
  )
    return diagnoseService(evidence, service);
  const changes = await blame(
    evidence,
    { ...ingress, fields: /service\.port/, only: (change) => change.new === JSON.stringify(wanted) },
    {
      ...ref,
      fields: /\.port$/,
      only: ({ field, old }) => old === `${wanted}` || field.includes(`[${wanted}]`),
    },
  );
  return [finding('broken', ref, `has no port ${wanted}`, changes)];
}
