import { statusErrors } from '@kubelab/api';
import type { World } from '@kubelab/world';
import { parseDurationNanos } from '@kubelab/world/duration';
import type { Query } from './request-info.js';

/** Default of kube-apiserver's --request-timeout. The parameter `timeout` cannot exceed it. */
export const requestTimeoutMsMax = 60_000;

/** Timeout of a request that is not a stream: `?timeout=10s`, at most 60 s. Throws 400 if it is invalid. */
export function readTimeoutMs(query: Query): number {
  const text = query.timeout?.[0] ?? '';
  if (text === '') return requestTimeoutMsMax;
  const nanosOrError = parseDurationNanos(text);
  if (typeof nanosOrError === 'string')
    throw statusErrors.badRequest(`invalid timeout specified in the request URL - ${nanosOrError}`);
  return nanosOrError <= 0n ? requestTimeoutMsMax : Math.min(Number(nanosOrError) / 1e6, requestTimeoutMsMax);
}

/** Rejects with Timeout (504) if the work takes longer than `timeoutMs`. */
export function withRequestTimeout<T>(
  world: Pick<World, 'timers'>,
  timeoutMs: number,
  work: Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = world.timers.setTimeout(
      () => reject(statusErrors.timeout('request did not complete within the allotted timeout', 0)),
      timeoutMs,
    );
    work.then(
      (result) => {
        timer.cancel();
        resolve(result);
      },
      (error: unknown) => {
        timer.cancel();
        reject(error);
      },
    );
  });
}
