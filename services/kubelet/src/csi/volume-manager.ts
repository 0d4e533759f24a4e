import {
  type CSIDriver,
  type CSIDriverSpec,
  deepEqual,
  type Node,
  nodeKind,
  type VolumeAttachment,
} from '@kubelab/api';
import {
  attachmentName,
  csiDriverKind,
  uniqueVolumeName,
  volumeAttachmentKind,
} from '@kubelab/api/csi-volumes';
import { type Client, type EventRecorder, Informer, keyOf, runWorkers, WorkQueue } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import { nodeCapability } from '@kubelab/wire/csi';
import { GrpcError, grpcErrorText } from '@kubelab/wire/grpc';
import type { World } from '@kubelab/world';
import { ConfigError } from '../pod/sources/env.js';
import { type CsiRequest, type CsiVolumes, VolumePending } from '../pod/volumes/csi-contract.js';
import { applyFsGroup, effectiveOwner, volumeOwnerOf } from '../pod/volumes/volume-owner.adapter.js';
import { type Driver, Drivers, type PluginSockets } from './drivers.js';
import { expandIfNeeded } from './expand.js';
import { KeyedMutex } from './keyed-mutex.js';
import { type MountRecord, MountRecords, removeUnmounted } from './mount-records.js';
import { publishDrivers, reportVolumesInUse } from './node-report.js';
import { csiPaths } from './paths.js';
import {
  buildPublishParameters,
  type CsiSource,
  capabilityOf,
  fetchSecretData,
  needsFsGroup,
  sourceOf,
} from './requests.js';

/** The initial back-off after a plugin fails to register. It doubles up to `scanRetryMaxMs`. */
const scanRetryMinMs = 100;
const scanRetryMaxMs = 30_000;

export interface VolumeManagerOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly nodeName: string;
  readonly dataDirectory: string;
  readonly sockets: PluginSockets;
  /** Starts the driver if it is built in. Returns false for other drivers. */
  readonly startDriver: (name: string) => Promise<boolean>;
  /** Queues the pod with this key for reconciliation. */
  readonly enqueuePod: (podKey: string) => void;
}

/** A volume of a pod that is being mounted. */
interface MountOperation {
  readonly request: CsiRequest;
  readonly source: CsiSource;
  readonly driverSpec: CSIDriverSpec | undefined;
  readonly driver: Driver;
  readonly record: MountRecord;
}

/**
 * Stages and publishes volumes with the node's drivers, and reports them as in use. A volume is first added
 * to the Node's `volumesInUse`, and is mounted only if the updated Node still lists it in `volumesAttached`.
 * So the attach/detach controller cannot detach a volume that is being mounted.
 */
export class VolumeManager implements CsiVolumes {
  readonly #options: VolumeManagerOptions;
  readonly #records: MountRecords;
  readonly #drivers: Drivers;
  readonly #nodeInformer: Informer<Node>;
  readonly #csiDriverInformer: Informer<CSIDriver>;
  /** Has two keys: `use` updates the Node's `volumesInUse`, and `drivers` scans for plugins. */
  readonly #queue: WorkQueue;
  readonly #mutex = new KeyedMutex();
  /** The publish contexts of the target paths that this process has published. */
  readonly #publishContexts = new Map<string, Readonly<Record<string, string>>>();
  /** The keys of pods that wait for an attachment. */
  readonly #waitingPods = new Set<string>();
  #scanRetryMs = scanRetryMinMs;

  constructor(options: VolumeManagerOptions) {
    this.#options = options;
    const { world, log, client, nodeName, dataDirectory, sockets } = options;
    this.#records = new MountRecords(world, csiPaths(dataDirectory).pods);
    this.#drivers = new Drivers({
      log,
      sockets,
      publish: (drivers) => publishDrivers(client, nodeName, drivers),
    });
    this.#nodeInformer = new Informer(client, nodeKind, {
      world,
      log,
      fieldSelector: `metadata.name=${nodeName}`,
    });
    this.#csiDriverInformer = new Informer(client, csiDriverKind, { world, log });
    this.#queue = new WorkQueue(world);
  }

  async start(): Promise<void> {
    const { log, enqueuePod } = this.#options;
    await this.#records.load();
    this.#nodeInformer.addHandlers({
      changed: (node, oldNode) => {
        // A recreated Node has no drivers and volumes, so report them again.
        if (oldNode === undefined) this.rescan();
        if (!deepEqual(node.status?.volumesInUse ?? [], this.#volumesInUse())) this.#queue.add('use');
        if (deepEqual(node.status?.volumesAttached, oldNode?.status?.volumesAttached)) return;
        for (const key of this.#waitingPods) enqueuePod(key);
        this.#waitingPods.clear();
      },
    });
    this.#nodeInformer.start();
    this.#csiDriverInformer.start();
    const reconcile = async (key: string) =>
      key === 'use' ? void (await this.#reportVolumesInUse()) : this.#syncDrivers();
    void runWorkers(this.#queue, reconcile, { workers: 2, log, name: 'volume-manager' });
    // Reconcile the pods of all recorded mounts. They may have been deleted while the kubelet was down.
    for (const { podKey } of this.#records.list()) enqueuePod(podKey);
  }

  stop(): void {
    this.#queue.stop();
    this.#nodeInformer.stop();
    this.#csiDriverInformer.stop();
    this.#drivers.close();
  }

  rescan(): void {
    this.#scanRetryMs = scanRetryMinMs;
    this.#queue.add('drivers');
  }

  async setUp(request: CsiRequest): Promise<string> {
    if (!this.#csiDriverInformer.synced || !this.#nodeInformer.synced) throw this.#markPending(request);
    const source = sourceOf(request);
    const driverSpec = this.#csiDriverInformer.get(source.driver)?.spec;
    const isPersistent = source.mode === 'Persistent';
    const driver = await withEventText(
      isPersistent ? 'MountVolume.MountDevice' : 'MountVolume.SetUp',
      source.displayName,
      () => {
        assertLifecycleModeSupported(source, driverSpec);
        return this.#requireDriver(source.driver);
      },
    );
    const record = {
      podKey: keyOf(request.pod),
      podUid: request.pod.metadata.uid ?? '',
      name: request.volume.name,
      driver: source.driver,
      volumeHandle: source.volumeHandle,
      isStaged: isPersistent && driver.capabilities.includes(nodeCapability.stageUnstageVolume),
      isAttached: isPersistent && driverSpec?.attachRequired !== false,
    };
    const volumePath = this.#records.targetPathOf(record);
    await this.#mutex.runExclusive(uniqueVolumeName(source), async () => {
      const operation = { request, source, driverSpec, driver, record };
      const publishContext = this.#publishContexts.get(volumePath);
      if (publishContext === undefined || !(await this.#options.world.disk.exists(volumePath)))
        await this.#mount(operation);
      else if (driverSpec?.requiresRepublish === true) await this.#publish(operation, publishContext);
      await expandIfNeeded(this.#options, request, driver, {
        volumePath,
        stagingTargetPath: this.#stagingPathOf(record),
      });
    });
    return volumePath;
  }

  /** Unmounts the volumes of all pods with this NAMESPACE/NAME key, except the pod with `retainedUid`. */
  async tearDown(key: string, retainedUid?: string): Promise<void> {
    for (const record of this.#records.list())
      if (record.podKey === key && record.podUid !== retainedUid)
        await this.#mutex.runExclusive(uniqueVolumeName(record), () => this.#unmount(record));
  }

  /**
   * Whether all target paths of the pod with this UID still exist. Undefined if the pod has no CSI volumes.
   */
  async areIntact(uid: string): Promise<boolean | undefined> {
    const records = this.#records.list().filter(({ podUid }) => podUid === uid);
    for (const record of records)
      if (!(await this.#options.world.disk.exists(this.#records.targetPathOf(record)))) return false;
    return records.length > 0 ? true : undefined;
  }

  async #mount(operation: MountOperation): Promise<void> {
    const { request, source, driverSpec, driver, record } = operation;
    const { world, client } = this.#options;
    const targetPath = this.#records.targetPathOf(record);
    this.#publishContexts.delete(targetPath);
    if (record.isAttached) this.#assertAttached(request, this.#nodeInformer.get(this.#options.nodeName));
    await this.#records.add(record);
    const publishContext = record.isAttached ? await this.#claimAttachment(operation) : {};
    const stagingTargetPath = this.#stagingPathOf(record);
    if (stagingTargetPath !== undefined)
      await withEventText('MountVolume.MountDevice', source.displayName, async () => {
        await world.disk.makeDirectory(stagingTargetPath);
        await driver.client.nodeStageVolume({
          volumeId: source.volumeHandle,
          publishContext,
          stagingTargetPath,
          volumeCapability: capabilityOf(request, driver),
          secrets: await fetchSecretData(client, request.binding?.volume.spec?.csi?.nodeStageSecretRef),
          volumeContext: source.attributes,
        });
      });
    await this.#publish(operation, publishContext);
    const { gid } = effectiveOwner(volumeOwnerOf(request.pod));
    // Apply fsGroup only before the first use: programs such as postgres tighten their files' permissions
    // afterwards.
    if (
      gid !== undefined &&
      needsFsGroup(request, driver, driverSpec) &&
      !(await request.isInUse?.(targetPath))
    )
      await applyFsGroup(targetPath, gid, request.pod.spec?.securityContext?.fsGroupChangePolicy ?? 'Always');
    this.#publishContexts.set(targetPath, publishContext);
  }

  /** Reports the volume as in use, and returns the publish context of its attachment. */
  async #claimAttachment({ request, source }: MountOperation): Promise<Readonly<Record<string, string>>> {
    const { client, nodeName } = this.#options;
    this.#assertAttached(request, await this.#reportVolumesInUse());
    const { metadata, status } = await client
      .for<VolumeAttachment>(volumeAttachmentKind)
      .get(undefined, attachmentName(source, nodeName));
    if (metadata.deletionTimestamp !== undefined || status?.attached !== true)
      throw this.#markPending(request);
    return status.attachmentMetadata ?? {};
  }

  #assertAttached(request: CsiRequest, node: Node | undefined): void {
    const volumeName = uniqueVolumeName(sourceOf(request));
    if (!node?.status?.volumesAttached?.some(({ name }) => name === volumeName))
      throw this.#markPending(request);
  }

  #markPending({ pod, volume }: CsiRequest): VolumePending {
    this.#waitingPods.add(keyOf(pod));
    return new VolumePending(`volume "${volume.name}" is not attached yet`);
  }

  #publish(operation: MountOperation, publishContext: Readonly<Record<string, string>>): Promise<unknown> {
    const { request, source, driverSpec, driver, record } = operation;
    return withEventText('MountVolume.SetUp', source.displayName, async () =>
      driver.client.nodePublishVolume({
        volumeId: source.volumeHandle,
        publishContext,
        stagingTargetPath: this.#stagingPathOf(record),
        targetPath: this.#records.targetPathOf(record),
        volumeCapability: capabilityOf(request, driver),
        readonly: source.isReadOnly,
        ...(await buildPublishParameters(this.#options.client, request, driverSpec)),
      }),
    );
  }

  async #unmount(record: MountRecord): Promise<void> {
    const { volumeHandle: volumeId, name } = record;
    const targetPath = this.#records.targetPathOf(record);
    this.#publishContexts.delete(targetPath);
    const { client } = await withEventText('UnmountVolume.TearDown', name, () =>
      this.#requireDriver(record.driver),
    );
    await withEventText('UnmountVolume.TearDown', name, () =>
      client.nodeUnpublishVolume({ volumeId, targetPath }),
    );
    const stagingTargetPath = this.#stagingPathOf(record);
    const sharingMounts = this.#records
      .list()
      .filter((other) => this.#stagingPathOf(other) === stagingTargetPath);
    if (stagingTargetPath !== undefined && sharingMounts.length === 1) {
      await withEventText('UnmountDevice', name, () =>
        client.nodeUnstageVolume({ volumeId, stagingTargetPath }),
      );
      await removeUnmounted(this.#options.world, stagingTargetPath);
    }
    await this.#records.remove(record);
    if (record.isAttached) this.#queue.add('use');
  }

  #stagingPathOf(record: MountRecord): string | undefined {
    return record.isStaged ? csiPaths(this.#options.dataDirectory).staging(record) : undefined;
  }

  #volumesInUse(): string[] {
    const attachedMounts = this.#records.list().filter(({ isAttached }) => isAttached);
    return [...new Set(attachedMounts.map(uniqueVolumeName))].sort();
  }

  #reportVolumesInUse(): Promise<Node> {
    const { client, nodeName } = this.#options;
    return this.#mutex.runExclusive('use', () => reportVolumesInUse(client, nodeName, this.#volumesInUse()));
  }

  /** Rejects with ConfigError if the driver is not registered. */
  async #requireDriver(name: string): Promise<Driver> {
    if (this.#drivers.find(name) === undefined) {
      const isBuiltIn = await this.#options.startDriver(name);
      // For an external driver, this only waits for a running scan, such as the first one after a restart.
      await this.#mutex.runExclusive('drivers', async () => isBuiltIn && this.#drivers.scan());
    }
    const driver = this.#drivers.find(name);
    if (driver !== undefined) return driver;
    throw new ConfigError(
      `kubernetes.io/csi: driver name ${name} not found in the list of registered CSI drivers`,
    );
  }

  #syncDrivers(): Promise<{ requeueAfterMs: number } | undefined> {
    const { client, nodeName } = this.#options;
    return this.#mutex.runExclusive('drivers', async () => {
      const isComplete = await this.#drivers.scan();
      await publishDrivers(client, nodeName, this.#drivers.list());
      const requeueAfterMs = this.#scanRetryMs;
      this.#scanRetryMs = Math.min(scanRetryMaxMs, requeueAfterMs * 2);
      return isComplete ? undefined : { requeueAfterMs };
    });
  }
}

function assertLifecycleModeSupported(
  { driver, mode }: CsiSource,
  driverSpec: CSIDriverSpec | undefined,
): void {
  const modes = driverSpec?.volumeLifecycleModes ?? ['Persistent'];
  if (modes.includes(mode)) return;
  const cause =
    driverSpec === undefined
      ? 'no CSIDriver object'
      : `only supports [${modes.map((name) => `"${name}"`).join(' ')}]`;
  throw new ConfigError(
    `kubernetes.io/csi: volume mode "${mode}" not supported by driver ${driver} (${cause})`,
  );
}

/** Turns the failure of a step into a ConfigError with the text of Kubernetes' Event. */
async function withEventText<T>(step: string, volume: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof GrpcError || error instanceof ConfigError)) throw error;
    const cause = error instanceof GrpcError ? grpcErrorText(error) : error.message;
    throw new ConfigError(`${step} failed for volume "${volume}" : ${cause}`);
  }
}
