import type { Service } from '@kubelab/api';
import { callWebhook } from './webhook-caller.adapter.js';
import type { WebhookCaller, WebhookReply, WebhookTarget } from './webhook-caller.js';

/**
 * The address of a webhook. Admission configurations and
 * CustomResourceDefinitions contain it in the same form.
 */
export interface ClientConfig {
  readonly url?: string;
  readonly service?: {
    readonly namespace: string;
    readonly name: string;
    readonly path?: string;
    readonly port?: number;
  };
  /** Base64 of PEM certificates. */
  readonly caBundle?: string;
}

export interface WebhookParts {
  /** Calls webhooks. The default uses HTTPS. */
  readonly callWebhook?: WebhookCaller | undefined;
  readonly findService: (namespace: string, name: string) => Promise<Service | undefined>;
}

/**
 * Sends a review to a webhook and returns the response's text. Rejects with client-go's
 * message if there is no good response.
 */
export async function postReview(
  { callWebhook: call = callWebhook, findService }: WebhookParts,
  config: ClientConfig,
  { timeoutSeconds, body }: { readonly timeoutSeconds: number; readonly body: string },
): Promise<string> {
  const target = await targetOf(config, timeoutSeconds, findService);
  const reply = await call(target, body).catch((error: unknown) => {
    throw new Error(`Post "${target.url}": ${error instanceof Error ? error.message : String(error)}`);
  });
  if (reply.code < 200 || reply.code > 299) throw new Error(failureOf(reply));
  return reply.text;
}

async function targetOf(
  { url, service, caBundle }: ClientConfig,
  timeoutSeconds: number,
  findService: WebhookParts['findService'],
): Promise<WebhookTarget> {
  const caPem = caBundle === undefined ? undefined : Buffer.from(caBundle, 'base64').toString('utf8');
  const rest = { caPem, timeoutMs: timeoutSeconds * 1000 };
  const timed = (text: string) => `${text}${text.includes('?') ? '&' : '?'}timeout=${timeoutSeconds}s`;
  if (service === undefined) return { ...rest, url: timed(url ?? ''), connectTo: undefined };
  const { namespace, name, path = '', port = 443 } = service;
  const address = timed(`https://${name}.${namespace}.svc:${port}/${path.replace(/^\//, '')}`);
  const failure = (why: string) => new Error(`Post "${address}": ${why}`);
  const found = await findService(namespace, name);
  if (found === undefined) throw failure(`service "${name}" not found`);
  const { clusterIP = '', externalName, type } = found.spec ?? {};
  const host = type === 'ExternalName' ? externalName : clusterIP;
  if (host === undefined || host === '' || host === 'None')
    throw failure(`service "${name}" has no cluster address`);
  if (!(found.spec?.ports ?? []).some((servicePort) => servicePort.port === port))
    throw failure(`no service port ${port} found for service "${name}"`);
  return {
    ...rest,
    url: address,
    connectTo: { host, port },
  };
}

/** The messages of client-go for error responses. */
const failures: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  403: 'the server does not allow access to the requested resource',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
};

function failureOf({ code, text }: WebhookReply): string {
  const known = failures[code];
  if (known !== undefined) return known;
  const detail = text.trim().slice(0, 2048) || 'unknown';
  return code >= 500
    ? `an error on the server (${JSON.stringify(detail)}) has prevented the request from succeeding`
    : `the server responded with the status code ${code} but did not return more information`;
}
