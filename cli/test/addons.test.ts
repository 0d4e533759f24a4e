import { fileURLToPath } from 'node:url';
import { type DaemonSet, type Deployment, type Node, type Pod, statusErrors } from '@kubelab/api';
import type { Http } from '@kubelab/registry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { pollUntil } from '../src/features/addons/api.js';
import { readAddonObjects } from '../src/features/addons/catalogue.js';
import { type AddonName, addonNames } from '../src/features/addons/contract.js';
import { downloadCrd, gatewayCrdNames, selectCrds } from '../src/features/addons/gateway-api.js';
import { describePortForward } from '../src/features/addons/port-forward.js';
import {
  belongsToAddon,
  computeAddonState,
  explainNoImageSupport,
  isWorkload,
} from '../src/features/addons/state.js';

const world = createRealWorld({ host: 'test' });
const root = fileURLToPath(new URL('../../..', import.meta.url));
const readObjects = (name: AddonName) => readAddonObjects(world.disk, root, name);

t.test(
  'add-on objects have the add-on label, exact image tags, and the ConfigMap keys that they mount',
  async (t) => {
    for (const name of addonNames) {
      const addonObjects = await readObjects(name);
      t.ok(addonObjects.every((object) => belongsToAddon(name, object)));
      for (const { spec } of addonObjects.filter(isWorkload)) {
        const { containers = [], volumes = [] } = spec?.template.spec ?? {};
        t.equal(spec?.template.metadata?.labels?.['kubelab.dev/addon'], name);
        for (const { image } of containers) t.match(image, /:v?\d+\.\d+\.\d+$/);
        for (const { name, items = [] } of volumes.flatMap(({ configMap }) => configMap ?? [])) {
          const configMap = addonObjects.find(
            ({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === name,
          );
          t.match(configMap, { data: Object.fromEntries(items.map(({ key }) => [key, String])) });
        }
      }
    }
  },
);

t.test('add-ons with metrics or logs are not published, and are reached with a port-forward', async (t) => {
  for (const name of ['prometheus', 'grafana', 'logs'] as const) {
    const addonObjects = await readObjects(name);
    const services = addonObjects.filter(({ kind }) => kind === 'Service');
    t.match(services, { length: 1, 0: { spec: { type: 'ClusterIP' } } });
    t.match(describePortForward(addonObjects), /:(\d+) while .* -n kube-system service\/[\w-]+ \1$/);
  }
  t.equal(describePortForward(await readObjects('traefik')), undefined);
});

t.test('the state says why an add-on is not ready', async (t) => {
  const addonObjects = (await readObjects('logs')).filter(isWorkload);
  const [logStore, collector] = addonObjects;
  const deploymentStatus = { observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1 };
  const daemonSetStatus = {
    observedGeneration: 1,
    desiredNumberScheduled: 2,
    updatedNumberScheduled: 2,
    numberReady: 2,
  };
  const stateWith = (deployment: object, daemonSet: object = {}, pods: Pod[] = []) => {
    const installedObjects = [
      { ...logStore, status: { ...deploymentStatus, ...deployment } } as Deployment,
      { ...collector, status: { ...daemonSetStatus, ...daemonSet } } as DaemonSet,
    ];
    return computeAddonState({ addonObjects, installedObjects, pods });
  };
  const makePod = (nodeName: string, status: object): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a', labels: { app: 'log-collector' } },
    spec: { nodeName, containers: [] },
    status,
  });
  const crashLoopStatus = { containerStatuses: [{ state: { waiting: { reason: 'CrashLoopBackOff' } } }] };

  t.equal(computeAddonState({ addonObjects, installedObjects: [], pods: [] }).state, 'disabled');
  t.strictSame(stateWith({}), { state: 'ready', reasons: [] });
  t.match(computeAddonState({ addonObjects, installedObjects: addonObjects.slice(1), pods: [] }).reasons, [
    'Deployment kube-system/log-store is missing',
    'DaemonSet kube-system/log-collector is waiting for the controller-manager',
  ]);
  t.match(stateWith({ replicas: 2 }).reasons, ['0 of 1 pods ready'], 'only the old pod is ready');
  t.match(stateWith({}, { numberReady: 1 }, [makePod('node-1', crashLoopStatus)]).reasons, [
    '1 of 2 pods ready: a keeps crashing',
  ]);
  t.match(stateWith({}, { numberReady: 0 }, [makePod('', {})]).reasons, ['a is waiting for a scheduler']);
});

t.test('if a cluster cannot run images, the error says what to do', async (t) => {
  const makeNodes = (...runtimes: readonly string[]) =>
    runtimes.map((name) => ({ status: { nodeInfo: { containerRuntimeVersion: `${name}://1` } } }) as Node);
  t.equal(explainNoImageSupport(makeNodes('hollow', 'namespace'), false), undefined);
  t.match(explainNoImageSupport(makeNodes('process', 'hollow'), false), 'up --runtime namespace');
  t.match(explainNoImageSupport(makeNodes('process'), true), 'KUBELAB_RUNTIME=namespace');
  t.match(explainNoImageSupport(makeNodes('hollow'), false), 'need a node that runs pods');
});

t.test('unreachable, altered or incomplete CRD downloads are rejected with a suggested fix', async (t) => {
  const download = (send: Http['send']) => downloadCrd({ send, close() {} }, gatewayCrdNames[0] ?? '');
  const respond = (status: number, bytes: number) => async () => {
    async function* body() {
      yield new Uint8Array(bytes);
    }
    return { status, headers: {}, body: body(), discard() {} };
  };
  await t.rejects(
    download(() => Promise.reject(new Error('offline'))),
    /offline\. Download .* --definitions FILE/,
  );
  await t.rejects(download(respond(404, 0)), /status 404/);
  await t.rejects(download(respond(200, 10)), /does not have the checksum/);
  await t.rejects(download(respond(200, 2 ** 20 + 1)), /larger than 1 MiB/);
  t.throws(() => selectCrds([], gatewayCrdNames), /does not contain the CRD gatewayclasses/);
});

t.test('waiting retries while the apiserver is down, until the timeout', async (t) => {
  const rejectUnavailable = () => Promise.reject(statusErrors.serviceUnavailable('away'));
  const responses = [() => Promise.resolve(true), rejectUnavailable];
  t.ok(await pollUntil({ world }, 60_000, () => (responses.pop() ?? rejectUnavailable)()));
  await t.rejects(pollUntil({ world }, 0, rejectUnavailable), /away/);
});
