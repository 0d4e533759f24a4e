// Tests LeaderElector with several instances on a simulated network. They compete for one Lease in a fake API
// that rejects stale writes.
import { apiError, configMapKind, type Lease } from '@kubelab/api';
import { serveWire } from '@kubelab/wire';
import { waitForAbort } from '@kubelab/world';
import t from 'tap';
import { Client } from '../src/client.js';
import { monitorInformers, monitorOf } from '../src/informer-monitor.js';
import { type ElectionOptions, LeaderElector } from '../src/leader-election.js';
import { createWatchableProcess } from '../src/process-watch.js';
import type { ApiRequest } from '../src/transport.js';
import { jsonResponse, ScriptedTransport, simulatedHost, textOf } from './support.js';

class Election {
  readonly host = simulatedHost();
  readonly advanceTime = this.host.advanceTime;
  /**
   * The changes of leadership: "+a 0" means that elector a started leading at second 0, and "-a 16" that it
   * stopped at second 16.
   */
  readonly termChanges: string[] = [];
  /** The electors whose API requests fail with 503. */
  readonly disconnectedElectors = new Set<string>();
  /** The durations of the next requests. Later requests take no time. */
  readonly latenciesMs: number[] = [];
  lease: Lease | undefined;
  #version = 0;

  async startElector(identity: string, options: Partial<ElectionOptions> = {}) {
    const { simulation } = this.host;
    const host = simulatedHost(identity, simulation);
    const { world, log, tls, telemetry, incidentSteps } = host;
    const transport = new ScriptedTransport();
    transport.onRequest = async (request) => {
      const latencyMs = this.latenciesMs.shift() ?? 0;
      if (latencyMs > 0) await world.timers.sleep(latencyMs);
      if (latencyMs > (request.deadlineMs ?? 0)) throw apiError('Timeout', 'no response');
      return this.disconnectedElectors.has(identity) ? jsonResponse('down', 503) : this.#respond(request);
    };
    await host.runUntilSettled(serveWire(host, { address: { host: identity, port: 1 }, tls, services: [] }));
    const client = new Client(transport);
    const elector = new LeaderElector({
      world,
      log,
      identity,
      name: 'lock',
      tracer: telemetry.tracer,
      client,
      watchable: createWatchableProcess(host, { name: identity, address: { host: '0.0.0.0', port: 1 }, tls }),
      lead: async (signal) => {
        this.termChanges.push(`+${identity} ${Math.floor(simulation.nowMs / 1000)}`);
        await waitForAbort(signal);
        await world.timers.sleep(10);
        this.termChanges.push(`-${identity} ${Math.floor(simulation.nowMs / 1000)}`);
      },
      ...options,
    });
    elector.start();
    await this.advanceTime(100);
    // The HTTP methods of the elector's requests so far. "cached" is a GET with resourceVersion=0.
    const requestMethods = () =>
      transport.requests
        .map(({ method, query }) => (query?.resourceVersion === '0' ? 'cached' : method))
        .join(' ');
    return { elector, client, steps: incidentSteps, requestMethods, requests: transport.requests };
  }

  storeLease(lease: Lease): void {
    this.#version += 1;
    this.lease = { ...lease, metadata: { ...lease.metadata, resourceVersion: String(this.#version) } };
  }

  #respond({ method, body }: ApiRequest) {
    if (method !== 'POST' && this.lease === undefined) throw apiError('NotFound', 'no Lease');
    if (method === 'GET') return jsonResponse(this.lease);
    const lease: Lease = JSON.parse(textOf(body));
    if (lease.metadata.resourceVersion !== this.lease?.metadata.resourceVersion)
      throw apiError('Conflict', 'stale');
    this.storeLease(lease);
    return jsonResponse(this.lease);
  }
}

async function startTwoElectors(options: Partial<ElectionOptions> = {}) {
  const election = new Election();
  return {
    election,
    a: await election.startElector('a', options),
    b: await election.startElector('b', options),
  };
}

t.test('the holder renews without reading, and a standby reads from the cache', async (t) => {
  let observationCount = 0;
  const { election, a, b } = await startTwoElectors({ onLeaseObserved: () => observationCount++ });
  const initialSpec = election.lease?.spec;
  await election.advanceTime(17_000);
  t.strictSame(
    [a.requestMethods(), b.requestMethods(), observationCount],
    ['GET POST PUT PUT PUT', 'GET cached cached cached cached', 9],
  );
  t.strictSame([election.termChanges, a.elector.isLeader, b.elector.isLeader], [['+a 0'], true, false]);
  t.hasStrict(election.lease?.spec, {
    holderIdentity: 'a',
    leaseDurationSeconds: 15,
    leaseTransitions: 0,
    acquireTime: initialSpec?.acquireTime,
  });
  t.not(election.lease?.spec?.renewTime, initialSpec?.renewTime);
});

t.test('a holder that cannot renew stops before a standby takes over', async (t) => {
  const { election, a, b } = await startTwoElectors();
  await election.advanceTime(6_000);
  election.disconnectedElectors.add('a');
  await election.advanceTime(20_000);
  // Elector a last renews at 5 s, and its attempts fail every 2 s from 10 s on. Elector b sees that renewal
  // at 8 s, and takes over 15 s later.
  t.strictSame(election.termChanges, ['+a 0', '-a 16', '+b 23']);
  // Each failing renewal gets the seconds left until the renew deadline as its timeout. After stepping down,
  // the elector uses the full 10 s again.
  t.strictSame(
    a.requests.slice(3, 8).map(({ deadlineMs = 0 }) => Math.round(deadlineMs / 1000)),
    [5, 3, 1, 0, 10],
  );
  t.hasStrict(election.lease?.spec, { leaseTransitions: 1, acquireTime: election.lease?.spec?.renewTime });
  // Steps are the timeline entries that an elector records for incident reports. `wait` is the timeout that
  // expired. A cause with `inferred` is assumed, and one with `otherwise` is a fallback.
  t.match(a.steps, [
    { kind: 'lease.acquired', causes: [{ kind: 'component.started' }] },
    {
      text: /could not renew/,
      wait: { value: '10 s' },
      causes: [{ inferred: true }, { withinMs: 20_000, inferred: true, otherwise: true }],
    },
  ]);
  t.match(b.steps, [
    { text: /a has not renewed it/, wait: { value: '15 s' }, causes: [{ inferred: true }] },
    { kind: 'lease.acquired' },
  ]);
});

t.test('a holder leads again after an outage if nobody has taken over', async (t) => {
  const election = new Election();
  const { steps } = await election.startElector('a', { watchable: undefined });
  election.disconnectedElectors.add('a');
  await election.advanceTime(12_000);
  election.disconnectedElectors.clear();
  await election.advanceTime(2_000);
  t.strictSame(election.termChanges, ['+a 0', '-a 11', '+a 13']);
  t.match(steps[2], { kind: 'lease.acquired', causes: [{ kind: 'lease.lost' }] });
});

t.test('a holder keeps leading after a slow request', async (t) => {
  for (const [slowRequest, latenciesMs, expectedChange] of [
    ['the first read', [9_900, 50, 200], '+a 9'],
    ['the first write', [0, 6_000, 200], '+a 6'],
    ['a renewal', [0, 0, 4_900, 200], '+a 0'],
  ] as const) {
    const election = new Election();
    election.latenciesMs.push(...latenciesMs);
    await election.startElector('a');
    await election.advanceTime(30_000);
    t.strictSame(election.termChanges, [expectedChange], slowRequest);
  }
});

t.test('only the holder releases the Lease when it stops, after its work has finished', async (t) => {
  const { election, a, b } = await startTwoElectors();
  const c = await election.startElector('c');
  await election.host.runUntilSettled(c.elector.stop());
  t.equal(election.lease?.spec?.holderIdentity, 'a');
  await election.host.runUntilSettled(a.elector.stop());
  t.strictSame([election.termChanges, a.elector.isLeader], [['+a 0', '-a 0'], false]);
  await election.advanceTime(5_000);
  t.equal(election.termChanges.at(-1), '+b 4');
  t.match(b.steps[0], { text: /a has released it/, wait: undefined });
  election.disconnectedElectors.add('b');
  await t.resolves(
    election.host.runUntilSettled(b.elector.stop()),
    'stop() resolves even if the release fails',
  );
});

t.test('a crashed holder is replaced immediately, a paused one when its Lease expires', async (t) => {
  for (const [fault, expectedChange, text] of [
    ['crash', '+b 0', /a has ended/],
    ['pause', '+b 15', /not renewed/],
  ] as const) {
    const { election, b } = await startTwoElectors();
    election.host.simulation[fault]('a');
    await election.advanceTime(20_000);
    t.strictSame(election.termChanges, ['+a 0', expectedChange]);
    t.match(b.steps[0], { text });
  }
});

t.test('a holder restores a deleted Lease, keeps an edited one, and yields to another holder', async (t) => {
  const election = new Election();
  const { requestMethods, steps } = await election.startElector('a');
  const setHolder = (holderIdentity: string) =>
    election.lease && election.storeLease({ ...election.lease, spec: { holderIdentity } });
  election.lease = undefined;
  for (const holder of ['a', 'other']) {
    await election.advanceTime(5_000);
    setHolder(holder);
  }
  await election.advanceTime(5_000);
  t.equal(requestMethods(), 'GET POST PUT GET POST PUT GET PUT PUT GET');
  t.match(steps, [{ kind: 'lease.acquired' }, { text: /another instance holds/, wait: undefined }]);
  await election.advanceTime(16_000);
  t.strictSame(election.termChanges, ['+a 0', '-a 15', '+a 30'], 'a Lease without a duration lasts 15 s');
});

t.test('with isUrgent, the holder takes a short Lease, and is replaced within four seconds', async (t) => {
  let isUrgent = false;
  const { election, a, b } = await startTwoElectors({ isUrgent: () => isUrgent });
  isUrgent = true;
  a.elector.renewNow();
  await election.advanceTime(1);
  t.equal(election.lease?.spec?.leaseDurationSeconds, 3);
  await election.advanceTime(8_000);
  t.notOk(b.elector.isLeader);
  election.disconnectedElectors.add('a');
  await election.advanceTime(4_000);
  t.ok(b.elector.isLeader);
});

t.test('in a new cluster, the first attempts to get the Lease use short retry delays', async (t) => {
  const election = new Election();
  election.disconnectedElectors.add('a');
  const { requestMethods } = await election.startElector('a');
  await election.advanceTime(300);
  t.equal(requestMethods(), 'GET GET GET GET', 'at 0, 50, 150 and 300 ms');
});

t.test("a standby without a process watch waits until a crashed holder's Lease expires", async (t) => {
  const election = new Election();
  await election.startElector('a');
  await election.startElector('b', { watchable: undefined });
  election.host.simulation.crash('a');
  await election.advanceTime(20_000);
  t.strictSame(election.termChanges, ['+a 0', '+b 15']);
});

t.test("a term's client cannot write once the renew deadline has passed", async (t) => {
  const election = new Election();
  let termClient: Client | undefined;
  const a = await election.startElector('a', {
    lead: async (signal, client) => {
      termClient ??= client;
      await waitForAbort(signal);
    },
  });
  const write = () =>
    termClient?.for(configMapKind).delete({ namespace: 'default', name: 'a' }) ?? Promise.resolve();
  const sentWrites = () => a.requests.filter(({ method }) => method === 'DELETE');
  election.disconnectedElectors.add('a');
  election.latenciesMs.push(20_000);
  const pendingWrite = t.rejects(write());
  await election.advanceTime(13_000);
  t.equal(sentWrites()[0]?.signal?.aborted, true, 'a waiting write is canceled');
  election.disconnectedElectors.clear();
  await election.advanceTime(10_000);
  await pendingWrite;
  t.ok(a.elector.isLeader);
  await t.rejects(write(), /has not renewed/, 'also in a later term');
  t.equal(sentWrites().length, 1);
});

t.test("a term's client reports stalled informers to the component's monitor", async (t) => {
  const election = new Election();
  const termClients: Client[] = [];
  const { client } = await election.startElector('a', {
    lead: async (_signal, termClient) => void termClients.push(termClient),
  });
  const monitor = monitorInformers(client, election.host);
  t.strictSame(
    termClients.map((termClient) => monitorOf(termClient) === monitor),
    [true],
  );
});
