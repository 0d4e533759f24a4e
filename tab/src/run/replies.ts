import { ApiError } from '@kubelab/api';
import type { ApiRequest, ApiTransport } from '@kubelab/client';
import { failureResponse } from '@kubelab/dashboard';
import type { PageRequest, Reply } from '@kubelab/dashboard/tab';
import { WireError } from '@kubelab/wire';

/** Sends the parts of one response to the dashboard. */
export type Replier = (reply: Reply) => void;

export function splitUrl(url: string): { path: string; query: Record<string, string> } {
  const [path = '', ...queryParts] = url.split('?');
  return { path, query: Object.fromEntries(new URLSearchParams(queryParts.join('?'))) };
}

function toApiRequest({ method, url, headers, body = '' }: PageRequest): ApiRequest {
  const { traceparent: trace, ...otherHeaders } = headers;
  return { method, ...splitUrl(url), headers: otherHeaders, body: Buffer.from(body), trace };
}

function sendFullResponse(reply: Replier, status: number, text: string): void {
  reply({ type: 'head', status });
  reply({ type: 'data', text });
  reply({ type: 'end' });
}

/**
 * Sends the result of `work` as JSON, like the real dashboard server. An undefined result becomes a 404
 * response.
 */
export async function replyJson(reply: Replier, work: () => Promise<unknown>): Promise<void> {
  try {
    const value = await work();
    if (value === undefined) throw new WireError('notFound', 'there is no such path');
    sendFullResponse(reply, 200, JSON.stringify(value));
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const { status, body } = failureResponse(error);
    sendFullResponse(reply, status, JSON.stringify(body));
  }
}

export async function replyToWrite(reply: Replier, api: ApiTransport, request: PageRequest): Promise<void> {
  try {
    const { code, body } = await api.request(toApiRequest(request));
    sendFullResponse(reply, code, new TextDecoder().decode(body));
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    sendFullResponse(reply, error.code, JSON.stringify({ reason: error.reason, message: error.message }));
  }
}

/**
 * Forwards a read request to the API and streams the response body as it arrives, because watches and logs
 * may never end.
 */
export async function replyToRead(
  reply: Replier,
  api: ApiTransport,
  request: PageRequest,
  signal: AbortSignal,
): Promise<void> {
  const stream = await api.stream({ ...toApiRequest(request), signal });
  reply({ type: 'head', status: stream.code });
  const decoder = new TextDecoder();
  for await (const { bytes } of stream)
    reply({ type: 'data', text: decoder.decode(bytes, { stream: true }) });
  reply({ type: 'end' });
}
