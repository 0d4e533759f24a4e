import {
  ApiError,
  findKind,
  isObject,
  isUntypedIntent,
  type KubeObject,
  statusErrors,
  withoutNullFields,
} from '@kubelab/api';

/**
 * Applies a user's manifest with `send`, a server-side apply, and gives it the outcome of `kubectl apply`
 * where the two differ:
 * - A key without a value, which Helm often writes, is left out, unless a custom resource allows null there.
 *   The server would read `pods: null` in a quota as 0.
 * - A value of the wrong type is an ApiError 400. The server's 500 would look like an outage.
 */
export async function applyManifest<T>(
  object: KubeObject,
  send: (object: KubeObject) => Promise<T>,
): Promise<T> {
  const [version = '', group = ''] = object.apiVersion.split('/').reverse();
  const isBuiltIn = findKind({ group, version, kind: object.kind }) !== undefined;
  try {
    return await send(isBuiltIn ? withoutNullFields(object) : object);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (isUntypedIntent(error)) throw statusErrors.badRequest(error.message);
    if (error.reason !== 'Invalid') throw error;
    const refused = new Set(error.status.details?.causes?.map(({ field }) => field));
    const corrected = structuredClone(object);
    if (removeNulls(corrected, '', refused) === 0) throw error;
    return applyManifest(corrected, send);
  }
}

/** Removes the null fields that `paths` names, such as `spec.ports[0].name`. Returns their number. */
function removeNulls(value: unknown, path: string, paths: ReadonlySet<string | undefined>): number {
  if (Array.isArray(value))
    return value.reduce((sum: number, item, at) => sum + removeNulls(item, `${path}[${at}]`, paths), 0);
  if (!isObject(value)) return 0;
  let removed = 0;
  for (const [key, field] of Object.entries(value)) {
    const fieldPath = path === '' ? key : `${path}.${key}`;
    if (field === null && paths.has(fieldPath)) {
      delete value[key];
      removed += 1;
    } else removed += removeNulls(field, fieldPath, paths);
  }
  return removed;
}
