// Shared fixtures for the tests of the API client: a fake transport, and a simulated host with virtual time.

import { type Step, silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createSimulation } from '@kubelab/world';
import type { ApiRequest, ApiResponse, ApiStream, ApiTransport } from '../src/transport.js';

export const textOf = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes);
export const jsonLine = (value: unknown): Uint8Array => Buffer.from(`${JSON.stringify(value)}\n`);
const headers = { 'content-type': 'application/json' };
export const jsonResponse = (value: unknown, code = 200): ApiResponse => ({
  code,
  headers,
  body: jsonLine(value),
});

/** Creates a stream that yields the chunks in order. If a chunk is an Error, the stream throws it. */
export function streamOf(chunks: readonly (Uint8Array | Error)[], code = 200): ApiStream {
  const iterate = async function* () {
    for (const bytes of chunks) {
      if (bytes instanceof Error) throw bytes;
      yield { bytes, trace: undefined };
    }
  };
  return { code, headers, cancel: () => undefined, [Symbol.asyncIterator]: iterate };
}

export async function readAll(stream: Promise<ApiStream>): Promise<string[]> {
  const chunks: string[] = [];
  for await (const { bytes } of await stream) chunks.push(textOf(bytes));
  return chunks;
}

/** A fake ApiTransport that records requests. A test provides the responses by replacing the two handlers. */
export class ScriptedTransport implements ApiTransport {
  readonly requests: ApiRequest[] = [];
  onRequest: (request: ApiRequest) => ApiResponse | Promise<ApiResponse> = () => jsonResponse({});
  onStream: (request: ApiRequest) => ApiStream = () => streamOf([]);

  async request(request: ApiRequest): Promise<ApiResponse> {
    this.requests.push(request);
    return this.onRequest(request);
  }

  async stream(request: ApiRequest): Promise<ApiStream> {
    this.requests.push(request);
    return this.onStream(request);
  }

  async close(): Promise<void> {}
}

/**
 * A host in virtual time that records its incident steps (timeline entries for incident reports), warnings
 * and errors. `advanceTime` advances the time, and `runUntilSettled` runs the simulation until a promise
 * settles.
 */
export function simulatedHost(name = 'client', simulation = createSimulation({ seed: 1 })) {
  simulation.makeDiskInstant(name);
  const world = simulation.world(name);
  const baseTelemetry = silentTelemetry(world, 'test', name);
  const incidentSteps: Step[] = [];
  const logMessages: string[] = [];
  baseTelemetry.tracer.recordStep = (step) => void incidentSteps.push(step);
  const recorderForLevel = (level: string) => (_fields: object, message: string) =>
    void logMessages.push(`${level} ${message}`);
  const log = { ...baseTelemetry.log, warn: recorderForLevel('warn'), error: recorderForLevel('error') };
  const tls = { caPem: '', certPem: '', keyPem: '', identity: { commonName: name, organizations: [] } };
  const runUntilSettled = async <T>(work: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => {
      isSettled = true;
    });
    if (await simulation.run({ untilMs: simulation.nowMs + 700_000, until: () => isSettled })) return work;
    throw new Error('the work did not end in virtual time');
  };
  const advanceTime = (durationMs: number) => runUntilSettled(world.timers.sleep(durationMs));
  return {
    simulation,
    world,
    log,
    telemetry: { ...baseTelemetry, log },
    links: createLinks(),
    tls,
    incidentSteps,
    logMessages,
    runUntilSettled,
    advanceTime,
  };
}
