import { parseTraceparent } from '@kubelab/telemetry';
import type { Identity } from '@kubelab/world';
import type { Caller } from '../etcd-server.js';

export interface CallInfo {
  /** Returns the value of a gRPC metadata key. The key must be lowercase. */
  readonly getMetadata: (key: string) => string | undefined;
  readonly identity: Identity | undefined;
  readonly signal: AbortSignal;
}

/**
 * Extracts the caller from a gRPC call. etcd's clients send the result of Authenticate as `token`; the trace
 * context is in `traceparent` (W3C).
 */
export function extractCaller({ getMetadata, identity, signal }: CallInfo): Caller {
  const trace = getMetadata('traceparent');
  return {
    identity,
    token: getMetadata('token'),
    trace: parseTraceparent(trace) === undefined ? undefined : trace,
    signal,
  };
}
