import fc from 'fast-check';
import type { Test } from 'tap';
import { createInProcessTransport } from '../../src/index.js';
import { admin, pick, type TestServer } from '../harness.js';

/**
 * `KUBELAB_FUZZ_RUNS=20` makes the tests run 20 times as many cases, with a random seed. `KUBELAB_FUZZ_SEED`
 * repeats a failed run.
 */
const runsMultiplier = Number(process.env.KUBELAB_FUZZ_RUNS ?? '1');
const fixedSeed = process.env.KUBELAB_FUZZ_SEED ?? (runsMultiplier === 1 ? '1' : undefined);
/**
 * Limit for the CPU time of one request, because all other requests have to wait meanwhile. The largest
 * bodies take over a second on a slow machine, and a quadratic algorithm would take far longer.
 */
const cpuTimeMsMax = 3_000;

export interface FuzzRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | object;
}

export interface FuzzResponse {
  readonly code: number;
  readonly text: string;
  readonly json: unknown;
  at(path: string): unknown;
}

/** Kubernetes also returns 500 for these client errors. */
const expected500Errors =
  /resourceVersion should not be set|failed to create typed patch|unknown patch type|declared merge key|"target\.(name|kind):/;

/**
 * Sends a request and checks the rules for all responses: no unexpected 5xx, errors are a Status, and the CPU
 * time is below the limit. The body of a successful watch is not read.
 */
export async function sendAndCheck(server: TestServer, request: FuzzRequest): Promise<FuzzResponse> {
  const transport = createInProcessTransport(server.world, server.apiserver.handler, admin);
  const body =
    request.body === undefined || request.body instanceof Uint8Array
      ? request.body
      : new TextEncoder().encode(JSON.stringify(request.body));
  const cpuUsageBefore = process.cpuUsage();
  const controller = new AbortController();
  const stream = await transport.stream({
    ...request,
    ...(body === undefined ? { body: undefined } : { body }),
    signal: controller.signal,
  });
  const isStream = isWatch(request) && stream.code === 200;
  const chunks: Uint8Array[] = [];
  if (!isStream) for await (const { bytes } of stream) chunks.push(bytes);
  controller.abort();
  stream.cancel();
  const { user, system } = process.cpuUsage(cpuUsageBefore);
  const text = Buffer.concat(chunks).toString();
  const summary = `${describeRequest(request)} -> ${stream.code} ${text.slice(0, 500)}`;
  if (stream.code >= 500 && !expected500Errors.test(text)) throw new Error(summary);
  if ((user + system) / 1_000 > cpuTimeMsMax) throw new Error(`${(user + system) / 1_000} ms: ${summary}`);
  const isJson = stream.headers['content-type']?.startsWith('application/json') === true;
  const json: unknown = isJson && !isStream ? JSON.parse(text) : undefined;
  if (stream.code >= 400 && isJson && (pick(json, 'kind') !== 'Status' || pick(json, 'code') !== stream.code))
    throw new Error(`no Status: ${summary}`);
  return { code: stream.code, text, json, at: (path) => pick(json, path) };
}

function isWatch({ query, path }: FuzzRequest): boolean {
  return path.includes('/watch/') || ['true', '1'].includes(query?.watch ?? '');
}

function describeRequest({ method, path, query, headers, body }: FuzzRequest): string {
  const bodyPreview =
    body instanceof Uint8Array
      ? Buffer.from(body).toString('base64').slice(0, 2_000)
      : JSON.stringify(body)?.slice(0, 2_000);
  return `${method} ${path} ${JSON.stringify(query ?? {})} ${JSON.stringify(headers ?? {})} ${bodyPreview ?? ''}`;
}

/** Tests a property. If it fails, the error contains the seed and the smallest example. */
export async function checkProperty<T extends unknown[]>(
  t: Test,
  name: string,
  property: fc.IAsyncProperty<T>,
  runCount: number,
): Promise<void> {
  const seedOption = fixedSeed === undefined ? {} : { seed: Number(fixedSeed) };
  const result = await fc.check(property, {
    numRuns: runCount * runsMultiplier,
    ...seedOption,
    endOnFailure: false,
  });
  const error = result.errorInstance instanceof Error ? result.errorInstance.stack : result.errorInstance;
  const failureDetails = result.failed
    ? `KUBELAB_FUZZ_SEED=${result.seed} path ${result.counterexamplePath}: ${error}\nby ${fc.stringify(result.counterexample)}`
    : '';
  t.notOk(result.failed, `${name} ${failureDetails}`);
}
