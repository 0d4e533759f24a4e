import type { KubeObject } from '../contract.js';
import type { Cursor } from '../validate/cursor.js';

/** Finds questionable parts of a valid object. */
export interface Warner<T extends KubeObject> {
  /** `old` is the object that an update replaces. */
  warnings?(object: Cursor<T>, old: T | undefined): Iterable<string>;
  /** For an update of the subresource `status`. */
  status?(object: Cursor<T>): Iterable<string>;
}
