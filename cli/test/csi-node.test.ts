import {
  type CSINode,
  knownKind,
  type Node,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  secretKind,
} from '@kubelab/api';
import {
  attachmentName,
  csiDriverKind,
  csiNodeKind,
  uniqueVolumeName,
  volumeAttachmentKind,
} from '@kubelab/api/csi-volumes';
import { SimulatedCluster, simulateApiserver } from '@kubelab/apiserver/testing';
import { Client, EventRecorder } from '@kubelab/client';
import { VolumeManager } from '@kubelab/kubelet/volume-manager';
import { type NodePlugin, nodeCalls, nodeCapability } from '@kubelab/wire/csi';
import { createDispatcher, createGrpcClient, GrpcError } from '@kubelab/wire/grpc';
import t from 'tap';

/*
 * Tests the kubelet's volume manager, with a node's real API permissions, against an in-memory third-party
 * CSI driver.
 */

const claimKind = knownKind('', 'v1', 'PersistentVolumeClaim');
const volumeKind = knownKind('', 'v1', 'PersistentVolume');
const volumeId = { driver: 'disk.example', volumeHandle: 'x' };
const storageApiVersion = 'storage.k8s.io/v1';

class TestNode extends SimulatedCluster {
  readonly calls: { readonly name: string; readonly request: unknown }[] = [];
  /**
   * Maps each plugin registration socket to an identity. A new identity means that the socket was recreated.
   */
  readonly sockets = new Map([['/reg.sock', 'first']]);
  /** The keys of the pods for which the volume manager requested a sync. */
  readonly syncRequests: string[] = [];
  readonly plugin: { -readonly [Name in keyof NodePlugin]: NodePlugin[Name] } = {
    getInfo: () => ({
      type: 'CSIPlugin',
      name: volumeId.driver,
      endpoint: '/csi.sock',
      supportedVersions: ['1.0.0'],
    }),
    notifyRegistrationStatus: this.#recordCall('notify'),
    nodeGetInfo: () => ({
      nodeId: 'n1',
      maxVolumesPerNode: 3,
      accessibleTopology: { segments: { 'disk.example/rack': 'a' } },
    }),
    nodeGetCapabilities: () => ({
      capabilities: [nodeCapability.stageUnstageVolume, nodeCapability.expandVolume, 99].map((type) => ({
        rpc: { type },
      })),
    }),
    nodeStageVolume: this.#recordCall('stage'),
    nodeUnstageVolume: this.#recordCall('unstage'),
    nodeUnpublishVolume: this.#recordCall('unpublish'),
    nodeExpandVolume: this.#recordCall('expand'),
    nodePublishVolume: async (request) => {
      await this.world.disk.makeDirectory(request.targetPath);
      return this.#recordCall('publish')(request);
    },
  };
  #manager: VolumeManager | undefined;

  static async start(
    t: { teardown(end: () => Promise<void>): unknown },
    spec: object = {},
  ): Promise<TestNode> {
    const node = new TestNode(await simulateApiserver());
    await node.waitUntil('the apiserver is ready', () => node.apiserver.ready());
    await node.addNode('node-1');
    await node.create(csiDriverKind, {
      apiVersion: storageApiVersion,
      kind: 'CSIDriver',
      metadata: { name: volumeId.driver },
      spec,
    });
    await node.create(secretKind, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 's', namespace: 'default' },
      stringData: { key: 'word' },
    });
    await node.restartKubelet();
    t.teardown(async () => {
      node.#manager?.stop();
      await node.runUntilDone(() => node.apiserver.stop());
    });
    return node;
  }

  get manager(): VolumeManager {
    if (this.#manager === undefined) throw new Error('no kubelet runs');
    return this.#manager;
  }

  async restartKubelet(): Promise<void> {
    this.#manager?.stop();
    const { world } = this;
    const log = this.errorRecordingLogger('kubelet');
    const client = new Client(
      this.transportOf({ name: 'system:node:node-1', groups: ['system:nodes', 'system:authenticated'] }),
    );
    this.#manager = new VolumeManager({
      world,
      log,
      client,
      events: new EventRecorder({ world, log, client, component: 'kubelet' }),
      nodeName: 'node-1',
      dataDirectory: '/node',
      sockets: {
        list: async () => this.sockets,
        connect: () => ({
          client: createGrpcClient(nodeCalls, createDispatcher(nodeCalls, this.plugin)),
          close: () => undefined,
        }),
      },
      startDriver: async () => false,
      enqueuePod: (key) => this.syncRequests.push(key),
    });
    await this.runUntilDone(() => this.manager.start());
    await this.advance(1_000);
  }

  createPod(name: string, volumeSource: object): Promise<Pod> {
    const spec = {
      nodeName: 'node-1',
      volumes: [{ name: 'data', ...volumeSource }],
      containers: [{ name: 'main', image: 'i' }],
    };
    return this.create<Pod>(podKind, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default' },
      spec,
    });
  }

  async setUpVolume(pod: Pod): Promise<string> {
    const volume = pod.spec?.volumes?.[0] ?? { name: '' };
    const readBoundVolume = async () => ({
      claim: await this.get<PersistentVolumeClaim>(claimKind, 'c'),
      volume: await this.get<PersistentVolume>(volumeKind, 'v'),
    });
    const requestToken = async () => `head.${Buffer.from('{"exp":60}').toString('base64url')}.signature`;
    const request = {
      pod,
      volume,
      requestToken,
      ...(volume.csi === undefined ? { binding: await readBoundVolume() } : {}),
    };
    return this.runUntilDone(() => this.manager.setUp(request));
  }

  async volumesInUse(): Promise<string[] | undefined> {
    await this.advance(1_000);
    return (await this.get<Node>(nodeKind, 'node-1')).status?.volumesInUse;
  }

  /** Returns the names of the calls since this method last ran. */
  takeCallNames(): string[] {
    return this.calls.splice(0).map(({ name }) => name);
  }

  #recordCall(name: string) {
    return (request: unknown) => {
      this.calls.push({ name, request });
      return {};
    };
  }
}

async function createBoundPvc(node: TestNode): Promise<void> {
  const [capacity, accessModes] = [{ storage: '1Gi' }, ['ReadWriteOnce']];
  const csi = {
    ...volumeId,
    volumeAttributes: { tier: 'fast' },
    nodeStageSecretRef: { name: 's', namespace: 'default' },
  };
  const claimRef = { namespace: 'default', name: 'c' };
  await node.create(volumeKind, {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'v' },
    spec: { capacity, accessModes, csi, claimRef, mountOptions: ['sync'] },
  });
  await node.create(claimKind, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: claimRef,
    spec: { accessModes, volumeName: 'v', resources: { requests: capacity } },
  });
  await node.patch(claimKind, 'c', { status: { phase: 'Bound', capacity } }, 'status');
}

async function attachVolume(node: TestNode): Promise<void> {
  const name = attachmentName(volumeId, 'node-1');
  const spec = { attacher: volumeId.driver, nodeName: 'node-1', source: { persistentVolumeName: 'v' } };
  await node.create(volumeAttachmentKind, {
    apiVersion: storageApiVersion,
    kind: 'VolumeAttachment',
    metadata: { name },
    spec,
  });
  await node.patch(
    volumeAttachmentKind,
    name,
    { status: { attached: true, attachmentMetadata: { lun: '7' } } },
    'status',
  );
  await node.patch(
    nodeKind,
    'node-1',
    { status: { volumesAttached: [{ name: uniqueVolumeName(volumeId), devicePath: '' }] } },
    'status',
  );
  await node.advance(1_000);
}

t.test('a plugin is registered while its socket exists, and is notified if that fails', async (t) => {
  const node = await TestNode.start(t);
  const rescanDrivers = async () => {
    node.manager.rescan();
    await node.advance(50);
    return (await node.get<CSINode>(csiNodeKind, 'node-1')).spec.drivers ?? [];
  };
  t.strictSame(await rescanDrivers(), [
    { name: volumeId.driver, nodeID: 'n1', topologyKeys: ['disk.example/rack'], allocatable: { count: 3 } },
  ]);
  t.match(await node.get(nodeKind, 'node-1'), { metadata: { labels: { 'disk.example/rack': 'a' } } });
  t.match(node.calls.splice(0), [{ request: { pluginRegistered: true } }]);
  node.sockets.set('/reg.sock', 'second');
  node.plugin.nodeGetInfo = () => ({
    nodeId: 'n1',
    accessibleTopology: { segments: { 'disk.example/rack': 'b' } },
  });
  t.strictSame(await rescanDrivers(), []);
  t.match(node.calls[0], { request: { pluginRegistered: false, error: /topology value collision/ } });
  t.strictSame(node.errors, []);
});

t.test(
  'a volume is staged once attached, and unstaged after its last pod, even across a kubelet restart',
  async (t) => {
    const node = await TestNode.start(t, { podInfoOnMount: true });
    await createBoundPvc(node);
    const podA = await node.createPod('a', { persistentVolumeClaim: { claimName: 'c' } });
    const podB = await node.createPod('b', { persistentVolumeClaim: { claimName: 'c', readOnly: true } });
    await t.rejects(node.setUpVolume(podA), /not attached yet/);
    await attachVolume(node);
    t.strictSame([node.syncRequests.splice(0), node.takeCallNames()], [['default/a'], ['notify']]);
    await node.setUpVolume(podA);
    const commonRequest = {
      volumeId: 'x',
      publishContext: { lun: '7' },
      volumeCapability: { mount: { mountFlags: ['sync'] } },
    };
    t.match(node.calls.splice(0), [
      {
        name: 'stage',
        request: { ...commonRequest, secrets: { key: 'word' }, stagingTargetPath: /globalmount$/ },
      },
      {
        name: 'publish',
        request: {
          ...commonRequest,
          readonly: false,
          volumeContext: { tier: 'fast', 'csi.storage.k8s.io/pod.name': 'a' },
        },
      },
    ]);
    t.strictSame(await node.volumesInUse(), [uniqueVolumeName(volumeId)]);
    await node.setUpVolume(podB);
    t.match(node.calls.splice(0).at(-1), { request: { readonly: true } });

    await node.patch(volumeKind, 'v', { spec: { capacity: { storage: '2Gi' } } });
    for (const pod of [podA, podA, podB]) await node.setUpVolume(pod);
    t.strictSame(node.takeCallNames(), ['expand']);
    t.match(await node.get(claimKind, 'c'), { status: { capacity: { storage: '2Gi' } } });

    await node.restartKubelet();
    t.strictSame(node.syncRequests.sort(), ['default/a', 'default/b']);
    await node.runUntilDone(() => node.manager.tearDown('default/a'));
    await node.runUntilDone(() => node.manager.tearDown('default/b', podB.metadata.uid));
    t.strictSame(node.takeCallNames(), ['notify', 'unpublish']);
    const { nodeUnstageVolume } = node.plugin;
    node.plugin.nodeUnstageVolume = () => Promise.reject(new GrpcError(13, 'busy'));
    await node.restartKubelet();
    await t.rejects(
      node.runUntilDone(() => node.manager.tearDown('default/b')),
      /UnmountDevice failed .* code = Internal desc = busy/,
    );
    t.strictSame(await node.volumesInUse(), [uniqueVolumeName(volumeId)]);
    Object.assign(node.plugin, { nodeUnstageVolume });
    await node.restartKubelet();
    node.takeCallNames();
    await node.runUntilDone(() => node.manager.tearDown('default/b'));
    t.strictSame(
      [node.takeCallNames(), await node.volumesInUse(), node.errors],
      [['unpublish', 'unstage'], undefined, []],
    );
  },
);

t.test('an inline volume needs a driver that supports ephemeral volumes, but no attachment', async (t) => {
  const node = await TestNode.start(t, {
    volumeLifecycleModes: ['Ephemeral'],
    tokenRequests: [{ audience: 'vault' }],
    requiresRepublish: true,
  });
  const pod = await node.createPod('a', {
    csi: { driver: volumeId.driver, nodePublishSecretRef: { name: 's' } },
  });
  node.takeCallNames();
  const path = await node.setUpVolume(pod);
  const volumeContext = {
    'csi.storage.k8s.io/serviceAccount.tokens': /^{"vault":{"token":"head.*1970-01-01T00:01:00Z/,
  };
  t.match(node.calls, [
    { name: 'publish', request: { targetPath: path, secrets: { key: 'word' }, volumeContext } },
  ]);
  await node.setUpVolume(pod);
  t.strictSame([node.takeCallNames(), await node.volumesInUse()], [['publish', 'publish'], undefined]);
  await node.runUntilDone(() => node.world.disk.writeFileAtomic(`${path}/file`, ''));
  await t.rejects(
    node.runUntilDone(() => node.manager.tearDown('default/a')),
    /may still be mounted/,
  );
  await t.rejects(
    node.setUpVolume(await node.createPod('b', { csi: { driver: 'other.example' } })),
    /MountVolume.SetUp failed for volume "data" : .*"Ephemeral" not supported by driver other.example/,
  );
});
