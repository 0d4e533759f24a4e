import { createServer } from 'node:net';
import { PassThrough } from 'node:stream';
import { propertiesOf } from '@kubelab/world/helpers';
import {
  ApiException,
  AppsV1Api,
  Attach,
  CoordinationV1Api,
  CoreV1Api,
  Exec,
  KubeConfig,
  KubernetesObjectApi,
  Log,
  makeInformer,
  PatchStrategy,
  PortForward,
  setHeaderOptions,
  type V1ConfigMap,
  type V1Deployment,
  type V1Lease,
  V1MicroTime,
  type V1Status,
  Watch,
} from '@kubernetes/client-node';
import t from 'tap';
import { testCluster, unreplicatedConfig } from '../src/cluster.js';
import { curl } from '../src/http.js';
import { sleep, until } from '../src/run.js';

/**
 * Tests the API with Kubernetes' official JavaScript client, which shares no code with kubectl or kubelab.
 */
const cluster = testCluster({
  port: 19_243,
  nodes: 1,
  config: { ...unreplicatedConfig, apiservers: 2, without: ['cloud-controller-manager', 'dashboard'] },
});
const config = new KubeConfig();
const namespace = 'default';
const waitTimeoutMs = 60_000;
const configMapsPath = `/api/v1/namespaces/${namespace}/configmaps`;

t.teardown(() => cluster.remove());

t.test('the cluster starts', async () => {
  await cluster.up();
  await cluster.untilReady();
  config.loadFromFile(cluster.kubeconfig);
});

const coreApi = () => config.makeApiClient(CoreV1Api);
const appsApi = () => config.makeApiClient(AppsV1Api);

/** Returns the error response to a request that must fail. */
async function errorResponseOf(request: Promise<unknown>): Promise<{ code: number; status: V1Status }> {
  try {
    await request;
  } catch (error) {
    if (error instanceof ApiException) return { code: error.code, status: JSON.parse(String(error.body)) };
    throw error;
  }
  throw new Error('the request succeeded, but was expected to fail');
}

const deployment: V1Deployment = {
  metadata: { name: 'web' },
  spec: {
    replicas: 0,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        containers: [
          { name: 'a', image: 'busybox' },
          { name: 'b', image: 'busybox' },
        ],
      },
    },
  },
};

t.test('the client creates, lists, replaces and deletes a ConfigMap', async (t) => {
  const createdConfigMap = await coreApi().createNamespacedConfigMap({
    namespace,
    body: { metadata: { name: 'cm', labels: { set: 'one' } }, data: { a: '1' } },
  });
  t.match(createdConfigMap, {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name: 'cm', namespace },
    data: { a: '1' },
  });
  t.ok(createdConfigMap.metadata?.creationTimestamp instanceof Date);
  const { items, metadata } = await coreApi().listNamespacedConfigMap({
    namespace,
    labelSelector: 'set=one',
  });
  t.strictSame(
    items.map((item) => item.metadata?.name),
    ['cm'],
  );
  t.match(metadata?.resourceVersion, /^\d+$/);
  const replacedConfigMap = await coreApi().replaceNamespacedConfigMap({
    namespace,
    name: 'cm',
    body: { ...createdConfigMap, data: { a: '2' } },
  });
  t.strictSame(replacedConfigMap.data, { a: '2' });
  const firstPage = await coreApi().listNamespacedConfigMap({ namespace, limit: 1 });
  const secondPage = await coreApi().listNamespacedConfigMap({
    namespace,
    _continue: firstPage.metadata?._continue,
  });
  t.equal(firstPage.items.length, 1);
  t.equal(firstPage.metadata?.remainingItemCount, secondPage.items.length);
  const deleteStatus = await coreApi().deleteNamespacedConfigMap({ namespace, name: 'cm' });
  t.match(deleteStatus, { status: 'Success', details: { name: 'cm', kind: 'configmaps' } });
});

t.test('JSON, strategic merge, merge and apply patches work', async (t) => {
  await appsApi().createNamespacedDeployment({ namespace, body: deployment });
  const patch = (strategy: string, body: unknown) =>
    appsApi().patchNamespacedDeployment(
      { namespace, name: 'web', body, ...(strategy === PatchStrategy.ServerSideApply ? applyOptions : {}) },
      setHeaderOptions('Content-Type', strategy),
    );
  const applyOptions = { fieldManager: 'me', force: true };
  const imagesOf = (object: V1Deployment) =>
    object.spec?.template.spec?.containers.map(({ name, image }) => `${name} ${image}`);
  const afterJsonPatch = await patch(PatchStrategy.JsonPatch, [
    { op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'x' },
  ]);
  t.strictSame(imagesOf(afterJsonPatch), ['a x', 'b busybox']);
  const containers = [{ name: 'b', image: 'y' }];
  const afterStrategicPatch = await patch(PatchStrategy.StrategicMergePatch, {
    spec: { template: { spec: { containers } } },
  });
  t.strictSame(imagesOf(afterStrategicPatch)?.sort(), ['a x', 'b y'], 'containers merge by name');
  const afterMergePatch = await patch(PatchStrategy.MergePatch, {
    spec: { template: { spec: { containers } } },
  });
  t.strictSame(imagesOf(afterMergePatch), ['b y'], 'a list is replaced');
  const afterApply = await patch(PatchStrategy.ServerSideApply, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', labels: { by: 'me' } },
  });
  t.match(afterApply.metadata?.managedFields?.[0], {
    manager: 'me',
    operation: 'Apply',
    fieldsType: 'FieldsV1',
  });
  await appsApi().deleteNamespacedDeployment({ namespace, name: 'web', propagationPolicy: 'Foreground' });
});

t.test('the generic object client finds a resource through discovery', async (t) => {
  const objectApi = KubernetesObjectApi.makeApiClient(config);
  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'any', namespace } };
  await objectApi.create(lease);
  const leaseList = await objectApi.list<V1Lease>('coordination.k8s.io/v1', 'Lease', namespace);
  t.ok(leaseList.items.some(({ metadata }) => metadata?.name === 'any'));
  t.match(await objectApi.patch({ ...lease, metadata: { ...lease.metadata, labels: { a: 'b' } } }), {
    metadata: { labels: { a: 'b' } },
  });
  await objectApi.delete(lease);
});

t.test('errors are Status objects with reason, code and causes', async (t) => {
  const body: V1ConfigMap = { metadata: { name: 'twice' } };
  const createdConfigMap = await coreApi().createNamespacedConfigMap({ namespace, body });
  const existsError = await errorResponseOf(coreApi().createNamespacedConfigMap({ namespace, body }));
  t.match(existsError, {
    code: 409,
    status: { reason: 'AlreadyExists', details: { name: 'twice', kind: 'configmaps' } },
  });
  await coreApi().replaceNamespacedConfigMap({
    namespace,
    name: 'twice',
    body: { ...createdConfigMap, data: { a: '1' } },
  });
  const conflictError = await errorResponseOf(
    coreApi().replaceNamespacedConfigMap({
      namespace,
      name: 'twice',
      body: { ...createdConfigMap, data: { a: '2' } },
    }),
  );
  t.match(conflictError, {
    code: 409,
    status: { reason: 'Conflict', message: /the object has been modified/ },
  });
  const notFoundError = await errorResponseOf(
    coreApi().readNamespacedConfigMap({ namespace, name: 'nothing' }),
  );
  t.match(notFoundError, {
    code: 404,
    status: { reason: 'NotFound', message: 'configmaps "nothing" not found', details: { name: 'nothing' } },
  });
  const validationError = await errorResponseOf(
    coreApi().createNamespacedPod({
      namespace,
      body: {
        metadata: { name: 'Bad' },
        spec: { containers: [{ name: 'c', image: 'i', ports: [{ containerPort: 0 }] }] },
      },
    }),
  );
  t.equal(validationError.code, 422);
  t.equal(validationError.status.reason, 'Invalid');
  const causes = validationError.status.details?.causes ?? [];
  t.strictSame(causes.map(({ field }) => field).sort(), [
    'metadata.name',
    'spec.containers[0].ports[0].containerPort',
  ]);
  const badOptionError = await errorResponseOf(
    coreApi().createNamespacedConfigMap({
      namespace,
      fieldValidation: 'Often',
      body: { metadata: { name: 'x' } },
    }),
  );
  t.match(badOptionError, { status: { status: 'Failure' } });
});

/**
 * Creates ConfigMaps `PREFIX-0`, `PREFIX-1` and so on while `killInRound` kills components, and repeats each
 * write until it succeeds.
 */
async function writeDuringKills(
  prefix: string,
  count: number,
  killInRound: (round: number) => Promise<void>,
) {
  for (let round = 0; round < count; round += 1) {
    await killInRound(round);
    const name = `${prefix}-${round}`;
    await until(
      `${name} is written`,
      async () => {
        try {
          await coreApi().createNamespacedConfigMap({
            namespace,
            body: { metadata: { name, labels: { set: prefix } } },
          });
        } catch (error) {
          // 409 means that an earlier attempt succeeded, but its response was lost with the apiserver.
          if (!(error instanceof ApiException) || error.code !== 409) throw error;
        }
        return true;
      },
      { timeoutMs: waitTimeoutMs },
    );
  }
}

/** Kills apiserver-0 in round 10. Kills apiserver-1 in round 20, after apiserver-0 has restarted. */
const killApiserverInRound = async (round: number) => {
  if (round === 10) await cluster.kubelab('kill', 'apiserver-0');
  if (round !== 20) return;
  await cluster.untilReady();
  await cluster.kubelab('kill', 'apiserver-1');
};

t.test('an informer continues when its apiserver exits: no event is missing or repeated', async (t) => {
  const listConfigMaps = () => coreApi().listNamespacedConfigMap({ namespace, labelSelector: 'set=seen' });
  const informer = makeInformer<V1ConfigMap>(config, configMapsPath, listConfigMaps, 'set=seen');
  const addedNames: string[] = [];
  const removedNames: string[] = [];
  let disconnects = 0;
  let isStopped = false;
  informer.on('add', ({ metadata }) => void addedNames.push(metadata?.name ?? ''));
  informer.on('delete', ({ metadata }) => void removedNames.push(metadata?.name ?? ''));
  const startInformer = (): Promise<unknown> => informer.start().catch(reconnect);
  const reconnect = async () => {
    disconnects += 1;
    await sleep(50);
    return isStopped ? undefined : startInformer();
  };
  informer.on('error', () => void reconnect());
  await startInformer();
  await writeDuringKills('seen', 30, killApiserverInRound);
  const expectedNames = Array.from({ length: 30 }, (_, index) => `seen-${index}`);
  const { items } = await listConfigMaps();
  t.strictSame(items.map(({ metadata }) => metadata?.name).sort(), [...expectedNames].sort());
  await until('all 30 are cached', async () => informer.list().length === 30, { timeoutMs: waitTimeoutMs });
  t.strictSame([...addedNames].sort(), [...expectedNames].sort(), 'each ConfigMap is added once');
  t.strictSame(removedNames, []);
  await coreApi().deleteCollectionNamespacedConfigMap({ namespace, labelSelector: 'set=seen' });
  await until('the informer is empty', async () => informer.list().length === 0, {
    timeoutMs: waitTimeoutMs,
  });
  t.strictSame([...removedNames].sort(), [...expectedNames].sort());
  isStopped = true;
  await informer.stop();
  t.comment(`the watch broke ${disconnects} times`);
});

interface WatchEnd {
  /** The watch got 410, as a status or as an event. A restarted apiserver may lack old revisions. */
  readonly expired: boolean;
}

/** Runs one watch until it ends. */
function watchOnce(
  query: Record<string, string | boolean>,
  onObject: (eventType: string, object: V1ConfigMap) => void,
  onController: (controller: AbortController) => void,
): Promise<WatchEnd> {
  return new Promise((resolve) => {
    let expired = false;
    const onEvent = (eventType: string, object: V1ConfigMap & { code?: number }) => {
      if (eventType === 'ERROR') expired = object.code === 410;
      else onObject(eventType, object);
    };
    const onEnd = (error: unknown) =>
      resolve({ expired: expired || (error instanceof Error && propertiesOf(error).statusCode === 410) });
    new Watch(config).watch(configMapsPath, query, onEvent, onEnd).then(onController, onEnd);
  });
}

t.test('a watch resumes from the last seen resourceVersion, or from a new list', async (t) => {
  await cluster.untilReady();
  const labelSelector = 'set=resumed';
  const listConfigMaps = () => coreApi().listNamespacedConfigMap({ namespace, labelSelector });
  let lastVersion = (await listConfigMaps()).metadata?.resourceVersion ?? '';
  const seenNames: string[] = [];
  let isStopped = false;
  let watchController: AbortController | undefined;
  let disconnects = 0;
  const relist = async () => {
    const { items, metadata } = await listConfigMaps();
    const versionOf = (item: V1ConfigMap) => Number(item.metadata?.resourceVersion);
    const missedItems = items.filter((item) => versionOf(item) > Number(lastVersion));
    for (const item of missedItems.sort((a, b) => versionOf(a) - versionOf(b)))
      seenNames.push(item.metadata?.name ?? '');
    lastVersion = metadata?.resourceVersion ?? '';
  };
  const watchLoop = async () => {
    while (!isStopped) {
      const { expired } = await watchOnce(
        { resourceVersion: lastVersion, allowWatchBookmarks: true, labelSelector },
        (eventType, { metadata }) => {
          lastVersion = metadata?.resourceVersion ?? '';
          if (eventType !== 'BOOKMARK') seenNames.push(metadata?.name ?? '');
        },
        (controller) => {
          watchController = controller;
          if (isStopped) controller.abort();
        },
      );
      disconnects += 1;
      // The list fails if an apiserver is killed at this moment. The next round tries again.
      if (expired) await relist().catch(() => undefined);
      await sleep(20);
    }
  };
  const watchLoopDone = watchLoop();
  await writeDuringKills('resumed', 30, killApiserverInRound);
  await until('all events are seen', async () => seenNames.length >= 30, {
    timeoutMs: waitTimeoutMs,
  }).finally(() => {
    isStopped = true;
    watchController?.abort();
  });
  await watchLoopDone;
  const expectedNames = Array.from({ length: 30 }, (_, index) => `resumed-${index}`);
  t.strictSame(seenNames, expectedNames, 'in order, without gap and without repetition');
  t.ok(disconnects >= 2, 'the watch broke at least twice');
});

t.test('a Lease elects one leader, and a new leader when the first stops renewing', async (t) => {
  await cluster.untilReady();
  const leaseApi = config.makeApiClient(CoordinationV1Api);
  const name = 'elected';
  const buildLease = (holderIdentity: string) => ({
    metadata: { name },
    spec: { holderIdentity, leaseDurationSeconds: 1, renewTime: new V1MicroTime(Date.now()) },
  });
  const createResults = await Promise.allSettled(
    ['a', 'b', 'c'].map((candidate) =>
      leaseApi.createNamespacedLease({ namespace, body: buildLease(candidate) }),
    ),
  );
  t.equal(
    createResults.filter(({ status }) => status === 'fulfilled').length,
    1,
    'one of three candidates wins',
  );
  const initialLease = await leaseApi.readNamespacedLease({ namespace, name });
  const leader = initialLease.spec?.holderIdentity;
  await sleep(1_100);
  t.ok(
    new Date(String(initialLease.spec?.renewTime)).getTime() + 1_000 < Date.now(),
    'the Lease has expired',
  );
  const takeOver = (candidate: string) =>
    leaseApi.replaceNamespacedLease({
      namespace,
      name,
      body: { ...initialLease, spec: { ...buildLease(candidate).spec, leaseTransitions: 1 } },
    });
  const otherCandidates = ['a', 'b', 'c'].filter((candidate) => candidate !== leader);
  const takeovers = await Promise.allSettled(otherCandidates.map(takeOver));
  t.equal(
    takeovers.filter(({ status }) => status === 'fulfilled').length,
    1,
    'only one candidate takes over',
  );
  const renewalError = await errorResponseOf(
    leaseApi.replaceNamespacedLease({
      namespace,
      name,
      body: { ...initialLease, spec: buildLease(String(leader)).spec },
    }),
  );
  t.equal(renewalError.code, 409, 'the former leader cannot renew the Lease');
  const finalLease = await leaseApi.readNamespacedLease({ namespace, name });
  t.ok(otherCandidates.includes(finalLease.spec?.holderIdentity ?? ''));
  t.equal(finalLease.spec?.leaseTransitions, 1);
});

/** Returns a function that gives the text received so far. */
function collectText(stream: PassThrough): () => string {
  const chunks: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => chunks.push(chunk));
  return () => Buffer.concat(chunks).toString();
}

t.test('exec, attach, logs and port forwarding work', async (t) => {
  const script = 'while read line; do echo "got $line"; done';
  await coreApi().createNamespacedPod({
    namespace,
    body: {
      metadata: { name: 'box' },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [
          { name: 'web', image: 'kubelab/echo', ports: [{ containerPort: 8080 }] },
          { name: 'side', image: 'busybox', stdin: true, args: ['-c', `echo begin; ${script}`] },
        ],
      },
    },
  });
  await until(
    'the pod runs',
    async () => (await coreApi().readNamespacedPod({ namespace, name: 'box' })).status?.phase === 'Running',
    { timeoutMs: waitTimeoutMs },
  );
  const [stdout, stderr, stdin] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const [stdoutText, stderrText] = [collectText(stdout), collectText(stderr)];
  const status = await new Promise<V1Status>((resolve, reject) => {
    const command = ['sh', '-c', 'read line; echo "out $line"; echo err >&2; exit 7'];
    new Exec(config)
      .exec(namespace, 'box', 'web', command, stdout, stderr, stdin, false, resolve)
      .catch(reject);
    stdin.write('in\n');
  });
  t.match(status, { status: 'Failure', reason: 'NonZeroExitCode', details: { causes: [{ message: '7' }] } });
  t.equal(stdoutText(), 'out in\n');
  t.equal(stderrText(), 'err\n');

  const logs = new PassThrough();
  const logText = collectText(logs);
  const logController = await new Log(config).log(namespace, 'box', 'side', logs, { follow: true });
  await until('the log begins', async () => logText().includes('begin'), { timeoutMs: waitTimeoutMs });
  const [attachOutput, attachInput] = [new PassThrough(), new PassThrough()];
  const attachText = collectText(attachOutput);
  const attachSocket = await new Attach(config).attach(
    namespace,
    'box',
    'side',
    attachOutput,
    null,
    attachInput,
    false,
  );
  attachInput.write('hello\n');
  await until('the container responds', async () => attachText().includes('got hello'), {
    timeoutMs: waitTimeoutMs,
  });
  await until('the line is logged', async () => logText().includes('got hello'), {
    timeoutMs: waitTimeoutMs,
  });
  attachSocket.close();
  logController.abort();

  const portForwarder = new PortForward(config);
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    portForwarder.portForward(namespace, 'box', [8080], socket, null, socket).catch(() => socket.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  const response = await curl(`http://127.0.0.1:${port}/path`, waitTimeoutMs);
  t.equal(response.code, 200);
  t.equal(JSON.parse(response.body).pod, 'box');
  server.close();
  await coreApi().deleteNamespacedPod({ namespace, name: 'box', gracePeriodSeconds: 0 });
});
