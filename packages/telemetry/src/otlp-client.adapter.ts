import type { Logger } from './contract.js';

/** The rest of a longer response is not read. */
const responseBytesMax = 64 * 1024;
/** https://opentelemetry.io/docs/specs/otlp/#retryable-response-codes */
const retryableCodes = [429, 502, 503, 504];

export interface OtlpClientOptions {
  readonly url: string;
  /**
   * The name and value of the environment variable that lists extra headers as `name=value,name=value`,
   * percent-encoded.
   */
  readonly headers: { readonly variable: string; readonly value: string };
  readonly contentType: 'application/json' | 'application/x-protobuf';
  readonly deadlineMs: number;
  readonly log: Logger;
}

export type OtlpResponse =
  | { readonly problem?: undefined; readonly body: Uint8Array }
  | {
      readonly problem: unknown;
      /** Whether the same request may succeed later, and the delay that the collector asks for. */
      readonly isRetryable: boolean;
      readonly retryAfterMs?: number | undefined;
    };

/** Sends one request. It never rejects. */
export type OtlpPost = (body: string | Uint8Array, signal?: AbortSignal) => Promise<OtlpResponse>;

/** A client of OTLP/HTTP (https://opentelemetry.io/docs/specs/otlp/). */
export function createOtlpClient(options: OtlpClientOptions): OtlpPost {
  const headers = parseHeaders(options);
  headers.set('content-type', options.contentType);
  return async (body, signal) => {
    // Avoids AbortSignal.any(), which would leak one reference per request into a long-lived `signal`.
    const controller = new AbortController();
    const cancel = () => controller.abort();
    const timer = setTimeout(
      () => controller.abort(new Error(`no response within ${options.deadlineMs} ms`)),
      options.deadlineMs,
    );
    signal?.addEventListener('abort', cancel);
    try {
      const response = await fetch(options.url, { method: 'POST', headers, body, signal: controller.signal });
      const content = await readLimitedBody(response);
      if (response.ok) return { body: content };
      const isRetryable = retryableCodes.includes(response.status);
      return {
        problem: new Error(`HTTP ${response.status}`),
        isRetryable,
        retryAfterMs: parseRetryAfterMs(response),
      };
    } catch (problem) {
      return { problem, isRetryable: true };
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
    }
  };
}

async function readLimitedBody({ body }: Response): Promise<Uint8Array> {
  let content = Buffer.alloc(0);
  for await (const chunk of body ?? []) {
    content = Buffer.concat([content, chunk]);
    if (content.length >= responseBytesMax) break;
  }
  return content;
}

/** Retry-After has seconds or a date. */
function parseRetryAfterMs({ headers }: Response): number | undefined {
  const value = headers.get('retry-after') ?? '';
  const delayMs = /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - Date.now();
  return delayMs > 0 ? delayMs : undefined;
}

/**
 * Parses a list of headers (https://opentelemetry.io/docs/specs/otel/protocol/exporter/). Values are secret,
 * so errors do not contain them.
 */
function parseHeaders({ headers: { variable, value: headerList }, log }: OtlpClientOptions): Headers {
  const headers = new Headers();
  for (const pair of headerList.split(',').filter((text) => text.trim() !== '')) {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(pair.trim()) ?? [];
    try {
      headers.append(decodeURIComponent(name.trim()), decodeURIComponent(value.trim()));
    } catch {
      log.warn({ name: name.trim() }, `${variable}: ignoring an invalid header; the format is NAME=VALUE`);
    }
  }
  return headers;
}
