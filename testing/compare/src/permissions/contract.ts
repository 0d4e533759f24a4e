import type { RandomChoice } from '../random/pick.js';

/**
 * A request that is sent to both apiservers. It changes nothing, because writes are dry runs, so its result
 * depends only on permission-objects.yaml and on the roles of its seed. It never makes an apiserver connect
 * to a pod or node.
 *
 * In `body` and `claims`, `uid(pods/a)` stands for the uid of that object on the server, and
 * `token(ann)` for the token of that identity.
 */
export interface AccessCase {
  /** A name from identities.ts, or a literal bearer token. Without it, the request is anonymous. */
  readonly as: string | undefined;
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string | string[]>>;
  readonly body?: unknown;
  /** The claims of the credential `signed`. `iat`, `nbf` and `exp` are seconds from now. */
  readonly claims?: Readonly<Record<string, unknown>>;
  /** The request may be invalid, so all codes other than 401 and 403 count as the same decision. */
  readonly mayBeInvalid?: boolean;
}

/** Returns the same case for the same choices. */
export type CaseGenerator = (pick: RandomChoice) => AccessCase;

/** The part of a response that must be equal on both servers. */
export interface AccessResult {
  readonly code: number | 'authorized';
  /** The message of a 403 response. */
  readonly message?: string;
  /** The result of a review, or the claims of an issued token. */
  readonly status?: unknown;
}

export interface Manifest {
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> };
  readonly [field: string]: unknown;
}

/** Objects by the path of their collection, in the order of their creation. */
export type Manifests = Readonly<Record<string, readonly Manifest[]>>;
