/*
 * The library's public types cannot import other packages, so the types in this file duplicate the fault
 * types of packages/chaos. docs/faults/README.md describes their effects.
 */

/** Selects requests. A request matches if it matches all fields that are present. */
export interface RequestSelection {
  readonly user?: string;
  /** A group of the user. */
  readonly group?: string;
  /** `NAMESPACE/NAME` */
  readonly serviceAccount?: string;
  /** A prefix of the User-Agent header. */
  readonly userAgent?: string;
  /** Default: all verbs for which the effect can occur in Kubernetes. */
  readonly verbs?: readonly (
    | 'get'
    | 'list'
    | 'watch'
    | 'create'
    | 'update'
    | 'patch'
    | 'delete'
    | 'deletecollection'
  )[];
  /**
   * `pods`, `deployments.apps`, `widgets/status`. The subresource `*` matches the resource and all its
   * subresources.
   */
  readonly resource?: string;
  readonly namespace?: string;
  /**
   * The object's name. For a create request, this is the name or generateName in the body. A final `*`
   * matches any suffix.
   */
  readonly name?: string;
  /** The number of matching requests to let through before the fault applies. */
  readonly skip?: number;
  /** The number of matching requests to affect after `skip`. Default: all. */
  readonly count?: number;
}

export type RequestEffect =
  /** The request is not applied. 409 is only for writes. */
  | { readonly effect: 'fail'; readonly code: 409 | 500 }
  | { readonly effect: 'fail'; readonly code: 429; readonly retryAfterSeconds?: number }
  /** The request is applied, and its connection or stream breaks before the response. */
  | { readonly effect: 'loseAnswer' }
  /** The request waits before it is applied. */
  | { readonly effect: 'delay'; readonly delayMs: number }
  /** The watch reports no changes, and ends with 410 after `delayMs` or when the fault is healed. */
  | { readonly effect: 'holdWatch'; readonly delayMs?: number }
  /** The watch reports each change later, in order. */
  | { readonly effect: 'lagWatch'; readonly delayMs: number }
  /**
   * Lists that accept stale data show the objects of this resourceVersion. Default: the resourceVersion at
   * the time of the injection.
   */
  | { readonly effect: 'staleList'; readonly revision?: number };

/** Selects pods of a namespace by labels or by name. With neither, it selects all of them. */
export interface PodSelection {
  /** Default: `default`. */
  readonly namespace?: string;
  readonly selector?: string;
  readonly name?: string;
}

interface BetweenPods {
  readonly from: PodSelection;
  readonly to: PodSelection;
  readonly oneWay?: boolean;
}

/** With `durationMs`, a fault heals automatically. */
export type Fault = { readonly durationMs?: number } & (
  | ({ readonly kind: 'api' } & RequestSelection & RequestEffect)
  | ({ readonly kind: 'podPartition' } & BetweenPods)
  | ({ readonly kind: 'podDelay'; readonly delayMs: number } & BetweenPods)
);

export interface InjectedFault {
  /** `injected-1`, `injected-2`, ..., as in the cluster's log. */
  readonly id: string;
  /**
   * The number of requests, watches or connections that the fault has hit. The count remains readable after
   * the fault is healed.
   */
  readonly hits: number;
  /** Warnings about what the fault cannot affect at the moment, and why. */
  readonly warnings: readonly string[];
  /**
   * Ends the fault: delayed requests and events continue, and watches that `holdWatch` has stalled end with
   * 410. Idempotent.
   */
  heal(): Promise<void>;
  /** Supports `await using fault = await cluster.inject(...)`. */
  [Symbol.asyncDispose](): Promise<void>;
}

export interface ClusterFaults {
  /**
   * Injects a fault, and resolves when it is in effect. At most 100 can be active.
   *
   *  @example The operator's second update of a status gets a conflict
   *  ```ts
   *  const fault = await cluster.inject({
   *    kind: 'api', effect: 'fail', code: 409, user: 'operator', resource: 'widgets/status', skip: 1, count:
   *    1,
   *  });
   *  ```
   *
   *  @throws {ClusterOptionError} if the fault is invalid, or can affect nothing in this cluster
   */
  inject(fault: Fault): Promise<InjectedFault>;
  /** Heals all faults. */
  heal(): Promise<void>;
}
