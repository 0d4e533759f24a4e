import { parseTraceparent } from '@kubelab/telemetry';
import type { Identity } from '@kubelab/world';
import type { Caller } from '../etcd-server.js';

export interface CallInfo {
  /** Returns the value of a gRPC metadata key. The key must be lowercase. */
  readonly metadata: (key: string) => string | undefined;
  readonly identity: Identity | undefined;
  readonly signal: AbortSignal;
}

/**
 * Extracts the caller from a gRPC call. etcd's clients send the result of Authenticate as `token`; the trace
 * context is in `traceparent` (W3C).
 */
export function extractCaller({ metadata, identity, signal }: CallInfo): Caller {
  const trace = metadata('traceparent');
  return {
    identity,
    token: metadata('token'),
    trace: parseTraceparent(trace) === undefined ? undefined : trace,
    signal,
  };
}
