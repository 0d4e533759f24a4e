import { request } from 'node:https';
import type { Duplex } from 'node:stream';
import type { Address } from '@kubelab/world';
import type { WebhookCaller, WebhookReply, WebhookTarget } from './webhook-caller.js';

/** Maximum size of a response. */
const answerBytesMax = 8 * 1024 * 1024;

/**
 * Calls webhooks by HTTPS and follows no redirects. The certificate must match the URL's host, even
 * if `connectTo` is another one.
 */
export const callWebhook: WebhookCaller = (target, body) => postTo(target, body, addressOf(target));

export function addressOf({ url, connectTo }: WebhookTarget): Address {
  const { hostname, port } = new URL(url);
  return connectTo ?? { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? 443 : Number(port) };
}

/** With a `socket`, TLS uses that instead of a connection to the address. */
export function postTo(
  { url, caPem, timeoutMs }: WebhookTarget,
  body: string,
  way: Address & { readonly socket?: Duplex },
): Promise<WebhookReply> {
  const { hostname, pathname, search, host } = new URL(url);
  const bytes = Buffer.from(body);
  const isIp = /^[\d.]+$/.test(hostname) || hostname.startsWith('[');
  return new Promise<WebhookReply>((resolve, reject) => {
    const signal = AbortSignal.timeout(timeoutMs);
    const late = () => new Error('context deadline exceeded');
    const call = request(
      {
        method: 'POST',
        ...way,
        // Collapse repeated slashes as Kubernetes does: Go's servers would answer them with a redirect.
        path: `${pathname.replace(/\/+/g, '/')}${search}`,
        headers: {
          'content-type': 'application/json',
          accept: 'application/json, */*',
          'content-length': bytes.length,
          host,
        },
        ...(isIp ? {} : { servername: hostname }),
        // As in Go, any certificate of the bundle is a trust anchor, even the webhook's own.
        ...(caPem === undefined ? {} : { ca: caPem, allowPartialTrustChain: true }),
        agent: false,
        signal,
      },
      (answer) => {
        const pieces: Buffer[] = [];
        let length = 0;
        answer.on('data', (piece: Buffer) => {
          length += piece.length;
          if (length > answerBytesMax)
            call.destroy(new Error(`an answer of more than ${answerBytesMax} bytes`));
          else pieces.push(piece);
        });
        answer.on('error', (error) => reject(signal.aborted ? late() : error));
        answer.on('end', () =>
          resolve({ code: answer.statusCode ?? 0, text: Buffer.concat(pieces).toString('utf8') }),
        );
      },
    );
    call.on('error', (error) => reject(signal.aborted ? late() : error));
    call.end(bytes);
  });
}
