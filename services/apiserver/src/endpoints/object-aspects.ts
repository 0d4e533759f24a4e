import { isObject, type KubeObject } from '@kubelab/api';
import type { Aspect } from '../registry/aspects.js';

/** A Namespace's /finalize changes everything but the status. */
export const finalizeAspect: Aspect = {
  subresource: 'finalize',
  merge: (_kind, { status }, sent) => {
    const { status: _status, ...rest } = sent;
    return status === undefined ? rest : { ...rest, status };
  },
};

/**
 * A CertificateSigningRequest's /approval changes the metadata and the conditions. `now`
 * completes the times of conditions.
 */
export function approvalAspect(now: string): Aspect {
  return {
    subresource: 'approval',
    merge: (_kind, old, sent) => {
      const before = conditionsOf(old);
      const conditions = conditionsOf(sent).map((condition) => {
        const { type, status, lastUpdateTime = now, lastTransitionTime } = condition;
        const same = before.find((condition) => condition.type === type && condition.status === status);
        const since = lastTransitionTime ?? same?.lastTransitionTime ?? now;
        return { ...condition, lastUpdateTime, lastTransitionTime: since };
      });
      const { conditions: _before, ...rest } = isObject(old.status) ? old.status : {};
      const status = conditions.length === 0 ? rest : { ...rest, conditions };
      return { ...old, metadata: sent.metadata, status };
    },
  };
}

function conditionsOf({ status }: KubeObject): Record<string, unknown>[] {
  return isObject(status) && Array.isArray(status.conditions) ? status.conditions.filter(isObject) : [];
}
