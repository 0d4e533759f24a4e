import type { KubeObject } from '../contract.js';
import type { FieldCursor } from '../validate/cursor.js';

/**
 * Produces the `Warning` response headers for a built-in kind, for example about deprecated fields. The
 * object has already passed validation.
 */
export interface Warner<T extends KubeObject> {
  /** Returns the warnings for a create or update. `old` is the object that an update replaces. */
  warnings?(object: FieldCursor<T>, old: T | undefined): Iterable<string>;
  /** Returns the warnings for an update of the subresource `status`. */
  statusWarnings?(object: FieldCursor<T>): Iterable<string>;
}
