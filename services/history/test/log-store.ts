// Fixtures for the log storage and search tests.

import { type ContainerOrigin, linePrefix } from '@kubelab/history/container-logs';
import { unpackLines } from '@kubelab/history/log-lines';
import type { LogQuery, LogResponse } from '@kubelab/history/logs';
import { silentTelemetry } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import { createSimulation, type Simulation } from '@kubelab/world';
import { searchLogs } from '../src/logs/search.js';
import { LogStore } from '../src/logs/store.js';
import type { Permission, Reader } from '../src/reader.js';
import { DataFolder } from '../src/storage/data-folder.js';
import { Gaps } from '../src/storage/gaps.js';

/** Runs the simulation until the work is done. */
export async function runUntilDone<T>(simulation: Simulation, work: Promise<T>): Promise<T> {
  let isDone = false;
  const markDone = () => {
    isDone = true;
  };
  work.then(markDone, markDone);
  await simulation.run({ untilMs: Number.POSITIVE_INFINITY, until: () => isDone });
  return work;
}

/** Returns a fake querying user, whose permissions `allows` decides. */
export function fakeReader(allows: (permission: Permission) => boolean, isOperator = false): Reader {
  const refuse = () => {
    throw new WireError('permissionDenied', 'refused');
  };
  return {
    isOperator,
    requireOperator: () => isOperator || refuse(),
    isAllowed: async (permission) => allows(permission),
    require: async (permission) => void (allows(permission) || refuse()),
  };
}

/** Returns the metadata that identifies the container that wrote a log line. */
export function createPodOrigin(pod: string, overrides: Partial<ContainerOrigin> = {}): ContainerOrigin {
  const uid = `uid-${pod}`;
  return {
    namespace: 'default',
    pod,
    uid,
    container: 'main',
    owners: [],
    labels: {},
    restarts: 0,
    ...overrides,
  };
}

export const textsOf = ({ lines, packed }: LogResponse) =>
  (packed === undefined ? lines : [...unpackLines(packed, 7)].flat()).map(({ text }) => text);

/** A store of logs on a simulated disk. Times are milliseconds after `startMs`. */
export async function createSimulatedStore(bytesMax = 16 * 2 ** 20) {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('history-0');
  const telemetry = silentTelemetry(world, 'history', 'history-0');
  const run = <T>(work: Promise<T>) => runUntilDone(simulation, work);
  const limits = { bytesMax, ageMaxMs: 168 * 3_600_000 };
  const folder = await run(DataFolder.open(world, telemetry.log, '/data', limits));
  const gaps = await run(Gaps.open(folder, telemetry.metrics));
  const store = await run(LogStore.open(folder, world.clock));
  const startMs = Math.floor(world.clock.nowMs());
  let batchNumber = 0;
  const writeLines = (origin: ContainerOrigin, atMs: number, texts: readonly string[], node = 'node-1') => {
    const [fromMs, toMs] = [startMs + atMs, startMs + atMs];
    const lines = Buffer.from(texts.map((text) => `${linePrefix(fromMs, 'o')}${text}\n`).join(''));
    batchNumber += 1;
    const cursor = { position: `at ${batchNumber}`, number: batchNumber };
    const message = { type: 'lines', id: origin.uid, origin, cursor, fromMs, toMs, dropped: 0 } as const;
    return run(store.appendContainerLines(node, message, lines));
  };
  const queryHistory = (
    query: LogQuery | Record<string, unknown> = {},
    reader = fakeReader(() => true, true),
  ) =>
    run(
      searchLogs({ world, gaps }, store, {
        fields: { ...query },
        reader,
        signal: new AbortController().signal,
      }),
    );
  return { simulation, world, telemetry, folder, gaps, store, startMs, run, writeLines, queryHistory };
}
