import type { FieldRequirement } from '../selectors/selectors.js';

/**
 * The attributes of a request to authorize: either a resource request, or a non-resource URL such as
 * /healthz.
 */
export type Attributes = ResourceAttributes | { readonly verb: string; readonly path: string };

export interface ResourceAttributes {
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  /** Field selector of a list, watch or deletecollection. */
  readonly fieldSelector?: readonly FieldRequirement[];
}

/**
 * The decision of an authorizer. If `allowed` is false, it has no opinion: authorizers never deny, and a
 * request is forbidden if none of them allows it. The reason is shown to the client.
 */
export interface Decision {
  readonly allowed: boolean;
  readonly reason: string;
  /** An error that prevented a complete check. Reviews return it as `status.evaluationError`. */
  readonly error?: string;
}
