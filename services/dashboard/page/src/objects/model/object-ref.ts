import type { Kind } from './kinds.js';

/** Names one object of the cluster. */
export interface ObjectRef {
  readonly kind: Kind;
  readonly namespace: string;
  readonly name: string;
}
