import { headerValue, type Identity, survivesHeader } from '@kubelab/world';

/**
 * Returns the headers that tell an apiserver the user's identity, one per group, because names of groups
 * may contain commas. Returns undefined if a name cannot be sent unchanged, because the user must not be
 * mistaken for another user or for dashboard-0.
 */
export function impersonationHeaders({
  commonName,
  organizations,
}: Identity): Record<string, string | string[]> | undefined {
  if (![commonName, ...organizations].every(survivesHeader)) return undefined;
  return {
    'impersonate-user': headerValue(commonName),
    ...(organizations.length === 0 ? {} : { 'impersonate-group': organizations.map(headerValue) }),
  };
}
