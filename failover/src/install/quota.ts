/**
 * Chooses resource requests and limits for the pod that generates a failover test's traffic (the probe), so
 * that the namespace's LimitRanges and ResourceQuotas admit the pod.
 */
import { type KubeObject, type LimitRange, quantityValue, type ResourceQuota } from '@kubelab/api';
import type { FailoverTest } from '../contract.js';
import { ofKind, withDefaultNamespace } from './objects.js';

/** In cores and bytes. With less than `limitMin` as its limit, the probe would distort the results. */
const probeNeeds = {
  cpu: { request: 0.05, limit: 1, limitMin: 0.1 },
  memory: { request: 64 * 2 ** 20, limit: 256 * 2 ** 20, limitMin: 64 * 2 ** 20 },
};

type ProbeResources = Record<'requests' | 'limits', Record<string, string>>;

export function probeResources(
  ranges: readonly LimitRange[],
  quotas: readonly ResourceQuota[],
): ProbeResources {
  const limitRules = ranges.flatMap(({ spec }) => spec?.limits ?? []);
  const resources: ProbeResources = { requests: {}, limits: {} };
  for (const [name, needs] of Object.entries(probeNeeds)) {
    const boundsOf = (field: 'min' | 'max' | 'maxLimitRequestRatio'): number[] =>
      limitRules.flatMap((rule) => rule[field]?.[name] ?? []).map(amountOf);
    const remainingQuota = quotas.flatMap(({ status }) => {
      const [hard, used] = [status?.hard, status?.used].map((amounts) => amounts?.[`limits.${name}`]);
      return hard === undefined ? [] : [Math.max(needs.limitMin, amountOf(hard) - amountOf(used))];
    });
    const limit = Math.max(Math.min(needs.limit, ...remainingQuota, ...boundsOf('max')), ...boundsOf('min'));
    const hasRatio = boundsOf('maxLimitRequestRatio').length > 0;
    const request = hasRatio ? limit : Math.min(limit, Math.max(needs.request, ...boundsOf('min')));
    resources.requests[name] = quantityOf(request);
    resources.limits[name] = quantityOf(limit);
  }
  return resources;
}

/** Raises a quota by what the probe uses. Otherwise the probe could use up the quota that a rollout needs. */
export function withProbeQuota(object: KubeObject, { objects, namespace, client }: FailoverTest): KubeObject {
  const isInTestNamespace = (item: KubeObject): boolean =>
    withDefaultNamespace(item, namespace).metadata.namespace === namespace;
  const [quota] = ofKind([object], 'ResourceQuota').filter(isInTestNamespace);
  if (!quota?.spec?.hard || client === undefined) return object;
  // One pod runs the direct probes, and another one a built-in client.
  const probeCount = client.probe === undefined ? 1 : 2;
  const scopes = quota.spec.scopes ?? [];
  if (quota.spec.scopeSelector || !scopes.every((scope) => ['Terminating', 'NotBestEffort'].includes(scope)))
    return object;
  const { requests, limits } = probeResources(ofKind(objects, 'LimitRange').filter(isInTestNamespace), []);
  const probeUsageOf = (key: string): string | undefined => {
    if (key === 'pods' || key === 'count/pods') return '1';
    return (key.startsWith('limits.') ? limits : requests)[key.replace(/^(limits|requests)\./, '')];
  };
  const hard = Object.entries(quota.spec.hard).map(([key, amount]) => {
    const probeUsage = probeUsageOf(key);
    return [
      key,
      probeUsage && amountOf(amount) > 0
        ? quantityOf(amountOf(amount) + probeCount * amountOf(probeUsage))
        : amount,
    ];
  });
  return { ...quota, spec: { ...quota.spec, hard: Object.fromEntries(hard) } };
}

/** A manifest may have a number in place of a string. */
function amountOf(quantity: string | undefined): number {
  return quantityValue(String(quantity ?? 0));
}

function quantityOf(amount: number): string {
  if (amount % 2 ** 20 === 0) return `${amount / 2 ** 20}Mi`;
  return Number.isInteger(amount) ? String(amount) : `${Math.round(amount * 1_000)}m`;
}
