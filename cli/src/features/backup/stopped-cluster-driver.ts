import { MemberFolder, type RestorableMember } from '@kubelab/etcd-raft/backup';
import { stopAllPods } from '@kubelab/kubelet';
import { type ClusterOptions, placementOf, writeCluster } from '@kubelab/supervisor/cluster';
import { instanceNames } from '@kubelab/supervisor/reconfigure';
import { withoutPendingJoins } from '@kubelab/supervisor/service';
import { findRunningOriginal } from '../../cluster/identity.js';
import type { CommandHost } from '../../host/command-host.js';
import type { RestoreDriver } from './run-restore.js';
import { folderVolumes } from './user-namespace-volumes.adapter.js';

/**
 * How long to wait for the lock on an etcd member's directory. After its supervisor is killed, a member takes
 * a moment to exit.
 */
const memberExitTimeoutMs = 10_000;

/**
 * Returns the restore operations for an etcd member that runs as a local process. They modify its data
 * directory directly: `stage` copies the snapshot there, `fence` keeps the member from serving its old data,
 * and `install` replaces that data.
 */
export function createLocalMember(
  host: CommandHost,
  { dataDirectory }: ClusterOptions,
  name: string,
): RestorableMember {
  const { world } = host;
  const directory = `${dataDirectory}/${name}`;
  const folder = new MemberFolder(world, {
    name,
    directory,
    log: host.createWireContext('kubelab').telemetry.log,
  });
  return {
    stage: (id, snapshot) => folder.stage(id, snapshot),
    unstage: (id) => folder.unstage(id),
    fence: (id) => folder.fence(id),
    install: async (id, store) => {
      const lock = await world.disk.lock(directory, {
        holder: "'kubelab restore'",
        waitMs: memberExitTimeoutMs,
      });
      await folder.install(id, store).finally(() => lock.release());
    },
  };
}

/**
 * Returns the driver that `kubelab restore` uses for a stopped local cluster. The caller must hold the lock
 * on the data directory.
 */
export function createStoppedDriver(host: CommandHost, cluster: ClusterOptions): RestoreDriver {
  const { world } = host;
  const { dataDirectory } = cluster;
  // The placement says whether the cluster runs directly on the machine or in separate Linux namespaces.
  const placement = placementOf(host, cluster);
  const volumes = folderVolumes(host, cluster);
  return {
    prepare: async () => instanceNames(cluster, 'etcd-raft'),
    getMember: (name) => createLocalMember(host, cluster, name),
    getVolumes: () => volumes,
    fetchRevision: async () => 0,
    halt: async ({ killsPods }) => {
      await writeCluster(world, withoutPendingJoins(cluster));
      // If the supervisor was killed, pods may still be running, unless they ran in the cluster's private
      // Linux namespaces.
      if (!killsPods || placement !== 'machine') return;
      // A copy has no pods, and its pods' UIDs also name the original's memory volumes.
      if ((await findRunningOriginal(world, dataDirectory)) !== undefined) return;
      for (const name of instanceNames(cluster, 'kubelet'))
        await stopAllPods(world, { dataDirectory: `${dataDirectory}/${name}` });
    },
    resume: async () => undefined,
    close: async () => undefined,
  };
}
