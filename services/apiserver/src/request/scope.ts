import type { KindInfo, KubeObject } from '@kubelab/api';
import { newTraceparent, type Traceparent, type Tracer } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

/**
 * The user who sent a request, with groups
 * (https://kubernetes.io/docs/reference/access-authn-authz/authentication/).
 */
export interface UserInfo {
  readonly name: string;
  readonly groups: readonly string[];
  readonly uid?: string;
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/**
 * Adds an annotation to a request's audit events, if they have at least this level. An existing key is not
 * overwritten.
 */
export type Annotate = (key: string, value: string, level?: 'Metadata' | 'Request') => void;

/** A write that the store has accepted. */
export interface AcceptedWrite {
  readonly kind: KindInfo;
  readonly revision: number;
  /** Absent for a creation. */
  readonly before: KubeObject | undefined;
  /** For a deletion, the same as `before`. */
  readonly object: KubeObject;
  /** The bytes in the store. Absent for a deletion. */
  readonly value: Buffer | undefined;
}

/** Context of a request, available to all verbs. */
export interface RequestScope {
  readonly world: World;
  readonly user: UserInfo;
  /** Absent for writes of the server itself. */
  readonly request?: { readonly verb: string; readonly subresource: string };
  /**
   * Collects the first few store writes of a request. They appear in the request's span, and when an operator
   * inspects the recorded request.
   */
  readonly writes?: AcceptedWrite[] | undefined;
  /**
   * Set when a create is repeated because a condition of its transaction failed. A cache may be behind, so
   * admission reads the namespace, the CRD, quotas and LimitRanges from the store.
   */
  readonly bypassesCaches?: true;
  readonly trace: string | undefined;
  /** Absent if the request is not traced. */
  readonly tracer?: Tracer | undefined;
  /**
   * New value for the annotation `tracing.k8s.io/traceparent` of a written object. If
   * absent, the annotation is unchanged.
   */
  readonly traceAnnotationValue?: Traceparent | undefined;
  /** Name of the writer in metadata.managedFields. */
  readonly fieldManager: string;
  readonly dryRun: boolean;
  /** Options of a write as the client sent them. Webhooks and policies see them. */
  readonly sentOptions?: { readonly fieldManager?: string; readonly fieldValidation?: string };
  /**
   * Skips admission webhooks and policies. Set for writes caused by a request that they have already
   * admitted, such as the deletion after an Eviction, and some of the server's own writes.
   */
  readonly skipsWebhooks?: true;
  readonly signal: AbortSignal | undefined;
  /** Absent if the request is not audited. */
  readonly annotate?: Annotate | undefined;
  /** Throws Forbidden unless the user may also create the object of an update or apply. */
  readonly authorizeCreate?: () => void;
  /** Adds a Warning header to the response. */
  readonly warn: (text: string) => void;
}

/** The scope of writes that the server itself makes. */
export function serverScope(world: World): RequestScope {
  return {
    world,
    user: { name: 'system:apiserver', groups: ['system:masters'] },
    trace: newTraceparent(world.random),
    fieldManager: 'kube-apiserver',
    dryRun: false,
    signal: undefined,
    warn: () => undefined,
  };
}
