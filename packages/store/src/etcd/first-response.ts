import type { World } from '@kubelab/world';
import { storeError } from '../errors.js';
import type { CallOptions, GrpcChannel } from './channel.adapter.js';
import type { Method } from './services.js';

/**
 * Sends one request on a new stream and returns the first response for which `matches` returns true, within
 * the call's deadline. For calls that etcd offers only as streams.
 */
export async function fetchFirstResponse<Request, RequestInput, Response, ResponseInput>(
  { timers }: Pick<World, 'timers'>,
  channel: GrpcChannel,
  options: {
    readonly method: Method<Request, RequestInput, Response, ResponseInput>;
    readonly request: RequestInput;
    readonly callOptions: CallOptions;
    readonly matches: (response: Response) => boolean;
  },
): Promise<Response> {
  const { method, request, callOptions, matches } = options;
  const stream = await channel.stream(method);
  const cancel = () => stream.cancel();
  const deadlineTimer = timers.setTimeout(cancel, callOptions.deadlineMs);
  callOptions.signal?.addEventListener('abort', cancel, { once: true });
  if (callOptions.signal?.aborted === true) cancel();
  try {
    stream.send(request);
    for await (const response of stream.responses) if (matches(response)) return response;
    throw storeError('unavailable', { detail: `${method.path} ended without a response` });
  } finally {
    deadlineTimer.cancel();
    callOptions.signal?.removeEventListener('abort', cancel);
    cancel();
  }
}
