import type { KindFacts, KubeObject } from '../contract.js';
import type { Column } from '../printing/column.js';
import type { Validator } from '../validate/contract.js';
import type { Warner } from '../warnings/contract.js';

/**
 * The hand-written part of a built-in kind's definition: the behavior that Kubernetes' published types do not
 * describe. Fields, plural name, scope, verbs and subresources come from those types (`generated/`).
 *
 * `npm run generate` copies the KindFacts to `generated/kind-facts.ts`, so that programs which only call the
 * API do not load validators and columns.
 */
export interface BuiltInKind extends KindFacts {
  /** A PUT without a resourceVersion is refused. By default it overwrites the object. */
  readonly requiresResourceVersion?: true;
  /** A DELETE returns the removed object. By default it returns a Status. */
  readonly returnsDeleted?: true;
  readonly validator: Validator<KubeObject>;
  /** Produces the warnings that the API returns for an object, for example about deprecated fields. */
  readonly warner?: Warner<KubeObject>;
  /**
   * The columns that `kubectl get` prints. They receive objects in the storage version. Default: name and
   * time of creation.
   */
  readonly columns?: readonly Column[];
}
