import {
  ApiError,
  decodeObject,
  isObject,
  jsonPatch,
  type KindInfo,
  type KubeObject,
  mergePatch,
  strategicMergePatch,
  type Versioned,
  withNulls,
} from '@kubelab/api';

/** The parsed body of a PATCH request. */
export type Patch =
  | {
      readonly type: 'json' | 'merge' | 'strategic';
      readonly patch: unknown;
      /** Called with fields that the schema does not contain. It may throw to reject the patch. */
      onUnknownFields(fields: readonly string[], patchedObject: unknown): void;
      /** Returns the error for a patched object with fields of wrong types. */
      decodeError(error: ApiError, patchedObject: unknown): ApiError;
    }
  | {
      readonly type: 'apply';
      /** The decoded apply configuration. */
      readonly intent: KubeObject;
      /** The applied configuration as it was sent, if decoding has changed it. */
      readonly sent?: KubeObject | undefined;
      readonly force: boolean;
    };

/** Every patch but a server-side apply. */
type PlainPatch = Exclude<Patch, { type: 'apply' }>;

export function applyPlainPatch(kind: KindInfo, old: KubeObject, patch: PlainPatch): unknown {
  switch (patch.type) {
    case 'json':
      return jsonPatch(withNulls(kind, old), patch.patch);
    case 'merge':
      return mergePatch(old, patch.patch);
    case 'strategic':
      return strategicMergePatch(kind.schema, old, patch.patch);
    default:
      return patch.type satisfies never;
  }
}

export function decodePatched(
  kind: KindInfo,
  patchedObject: unknown,
  patch: PlainPatch,
  cluster?: Versioned,
) {
  try {
    return decodeObject(kind, patchedObject, cluster);
  } catch (error) {
    throw error instanceof ApiError && error.reason !== 'Invalid' && isObject(patchedObject)
      ? patch.decodeError(error, patchedObject)
      : error;
  }
}
