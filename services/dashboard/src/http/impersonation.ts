import { encodeHeaderValue, type Identity, isHeaderSafe } from '@kubelab/world';

/**
 * Returns the Impersonate-User and Impersonate-Group headers for an identity. Each group gets a separate
 * header, because group names may contain commas. Returns undefined if a name cannot be sent unchanged,
 * because the user must not be mistaken for another user or for the dashboard's own identity.
 */
export function impersonationHeaders({
  commonName,
  organizations,
}: Identity): Record<string, string | string[]> | undefined {
  if (![commonName, ...organizations].every(isHeaderSafe)) return undefined;
  return {
    'impersonate-user': encodeHeaderValue(commonName),
    ...(organizations.length === 0 ? {} : { 'impersonate-group': organizations.map(encodeHeaderValue) }),
  };
}
