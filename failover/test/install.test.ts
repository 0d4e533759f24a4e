// Tests how a failover test installs its application. The tests run in virtual time against a fake API that
// stores objects in a map.

import { type KubeObject, podKind, statusErrors } from '@kubelab/api';
import { Client } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, type WireClient } from '@kubelab/wire';
import { createSimulation } from '@kubelab/world';
import { messageOf, valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import { buildClientPod, createClientPod } from '../src/client/pod.js';
import { readFailoverTest } from '../src/file/read.js';
import { similarImages } from '../src/install/image-names.js';
import { TestImages } from '../src/install/images.js';
import { awaitSetup } from '../src/install/setup-wait.js';
import { Installation } from '../src/run/installation.js';
import { LoadMonitor } from '../src/schedule/load.js';
import { ApplicationSecrets } from '../src/secrets.js';
import type { Session } from '../src/session.js';
import { makeManifest, makeTier } from './applications.js';
import { simulatedHost, unreachableCluster } from './host.js';

type Response = readonly [code: number, body: unknown];

interface Setup {
  readonly manifests: readonly KubeObject[];
  readonly pods?: readonly object[];
  /** Overrides the fake API's response to a request, unless it returns undefined. */
  readonly intercept?: (request: string, body: string) => Response | undefined;
}

interface Fixture {
  readonly session: Session;
  /** The fake API's objects, by RESOURCE/NAME. Jobs complete at once, unless they have pods. */
  readonly storedObjects: Map<string, object>;
  readonly events: string[];
}

async function* podLog() {
  yield { trace: undefined, bytes: Buffer.from('no such table\n') };
}

async function inSession<T>(
  { manifests, pods = [], intercept }: Setup,
  work: (fixture: Fixture) => Promise<T>,
): Promise<T> {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  const storedObjects = new Map<string, object>([
    ['serviceaccounts/default', makeManifest('v1/ServiceAccount/default')],
    ['namespaces/default', makeManifest('v1/Namespace/default')],
  ]);
  const events: string[] = [];
  const respond = (method: string, key: string, body: string): Response => {
    if (method === 'GET' && !key.includes('/')) {
      const items = [...storedObjects].filter(([id]) => id.startsWith(`${key}/`)).map(([, object]) => object);
      return [200, { metadata: {}, items: key === 'pods' ? pods : items }];
    }
    if (method === 'PATCH' || method === 'POST')
      storedObjects.set(key, {
        ...JSON.parse(body),
        status: pods.length === 0 ? { completionTime: 'now' } : {},
      });
    const object = storedObjects.get(key);
    if (object === undefined) return [404, statusErrors.notFound(podKind, key).status];
    if (method === 'DELETE') storedObjects.delete(key);
    if (method !== 'GET' || key.startsWith('jobs')) events.push(`${method} ${key}`);
    return [200, object];
  };
  const api = new Client({
    request: async ({ method, path, body }) => {
      const key = path.replace(/^.*v1\/(namespaces\/\w+\/)?/, '');
      const text = Buffer.from(body ?? []).toString();
      const [code, response] = intercept?.(`${method} ${key}`, text) ?? respond(method, key, text);
      return { code, headers: {}, body: Buffer.from(JSON.stringify(response)) };
    },
    stream: async () => Object.assign(podLog(), { code: 200, headers: {}, cancel: () => {} }),
    close: async () => {},
  });
  const addProbeImage = async (): Promise<void> => {
    await world.disk.makeDirectory('/kubelab/images/kubelab/probe');
    await world.disk.writeFileAtomic('/kubelab/images/kubelab/probe/image.json', '{}');
  };
  const testFields = {
    strict: true,
    skipUnknownKinds: true,
    timeout: '10s',
    client: { http: 'http://web/' },
  };
  const text = JSON.stringify({ ...testFields, manifests, steps: [{ delete: 'pod/web' }] });
  const context = { world, telemetry: silentTelemetry(world, 'test', 'cli'), links: createLinks() };
  const session: Session = {
    host: { ...simulatedHost(context), root: '/kubelab' },
    test: await readFailoverTest(world.disk, { path: 'test.yaml', text }),
    signal: new AbortController().signal,
    access: unreachableCluster,
    probe: {},
    secrets: new ApplicationSecrets(),
    load: new LoadMonitor(world),
    api,
    engine: {} as WireClient,
    progress: () => {},
    warn: (text) => events.push(text),
  };
  const [result] = await Promise.all([
    addProbeImage().then(() => work({ session, storedObjects, events })),
    simulation.run({ untilMs: 120_000 }),
  ]);
  return result;
}

function makeHookJob(name: string, phases: string, weight: string, policy = ''): KubeObject {
  const annotations = {
    'helm.sh/hook': phases,
    'helm.sh/hook-weight': weight,
    'helm.sh/hook-delete-policy': policy,
  };
  return makeManifest(`batch/v1/Job/${name}`, {}, { annotations });
}

function makePod(status: object): object {
  const pod = makeManifest('v1/Pod/web', { containers: [{ name: 'web', image: 'kubelab/app' }] });
  return { ...pod, status: { containerStatuses: [{ name: 'web', restartCount: 0, ...status }] } };
}

t.test('hooks complete in the order of their weights, in every installation', (t) => {
  const manifests = [
    makeManifest('v1/Service/web'),
    makeManifest('v1/Secret/web'),
    makeManifest('cert-manager.io/v1/Certificate/web'),
    makeHookJob('seed', 'post-install', '-9'),
    makeHookJob('a', 'pre-upgrade, pre-install', '10', 'hook-succeeded'),
    makeHookJob('b', 'pre-install', '9'),
  ];
  return inSession({ manifests }, async ({ session, storedObjects, events }) => {
    const installation = new Installation(session);
    for (const round of ['first', 'second']) {
      events.length = 0;
      await installation.install();
      const expectedEvents = [
        ...['PATCH jobs/b', 'GET jobs/b', 'PATCH jobs/a', 'GET jobs/a', 'DELETE jobs/a'],
        ...['PATCH secrets/web', 'PATCH services/web'],
        'These objects were skipped, because the cluster lacks their CRDs: Certificate web.',
        ...['PATCH jobs/seed', 'GET jobs/seed'],
      ];
      t.strictSame(events, expectedEvents, round);
      t.equal(await installation.remove(), undefined);
      t.strictSame([...storedObjects.keys()], ['serviceaccounts/default', 'namespaces/default']);
    }
  });
});

t.test('a hook that keeps failing stops the installation, with its log', (t) => {
  const setup: Setup = {
    manifests: [makeManifest('v1/Service/web'), makeHookJob('migrate', 'pre-install', '0')],
    pods: [makePod({ restartCount: 3, lastState: { terminated: { exitCode: 7 } } })],
  };
  return inSession(setup, async ({ session, storedObjects }) => {
    t.match(
      await new Installation(session).install().catch(messageOf),
      /^Job migrate failed: 3.*code 7\n.*no such table/,
    );
    t.notOk(storedObjects.has('services/web'));
  });
});

t.test('unpacking does not count as setup time, and an invalid image stops the wait', async (t) => {
  const waitOutcome = (reason: string, message: string) =>
    inSession(
      { manifests: makeTier('web'), pods: [makePod({ state: { waiting: { reason, message } } })] },
      ({ session }) => {
        const { clock } = session.host.world;
        const readyAtMs = clock.nowMs() + 45_000;
        const findObstacle = async () => (clock.nowMs() < readyAtMs ? 'pending' : undefined);
        return awaitSetup(session, new TestImages(session), findObstacle).catch(messageOf);
      },
    );
  t.equal(await waitOutcome('ContainerCreating', 'Unpacking image "kubelab/app"'), undefined);
  t.match(await waitOutcome('ContainerCreating', ''), /did not become ready: pending/);
  t.equal(await waitOutcome('InvalidImageName', 'no such format'), 'no such format');
});

t.test('the setup notices within 100 ms that a fast application is ready', (t) =>
  inSession({ manifests: makeTier('web') }, async ({ session }) => {
    const { clock } = session.host.world;
    const readyMs = clock.nowMs() + 550;
    const findObstacle = async () => (clock.nowMs() < readyMs ? 'pending' : undefined);
    await awaitSetup(session, new TestImages(session), findObstacle);
    t.ok(clock.nowMs() - readyMs <= 100);
  }),
);

t.test('the probe pod satisfies LimitRanges and PodSecurity, and the quota is raised by its usage', (t) => {
  const setup: Setup = {
    manifests: [
      makeManifest('v1/ResourceQuota/a', { hard: { pods: 3, 'limits.cpu': 1, memory: '1Gi', services: 2 } }),
      makeManifest('v1/LimitRange/a', { limits: [{ max: { cpu: '300m' }, min: { memory: '100Mi' } }] }),
    ],
    intercept: (request, body) =>
      request === 'POST pods' && !body.includes('runAsNonRoot')
        ? [403, { kind: 'Status', code: 403, message: 'violates PodSecurity' }]
        : undefined,
  };
  return inSession(setup, async ({ session, storedObjects }) => {
    await new Installation(session).install();
    t.strictSame(valueAt(storedObjects.get('resourcequotas/a'), 'spec', 'hard'), {
      pods: '5',
      'limits.cpu': '1600m',
      memory: '1224Mi',
      services: 2,
    });
    const { client } = session.test;
    if (client)
      await createClientPod(session, buildClientPod(client, { namespace: 'default', node: 'a', runId: '1' }));
    t.strictSame(valueAt(storedObjects.get('pods'), 'spec', 'containers', 0, 'resources'), {
      requests: { cpu: '50m', memory: '100Mi' },
      limits: { cpu: '300m', memory: '256Mi' },
    });
  });
});

t.test('images that differ only by a typo, a registry or a tag are suggested as similar', async (t) => {
  const available = ['kubelab/app', 'kubelab/web', 'localhost/shop:dev'];
  t.strictSame(similarImages('kubelab/ap:latest', available), ['kubelab/app']);
  t.strictSame(similarImages('shop:1', available), ['localhost/shop:dev']);
});
