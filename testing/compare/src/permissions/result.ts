// Reduces a response to the part that is compared.

import type { PolicyRule } from '@kubelab/api';
import { unverifiedClaims } from '@kubelab/pki/tokens';
import { propertiesOf } from '@kubelab/world/helpers';
import type { AccessCase, AccessResult } from './contract.js';

const maskUids = (text: string): string => text.replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UID');

export function resultOf({ mayBeInvalid, method }: AccessCase, code: number, text: string): AccessResult {
  if (code === 403 && method !== 'HEAD') {
    // Kubernetes appends a diff of Go structures to the message about a PVC.
    return { code, message: JSON.parse(maskUids(text)).message.replace(/: @@ .*/s, '') };
  }
  if (mayBeInvalid && code !== 401 && code !== 403) return { code: 'authorized' };
  if (code !== 201) return { code };
  const { kind, status } = JSON.parse(maskUids(text));
  return /Review$|^TokenRequest$/.test(kind) ? { code, status: comparedStatus(kind, status) } : { code };
}

function comparedStatus(kind: string, status: Record<string, unknown>): unknown {
  if (kind === 'TokenRequest') {
    const { aud, sub, iat, exp, 'kubernetes.io': bound } = unverifiedClaims(String(status.token)) ?? {};
    return {
      aud,
      sub,
      lifetimeSeconds: Number(exp) - Number(iat),
      bound: Object.keys(propertiesOf(bound)).sort(),
    };
  }
  if (kind === 'SelfSubjectRulesReview') {
    const { resourceRules, nonResourceRules, ...rest } = status;
    const rules = [resourceRules, nonResourceRules].flat() as PolicyRule[];
    return { ...rest, permissions: [...new Set(rules.flatMap(permissionsOf))].sort() };
  }
  // If several bindings allow a request, Kubernetes names a random one.
  return status.allowed === true ? { ...status, reason: '' } : status;
}

/** Splits a rule, because the default roles group the same permissions differently. */
function permissionsOf({
  verbs,
  apiGroups = [''],
  resources,
  nonResourceURLs = [],
  resourceNames,
}: PolicyRule): string[] {
  return verbs.flatMap((verb) =>
    apiGroups.flatMap((group) =>
      (resources ?? nonResourceURLs).map((target) => JSON.stringify([verb, group, target, resourceNames])),
    ),
  );
}
