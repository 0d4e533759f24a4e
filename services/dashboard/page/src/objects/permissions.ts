import { useEffect, useState } from 'preact/hooks';
import { requestJson } from '../api.js';
import { session } from '../session.js';
import { RequestSlots } from './model/request-slots.js';

/** Responses are reused for this time, so that a list of objects needs one review for each namespace. */
const cacheTtlMs = 10_000;
const reviewTimeoutMs = 5_000;
const reviewLimiter = new RequestSlots(2);
const reviews = new Map<string, Promise<boolean>>();

/** What a control needs. An empty namespace means all namespaces, or an object without a namespace. */
export interface Permission {
  readonly verbs: readonly string[];
  readonly group: string;
  readonly resource: string;
  readonly subresource?: string | undefined;
  readonly namespace: string;
  readonly name?: string;
}

/** `unknown`: the apiserver could not be asked. It still checks the action itself. */
export type PermissionState = 'pending' | 'allowed' | 'forbidden' | 'unknown';

/** Members of this group need no review. A cluster in a tab would record a review as an input of its run. */
export function hasAllPermissions(): boolean {
  return session.peek()?.groups.includes('system:masters') === true;
}

/** Asks the apiserver whether the user has the permission, as `kubectl auth can-i` does. */
export function usePermission(permission: Permission): PermissionState {
  const [state, setState] = useState<PermissionState>(hasAllPermissions() ? 'allowed' : 'pending');
  useEffect(() => {
    if (hasAllPermissions()) return;
    isAllowed(permission).then(
      (allowed) => setState(allowed ? 'allowed' : 'forbidden'),
      () => setState('unknown'),
    );
  }, [JSON.stringify(permission)]);
  return state;
}

async function isAllowed({ verbs, name, ...target }: Permission): Promise<boolean> {
  for (const verb of verbs) {
    if (await review({ verb, ...target })) continue;
    // A role can be limited to objects with certain names.
    if (name === undefined || !(await review({ verb, name, ...target }))) return false;
  }
  return true;
}

function review(resourceAttributes: object): Promise<boolean> {
  const key = JSON.stringify(resourceAttributes);
  const cached = reviews.get(key);
  if (cached !== undefined) return cached;
  const result = reviewLimiter.run(async () => {
    const { status } = await requestJson<{ status: { allowed: boolean } }>(
      '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
      {
        method: 'POST',
        body: {
          apiVersion: 'authorization.k8s.io/v1',
          kind: 'SelfSubjectAccessReview',
          spec: { resourceAttributes },
        },
        signal: AbortSignal.timeout(reviewTimeoutMs),
      },
    );
    return status.allowed;
  });
  reviews.set(key, result);
  setTimeout(() => reviews.delete(key), cacheTtlMs);
  return result;
}
