import type { KubeObject } from '../contract.js';
import type { FieldCursor } from './cursor.js';
import type { Format } from './formats.js';

/**
 * The validation rules of a built-in kind. They run after the object is decoded, defaulted and normalized.
 * The checks report the same errors as Kubernetes, in the same order and with the same paths, even where
 * Kubernetes misspells a path.
 */
export interface Validator<T extends KubeObject> {
  /** The format of `metadata.name`. Defaults to a DNS subdomain. */
  readonly nameFormat?: Format;
  /** Returns the format of `metadata.name`, if the format depends on the object or the Kubernetes version. */
  nameFormatOf?(object: FieldCursor<T>): Format;
  /** Whether to reject non-standard finalizers that have no domain prefix.  */
  readonly requiresQualifiedFinalizers?: boolean;
  /** Checks a new object, or one that replaces `old`. */
  check?(object: FieldCursor<T>, old: T | undefined): void;
  /** Checks an update of the subresource `status`. */
  checkStatus?(object: FieldCursor<T>, old: T): void;
  /** Checks an update of another subresource, such as `resize`. Default: `check`. */
  checkSubresource?(object: FieldCursor<T>, old: T, name: string): void;
}
