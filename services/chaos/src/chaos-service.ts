import { chaosMethods, type FaultOrigin, type FaultRecord } from '@kubelab/chaos';
import { requireOperator } from '@kubelab/component';
import { noBytes, WireError, type WireService, type WireStream } from '@kubelab/wire';
import { isRecord } from '@kubelab/world/helpers';
import type { ChaosEngine } from './engine.js';

/** The possible requesters of a fault: the CLI, the dashboard ('page'), a Fault object or a scenario. */
const knownOrigins: readonly FaultOrigin[] = ['command', 'page', 'object', 'scenario'];
/**
 * Maximum number of fault records queued for a streaming client. A client that reads too slowly is
 * disconnected and has to start again.
 */
const pendingRecordsMax = 10_000;

/**
 * The RPC service that injects, heals, lists and streams faults (`chaosMethods` in packages/chaos). Only
 * members of the group kubelab:operators may call it.
 */
export function createChaosService(engine: ChaosEngine): WireService {
  // An RPC message has a JSON part (`head`) and a binary payload, which this service does not use.
  const toResponse = (head: unknown) => ({ head, payload: noBytes });
  return {
    authorize: requireOperator,
    unary: {
      [chaosMethods.inject]: async ({ head }) => {
        const { fault, reason, origin } = isRecord(head) ? head : {};
        const record = await engine.inject(fault, {
          origin: knownOrigins.find((known) => known === origin) ?? 'command',
          ...(typeof reason === 'string' ? { reason } : {}),
        });
        return toResponse({ id: record.id });
      },
      [chaosMethods.heal]: async ({ head }) => {
        const id = isRecord(head) ? (head.id ?? undefined) : undefined;
        if (id !== undefined && typeof id !== 'string')
          throw new WireError('invalidArgument', 'expected { id?: f1 }');
        return toResponse(await engine.heal(id));
      },
      [chaosMethods.list]: () => toResponse({ faults: engine.list() }),
    },
    stream: { [chaosMethods.follow]: (stream) => streamRecords(engine, stream) },
  };
}

/** Sends all current records, then each record that changes, in order. */
async function streamRecords(engine: ChaosEngine, stream: WireStream): Promise<void> {
  let pendingRecords: FaultRecord[] = [];
  let wakeSender: () => void = () => undefined;
  const unsubscribe = engine.follow((record) => {
    pendingRecords.push(record);
    if (pendingRecords.length > pendingRecordsMax)
      stream.fail(new WireError('resourceExhausted', 'the client reads the stream too slowly'));
    wakeSender();
  });
  stream.signal.addEventListener('abort', () => wakeSender(), { once: true });
  pendingRecords = [...engine.list(), ...pendingRecords];
  try {
    while (!stream.signal.aborted) {
      for (const record of pendingRecords.splice(0)) stream.send({ head: record, payload: noBytes });
      await stream.waitUntilWritable();
      if (pendingRecords.length > 0 || stream.signal.aborted) continue;
      await new Promise<void>((resolve) => {
        wakeSender = resolve;
      });
    }
  } finally {
    unsubscribe();
  }
}
