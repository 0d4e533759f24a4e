import {
  ApiError,
  findKind,
  isIntentSchemaError,
  isObject,
  type KubeObject,
  statusErrors,
  withoutNullFields,
} from '@kubelab/api';
import type { CallContext, KindClient } from './client.js';

/**
 * Applies a user's manifest with server-side apply, but behaves like client-side `kubectl apply` in these
 * cases:
 * - A key without a value, which Helm often writes, is left out, unless a custom resource allows null there.
 *   The server would read `pods: null` in a quota as 0.
 * - A value of the wrong type is an ApiError 400. The server's 500 would look like an outage.
 * - A list may repeat a key, as when a chart overrides an environment variable. Server-side apply refuses
 *   that, so such an object is created or merged.
 */
export async function applyManifest(
  client: KindClient<KubeObject>,
  target: { readonly namespace?: string | undefined; readonly name: string },
  object: KubeObject,
  context: CallContext & { readonly fieldManager: string },
): Promise<KubeObject> {
  const [version = '', group = ''] = object.apiVersion.split('/').reverse();
  const isBuiltIn = findKind({ group, version, kind: object.kind }) !== undefined;
  const appliedObject = isBuiltIn ? withoutNullFields(object) : object;
  try {
    return await client.patch(target, 'apply', appliedObject, { force: true, ...context });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // `isIntentSchemaError` recognizes the 500 with which server-side apply rejects an object that does not
    // fit its schema.
    if (isIntentSchemaError(error) && error.message.includes('duplicate entries for key')) {
      const namespacedObject = {
        ...appliedObject,
        metadata: { ...appliedObject.metadata, namespace: target.namespace },
      };
      return client.patch(target, 'merge', namespacedObject, context).catch((cause: unknown) => {
        if (cause instanceof ApiError && cause.code === 404) return client.create(namespacedObject, context);
        throw cause;
      });
    }
    if (isIntentSchemaError(error)) throw statusErrors.badRequest(error.message);
    if (error.reason !== 'Invalid') throw error;
    const invalidPaths = new Set(error.status.details?.causes?.map(({ field }) => field));
    const correctedObject = structuredClone(object);
    if (removeNulls(correctedObject, '', invalidPaths) === 0) throw error;
    return applyManifest(client, target, correctedObject, context);
  }
}

/**
 * Removes the null fields that `paths` names, such as `spec.ports[0].name`. Returns how many were removed.
 */
function removeNulls(value: unknown, path: string, paths: ReadonlySet<string | undefined>): number {
  if (Array.isArray(value))
    return value.reduce((sum: number, item, index) => sum + removeNulls(item, `${path}[${index}]`, paths), 0);
  if (!isObject(value)) return 0;
  let removedCount = 0;
  for (const [key, field] of Object.entries(value)) {
    const fieldPath = path === '' ? key : `${path}.${key}`;
    if (field === null && paths.has(fieldPath)) {
      delete value[key];
      removedCount += 1;
    } else removedCount += removeNulls(field, fieldPath, paths);
  }
  return removedCount;
}
