import { type ConfigMap, configMapKind } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { Client } from '../src/client.js';
import { Informer } from '../src/informer.js';
import type { ApiStream, ApiTransport } from '../src/transport.js';

const encode = (value: unknown) => new TextEncoder().encode(JSON.stringify(value));
const makeConfigMap = (name: string, uid: string, version: number): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', uid, resourceVersion: String(version) },
});
/** A watch response that fails immediately with 410, because the resourceVersion is too old. */
const expiredWatch: ApiStream = {
  code: 410,
  headers: {},
  cancel: () => undefined,
  [Symbol.asyncIterator]: async function* () {
    const status = { kind: 'Status', status: 'Failure', reason: 'Expired', code: 410, message: 'too old' };
    yield { bytes: encode(status), trace: undefined };
  },
};

t.test('after an expired watch, a new list reports the missed changes', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('controller-manager');
  const { log } = silentTelemetry(world, 'controller-manager', 'controller-manager-0');
  let storedConfigMaps = [
    makeConfigMap('same', 'a', 1),
    makeConfigMap('changed', 'b', 1),
    makeConfigMap('gone', 'c', 1),
    makeConfigMap('again', 'd', 1),
  ];
  const makeList = () => ({
    kind: 'ConfigMapList',
    metadata: { resourceVersion: '9' },
    items: storedConfigMaps,
  });
  const transport: ApiTransport = {
    request: async () => ({ code: 200, headers: {}, body: encode(makeList()) }),
    stream: async () => expiredWatch,
    close: async () => undefined,
  };
  const informer = new Informer<ConfigMap>(new Client(transport), configMapKind, { world, log });
  // Each entry is NAME/UID, prefixed with "+" for an addition, "~" for an update and "-" for a deletion.
  const changes: string[] = [];
  const describe = ({ metadata }: ConfigMap) => `${metadata.name}/${metadata.uid}`;
  informer.addHandlers({
    changed: (current, old) =>
      changes.push(old === undefined ? `+${describe(current)}` : `~${describe(current)}`),
    deleted: (old) => changes.push(`-${describe(old)}`),
  });
  informer.start();
  await simulation.run({ untilMs: simulation.nowMs + 1_000, until: () => changes.length === 4 });
  t.strictSame(changes.splice(0), ['+same/a', '+changed/b', '+gone/c', '+again/d']);
  storedConfigMaps = [
    makeConfigMap('same', 'a', 1),
    makeConfigMap('changed', 'b', 5),
    makeConfigMap('again', 'e', 6),
  ];
  await simulation.run({ untilMs: simulation.nowMs + 10_000 });
  t.strictSame(
    changes,
    ['-gone/c', '~changed/b', '-again/d', '+again/e'],
    'a recreated object is reported as a deletion and an addition',
  );
  t.strictSame(informer.inNamespace('default').map(describe), ['same/a', 'changed/b', 'again/e']);
  informer.stop();
});

/** Returns the times in ms at which an informer opens watches that all fail with `errorResponse`. */
async function recordWatchTimes(errorResponse: Pick<ApiStream, 'code' | 'headers'>): Promise<number[]> {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('scheduler');
  const { log } = silentTelemetry(world, 'scheduler', 'scheduler-0');
  const list = { kind: 'ConfigMapList', metadata: { resourceVersion: '9' }, items: [] };
  const startMs = simulation.nowMs;
  const times: number[] = [];
  const transport: ApiTransport = {
    request: async () => ({ code: 200, headers: {}, body: encode(list) }),
    stream: async () => {
      times.push(simulation.nowMs - startMs);
      return { ...errorResponse, cancel: () => undefined, [Symbol.asyncIterator]: async function* () {} };
    },
    close: async () => undefined,
  };
  const informer = new Informer<ConfigMap>(new Client(transport), configMapKind, { world, log });
  informer.start();
  await simulation.run({ untilMs: startMs + 30_000 });
  informer.stop();
  return times;
}

t.test('failed watches are retried with backoff, and not before Retry-After', async (t) => {
  const timesWithoutRetryAfter = await recordWatchTimes({ code: 429, headers: {} });
  t.ok(
    timesWithoutRetryAfter.length > 5 && timesWithoutRetryAfter.length < 20,
    `${timesWithoutRetryAfter.length} watches in 30 s`,
  );
  const timesWithRetryAfter = await recordWatchTimes({ code: 429, headers: { 'retry-after': '8' } });
  t.strictSame(
    timesWithRetryAfter.map((timeMs) => Math.floor(timeMs / 1000)),
    [0, 8, 16, 24],
  );
});

t.test('items without kind and apiVersion inherit both fields from their list', async (t) => {
  const { metadata } = makeConfigMap('plain', 'a', 1);
  const list = { apiVersion: 'v1', kind: 'ConfigMapList', metadata: {}, items: [{ metadata }] };
  const client = new Client({
    request: async () => ({ code: 200, headers: {}, body: encode(list) }),
    stream: async () => expiredWatch,
    close: async () => undefined,
  });
  t.strictSame((await client.for(configMapKind).list()).items, [makeConfigMap('plain', 'a', 1)]);
});
