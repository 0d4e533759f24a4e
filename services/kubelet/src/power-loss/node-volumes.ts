import { isLocallyProvisioned, type PersistentVolume, type Pod, powerLossAnnotation } from '@kubelab/api';
import { diskDriver } from '@kubelab/api/machine-disks';
import { keyOf } from '@kubelab/client';
import type { VolumeLoss } from '@kubelab/component';
import type { World } from '@kubelab/world';
import { createSerialQueue } from '@kubelab/world/helpers';
import { RuntimeError } from '../runtime/cri.js';
import { type PowerLossVolumes, serverFiles } from './contract.js';
import {
  type MountedVolume,
  powerLossFolder,
  readMountedVolumes,
  stopVolumeServers,
  writeMountedVolumes,
} from './records.js';
import { dropUnsynced, isServing, startServer, stopServer } from './server-process.adapter.js';

const fuseRemedy =
  'the node needs read and write access to /dev/fuse (in Compose, set KUBELAB_FUSE=/dev/fuse)';
const serverFailure = 'its file server failed or its disk was detached; repeat the fault';

interface NodeVolumesOptions {
  readonly world: World;
  readonly dataDirectory: string;
  readonly hasNamespaceRuntime: boolean;
  readonly hasRunningContainers: () => Promise<boolean>;
}

/** Runs one file server for each tracked volume, for as long as any pod of the node uses the volume. */
export class NodeVolumes implements PowerLossVolumes {
  readonly #options: NodeVolumesOptions;
  readonly #serialize = createSerialQueue();
  #volumes: readonly MountedVolume[];
  #hasPower = true;

  private constructor(options: NodeVolumesOptions, volumes: readonly MountedVolume[]) {
    this.#options = options;
    this.#volumes = volumes;
  }

  /** Adopts the file servers of the previous kubelet. */
  static async open(options: NodeVolumesOptions): Promise<NodeVolumes> {
    const { world, dataDirectory, hasRunningContainers } = options;
    const volumes = await readMountedVolumes(world, dataDirectory);
    if (volumes.length === 0 || (await hasRunningContainers())) return new NodeVolumes(options, volumes);
    // After a reboot, the node may be able to track volumes that it could not track before.
    await stopVolumeServers(world, dataDirectory);
    return new NodeVolumes(options, []);
  }

  setUp(pod: Pod, persistentVolume: PersistentVolume, folder: string): Promise<string> {
    const { world } = this.#options;
    const { name } = persistentVolume.metadata;
    const { uid = '' } = pod.metadata;
    return this.#serialize(async () => {
      if (!this.#hasPower) throw new RuntimeError('the node is powered off');
      const known = this.#volumes.find((volume) => volume.name === name);
      let volume = known;
      if (volume?.server !== undefined && !(await isServing(world, volume.server))) {
        await stopServer(world, volume.server);
        volume = undefined;
      }
      volume ??= { name, pods: known?.pods ?? [], ...(await this.#track(pod, persistentVolume, folder)) };
      const directory = volume.server?.directory;
      if (volume !== known || !volume.pods.some((user) => user.uid === uid && user.directory === directory)) {
        const pods = [...volume.pods.filter((user) => user.uid !== uid), { key: keyOf(pod), uid, directory }];
        await this.#save([...this.#volumes.filter((other) => other !== known), { ...volume, pods }]);
      }
      return directory === undefined ? folder : serverFiles(directory).mount;
    });
  }

  async tearDown(podKey: string, retainedUid?: string): Promise<void> {
    const stays = ({ key, uid }: MountedVolume['pods'][number]): boolean =>
      key !== podKey || uid === retainedUid;
    if (this.#volumes.every(({ pods }) => pods.every(stays))) return;
    await this.#serialize(async () => {
      const volumes = this.#volumes.map((volume) => ({ ...volume, pods: volume.pods.filter(stays) }));
      for (const { pods, server } of volumes) {
        if (pods.length === 0 && server !== undefined) await stopServer(this.#options.world, server);
      }
      await this.#save(volumes.filter(({ pods }) => pods.length > 0));
    });
  }

  podKeys(): string[] {
    return this.#volumes.flatMap(({ pods }) => pods.map(({ key }) => key));
  }

  isMounted(name: string): boolean {
    return this.#volumes.some((volume) => volume.name === name);
  }

  async areIntact(podUid: string): Promise<boolean> {
    for (const { pods, server } of this.#volumes) {
      const directory = pods.find(({ uid }) => uid === podUid)?.directory;
      if (directory === undefined) continue;
      if (server?.directory !== directory || !(await isServing(this.#options.world, server))) return false;
    }
    return true;
  }

  cutPower(): Promise<readonly VolumeLoss[]> {
    const lossOf = async ({ name, server, reason = serverFailure }: MountedVolume): Promise<VolumeLoss> => {
      const loss = server && (await dropUnsynced(this.#options.world, server));
      return { name, ...(loss ?? { droppedBytes: null, reason }) };
    };
    this.#hasPower = false;
    return this.#serialize(() => Promise.all(this.#volumes.map(lossOf)));
  }

  restorePower(): readonly string[] {
    this.#hasPower = true;
    return this.#volumes.flatMap(({ server, pods }) => (server ? pods.map(({ uid }) => uid) : []));
  }

  async #track(
    pod: Pod,
    volume: PersistentVolume,
    folder: string,
  ): Promise<Pick<MountedVolume, 'server' | 'reason'>> {
    const { world, dataDirectory, hasNamespaceRuntime } = this.#options;
    const reason = hasNamespaceRuntime ? explainUntracked(pod, volume) : "this needs '--runtime namespace'";
    if (reason !== undefined) return { reason };
    // Each server has a new folder, so that the keeper of a killed server cannot unmount its successor.
    const directory = `${powerLossFolder(dataDirectory)}/${world.random.id(8)}`;
    await world.disk.makeDirectory(powerLossFolder(dataDirectory), { private: true });
    try {
      return {
        server: await startServer(world, { folder, directory, isDisk: volume.spec?.csi !== undefined }),
      };
    } catch (error) {
      if (!(error instanceof RuntimeError)) throw error;
      return { reason: `${error.message}; ${fuseRemedy}` };
    }
  }

  async #save(volumes: readonly MountedVolume[]): Promise<void> {
    this.#volumes = volumes;
    await writeMountedVolumes(this.#options.world, this.#options.dataDirectory, volumes);
  }
}

function explainUntracked(pod: Pod, volume: PersistentVolume): string | undefined {
  const { csi, nodeAffinity } = volume.spec ?? {};
  if (csi === undefined ? !isLocallyProvisioned(volume) : csi.driver !== diskDriver) {
    return 'kubelab did not provision it; use a StorageClass with the parameter powerLoss: "true"';
  }
  if (csi === undefined && nodeAffinity === undefined) {
    return 'several nodes share it; use a ReadWriteOnce volume of a class that is not shared';
  }
  if ((csi?.volumeAttributes?.powerLoss ?? volume.metadata.annotations?.[powerLossAnnotation]) !== 'true') {
    return 'its StorageClass needs the parameter powerLoss: "true"';
  }
  return pod.spec?.hostUsers === false ? 'its pod must run without hostUsers: false' : undefined;
}
