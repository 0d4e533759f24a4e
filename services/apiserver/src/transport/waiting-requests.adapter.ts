import { apiError, statusErrors } from '@kubelab/api';
import { discardBody } from '../request/body-streams.js';
import type { ApiCall, ApiHandler, ApiReply } from '../request/contract.js';
import { statusReply } from './exchange.adapter.js';

const message = 'this apiserver cannot reach etcd; another one can';

/** Lets an apiserver that has lost etcd respond to its waiting requests, so that their clients move on. */
export class WaitingRequests {
  readonly #responders = new Set<() => void>();

  track(handler: ApiHandler): ApiHandler {
    return (call) =>
      new Promise((resolve, reject) => {
        const pendingReply = handler(call);
        const respond = () => {
          resolve(releaseReply(call));
          pendingReply.then(({ body }) => discardBody(body)).catch(() => undefined);
        };
        // exec and port-forward wait for a kubelet, and do not need etcd once they run.
        if (call.upgrade === undefined) this.#responders.add(respond);
        pendingReply.then(
          (reply) => {
            this.#responders.delete(respond);
            resolve(reply);
          },
          (error: unknown) => {
            this.#responders.delete(respond);
            reject(error);
          },
        );
      });
  }

  release(): void {
    for (const respond of this.#responders) respond();
    this.#responders.clear();
  }
}

/** client-go repeats any request whose response has Retry-After, so a write must not get that header. */
function releaseReply({ method }: ApiCall): ApiReply {
  if (method !== 'GET' && method !== 'HEAD')
    return statusReply(statusErrors.timeout(`${message}; the request may have been applied`).status, 504);
  const { status } = apiError('ServiceUnavailable', message, { details: { retryAfterSeconds: 1 } });
  const reply = statusReply(status, 503);
  return { ...reply, headers: { ...reply.headers, 'retry-after': '1' } };
}
