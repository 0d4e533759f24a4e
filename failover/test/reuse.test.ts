// The application is web -> api -> db. A fault begins at 1,000 ms.
import type { Pod, Service } from '@kubelab/api';
import t from 'tap';
import type { RecordedPod } from '../src/evidence/recorder.js';
import { rowTypeOf } from '../src/row-table.js';
import { createBackOffSkipper } from '../src/run/back-offs.js';
import { awaitLivenessProbes } from '../src/run/hold.js';
import { findSpreadChange, planReuse, type ReuseFacts } from '../src/run/reuse.js';
import { expectedDurationMs } from '../src/schedule/durations.js';
import { waitLimitMs } from '../src/session.js';
import { makeObject, makeShopObjects, readyStatus, withFakeSession } from './session.js';

const callees: Record<string, string[]> = { web: ['default/api'], api: ['default/db'], db: [] };
const tierOf = (name: string) => name.split('-')[0] ?? '';

function makePod(name: string, { node = name.at(-1), restartCount = 0, hasClaim = true } = {}): Pod {
  const tier = tierOf(name);
  const owner = { apiVersion: 'apps/v1', kind: tier === 'db' ? 'StatefulSet' : 'Deployment', name: tier };
  const volumes =
    tier === 'db' && hasClaim ? [{ name: 'data', persistentVolumeClaim: { claimName: 'a' } }] : [];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace: 'default',
      name,
      uid: name,
      labels: { tier },
      ownerReferences: [{ ...owner, uid: tier, controller: true }],
    },
    spec: { nodeName: `node-${node}`, containers: [{ name: tier, image: tier }], volumes },
    status: { containerStatuses: [{ name: tier, image: tier, imageID: '', ready: true, restartCount }] },
  } as Pod;
}

interface Case {
  readonly row: string;
  readonly next?: string;
  readonly hit?: string[];
  readonly restarted?: string[];
  readonly names?: string[];
  readonly errorRate?: number;
  readonly verdict?: string;
  readonly headless?: string;
  readonly emptyService?: string;
  /** The connections at the end, if they differ from those at the start. */
  readonly finalPeers?: Record<string, string[]>;
  readonly peers?: Record<string, string[]>;
  readonly test?: object;
  readonly hasClaim?: boolean;
  readonly hasSockets?: boolean;
}

const probe = (settings: object = {}, method = 'GET') => ({
  entries: [{ method }],
  template: { spec: { containers: [{ args: [JSON.stringify(settings)] }] } },
});

function factsOf(item: Case): ReuseFacts {
  const { hit = [], restarted = [], names = ['web-1', 'web-2', 'api-1', 'api-2', 'db-1'], hasClaim } = item;
  const pods = names.map((name) =>
    makePod(name, { restartCount: Number(restarted.includes(name)), hasClaim }),
  );
  const records = pods.map((pod): [string, RecordedPod] => {
    const { name } = pod.metadata;
    const connected = item.peers?.[name] ?? callees[tierOf(name)] ?? [];
    const sockets = [
      { timeMs: 0, listening: [], stalled: [], connected },
      { timeMs: 2_000, listening: [], stalled: [], connected: item.finalPeers?.[name] ?? connected },
    ];
    return [name, { pod, changes: [], sockets: item.hasSockets === false ? [] : sockets }];
  });
  const services = Object.keys(callees).map((tier) =>
    makeObject(`Service/${tier}`, {
      spec: { selector: { tier }, clusterIP: item.headless === tier && 'None' },
    }),
  );
  const [nextName, target = 'web'] = (item.next ?? 'pod-deletion').split('.');
  const kind = { kind: target === 'db' ? 'StatefulSet' : 'Deployment' };
  // Each fact has only the fields that the decision reads.
  const facts: Record<keyof ReuseFacts, object> = {
    test: { namespace: 'default', objects: [], client: probe(), ...item.test },
    reach: { tiers: [], calls: [], suggestions: [] },
    installedPods: names.map((name) => makePod(name)),
    pods,
    services: services as Service[],
    row: {
      name: item.row,
      verdict: item.verdict ?? 'passed',
      faults: [
        { kind: rowTypeOf(item.row)?.kind, fromMs: 1_000, pods: hit.map((name) => `default/${name}`) },
      ],
      figures: { errorRate: item.errorRate ?? 0 },
    },
    changes: {
      pods: new Map(records),
      endpoints: item.emptyService
        ? [{ timeMs: 1_500, service: `default/${item.emptyService}`, ready: [] }]
        : [],
    },
    next: { name: nextName, workloads: [{ kind, namespace: 'default', name: target }] },
  };
  return facts as ReuseFacts;
}

/** The groups of stale pods, or the reason for a new installation. */
function decide(item: Case): string {
  const plan = planReuse(factsOf(item));
  if (!plan.reuses) return plan.reason;
  return plan.stalePods.map((group) => group.map(({ metadata }) => metadata.name).join(' ')).join(', then ');
}

const callersOfDb = 'api-1 api-2, then web-1 web-2';

t.test('pods stay if the row disturbed neither them nor what they call', async (t) => {
  t.equal(decide({ row: 'api-outage' }), '');
  t.equal(decide({ row: 'pod-deletion', hit: ['web-1'], verdict: 'failed', errorRate: 0.1 }), '');
  t.equal(decide({ row: 'crash', hit: ['web-1'], restarted: ['web-1'] }), 'web-1');
  t.equal(decide({ row: 'freeze', hit: ['web-1'] }), 'web-1');
});

t.test('a pod outside the workloads rules out the reuse', async (t) => {
  const facts = factsOf({ row: 'api-outage' });
  const pod = { ...makePod('cache-1'), metadata: { namespace: 'default', name: 'cache', uid: 'cache' } };
  const pods = new Map([...facts.changes.pods, ['cache', { pod, changes: [], sockets: [] }]]);
  t.match(planReuse({ ...facts, changes: { ...facts.changes, pods } }), {
    reason: /^pod cache belongs to no/,
  });
});

t.test('the callers of a tier that failed are replaced, dependencies first', async (t) => {
  t.equal(decide({ row: 'freeze', hit: ['db-1'] }), callersOfDb);
  t.equal(decide({ row: 'api-outage', peers: { 'api-1': ['default/kubernetes'] } }), callersOfDb);
});

t.test('callers stay after a planned operation only if it was seamless', async (t) => {
  const rollout = { row: 'rolling-restart', hit: ['api-1', 'api-2'] };
  t.equal(decide(rollout), '');
  for (const flaw of [
    { errorRate: 0.01 },
    { verdict: 'failed' },
    { headless: 'api' },
    { emptyService: 'api' },
    { finalPeers: { 'web-2': [] } },
  ])
    t.equal(decide({ ...rollout, ...flaw }), 'web-1 web-2', JSON.stringify(flaw));
});

t.test("a pod's restart back-off counts only if the next row can restart it", async (t) => {
  const crash = { row: 'crash', hit: ['db-1'], restarted: ['db-1'] };
  for (const next of ['crash.web', 'pod-deletion.db', 'drain'])
    t.equal(decide({ ...crash, next }), callersOfDb);
  for (const next of ['crash.db', 'freeze.db', 'power-off'])
    t.equal(decide({ ...crash, next }), 'all pods were affected');
});

t.test('anything that cannot be verified needs a new installation', async (t) => {
  const outage = { row: 'api-outage' };
  t.match(decide({ ...outage, verdict: 'undecided' }), /undecided/);
  t.match(decide({ row: 'blackout' }), /standard rows/);
  t.match(decide({ ...outage, next: 'dns-outage' }), /standard rows/);
  for (const client of [{ template: {} }, probe({}, 'POST'), probe({ also: [{ send: 'INCR a' }] })])
    t.match(decide({ ...outage, test: { client } }), /left data/);
  t.match(decide({ row: 'freeze', hit: ['web-1'], hasSockets: false }), /all pods/);
  const deletion = { row: 'pod-deletion', hit: ['db-1'] };
  t.match(decide({ ...deletion, names: ['web-1', 'db-1', 'db-2'] }), /may lead now/);
  const test = { objects: [makeObject('Job/migrate')] };
  t.match(decide({ ...deletion, test, hasClaim: false }), /lost the data of a Job/);
  t.equal(decide({ ...deletion, test }), '');
});

t.test('the pods must be spread as they were, on whichever nodes', async (t) => {
  const change = (next: string, nodes: string) => {
    const facts = factsOf({ row: 'drain', next });
    const pods = facts.pods.map(({ metadata }, index) => makePod(metadata.name, { node: nodes[index] }));
    return findSpreadChange({ ...facts, pods });
  };
  t.equal(change('power-off', '32233'), undefined);
  t.match(change('crash', '11121'), /deployment\/web are spread differently/);
  t.equal(change('crash', '12123'), undefined);
  t.match(change('power-off', '12123'), /share a node/);
});

t.test('an installation replaces a pod in its back-off once for each tier that becomes ready', async (t) => {
  const containerStatuses = [{ restartCount: 2, state: { waiting: { reason: 'CrashLoopBackOff' } } }];
  const objectsAt = (tick: number) =>
    makeShopObjects().map((object) => {
      const { name } = object.metadata;
      const labels = { ...object.metadata.labels, 'pod-template-hash': 'abc' };
      if (name === 'web-0')
        return { ...object, metadata: { ...object.metadata, labels }, status: { containerStatuses } };
      return name === 'mailer-0' ? { ...object, status: tick < 20 ? {} : readyStatus } : object;
    });
  const mailer = makeObject('Deployment/mailer', { spec: { selector: {} } });
  const testYaml = 'workload: [deployment/web, deployment/mailer]\nclient: { image: app }';
  const setup = { objects: [], testYaml, objectsAt: (tick: number) => [mailer, ...objectsAt(tick)] };
  await withFakeSession(setup, async (session, writes) => {
    const skip = createBackOffSkipper(session);
    const counts = [];
    for (let second = 0; second < 5; second += 1) {
      await skip();
      counts.push(writes.length);
      await session.host.world.timers.sleep(1_100);
    }
    t.strictSame(counts, [0, 0, 1, 1, 1]);
    t.match(writes[0], 'pods/web-0');
  });
});

t.test('a lasting fault waits for the initial delay of a liveness probe that could notice it', async (t) => {
  const waitedSeconds = (fault: string, action: object) => {
    let startedAt = '';
    const objectsAt = () =>
      makeShopObjects().map((object) =>
        object.metadata.name === 'web-0'
          ? {
              ...object,
              spec: { containers: [{ name: 'web', livenessProbe: { ...action, initialDelaySeconds: 63 } }] },
              status: { containerStatuses: [{ name: 'web', state: { running: { startedAt } } }] },
            }
          : object,
      );
    const testYaml = `strict: true\nclient: { image: app }\nsuite: { faults: [${fault}] }`;
    return withFakeSession({ objects: [], objectsAt, testYaml }, async (session) => {
      const { clock } = session.host.world;
      startedAt = new Date(clock.nowMs()).toISOString();
      for (const row of session.test.cases) await awaitLivenessProbes(session, row);
      return Math.round((clock.nowMs() - Date.parse(startedAt)) / 10_000) * 10;
    });
  };
  t.equal(await waitedSeconds('freeze', { httpGet: {} }), 60);
  t.equal(await waitedSeconds('freeze', { tcpSocket: {} }), 0);
  t.equal(await waitedSeconds('pod-deletion', { httpGet: {} }), 0);
});

t.test('waits and estimates grow with the startup time, unless the scenario has a timeout', async (t) => {
  const startup = { durationMs: 150_000 };
  for (const [testYaml, expectedMs] of [
    ['workload: deployment/web\nclient: { image: app }', 450_000],
    ['client: { image: app }', 10_000],
  ] as const)
    await withFakeSession({ objects: [], testYaml }, async (session) => {
      t.equal(waitLimitMs({ ...session, startup }), expectedMs);
      for (const row of session.test.cases)
        t.ok(
          expectedDurationMs(session.test, row, 150_000) >= expectedDurationMs(session.test, row) + 140_000,
        );
    });
});
