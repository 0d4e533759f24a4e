import { MemberFolder, type RestorableMember } from '@kubelab/etcd-raft/backup';
import { stopAllPods } from '@kubelab/kubelet';
import { type ClusterOptions, placementOf, writeCluster } from '@kubelab/supervisor/cluster';
import { namesIn } from '@kubelab/supervisor/reconfigure';
import { withSettledMembers } from '@kubelab/supervisor/service';
import type { CommandHost } from '../../host/command-host.js';
import type { RestoreDriver } from './steps.js';
import { localVolumes, volumesInUserNamespace } from './volumes-inside.adapter.js';

/** A member whose supervisor was killed exits within this time. */
const memberExitMs = 10_000;

/** Returns a member of a cluster of processes, whose folder this process can change itself. */
export function localMember(
  host: CommandHost,
  { dataDirectory }: ClusterOptions,
  name: string,
): RestorableMember {
  const { world } = host;
  const directory = `${dataDirectory}/${name}`;
  const folder = new MemberFolder(world, { name, directory, log: host.wireContext('kubelab').telemetry.log });
  return {
    stage: (id, snapshot) => folder.stage(id, snapshot),
    unstage: (id) => folder.unstage(id),
    fence: (id) => folder.fence(id),
    install: async (id, store) => {
      const lock = await world.disk.lock(directory, { holder: "'kubelab restore'", waitMs: memberExitMs });
      await folder.install(id, store).finally(() => lock.release());
    },
  };
}

/** Restores into a stopped cluster of processes. The caller holds the lock of its folder. */
export function stoppedClusterDriver(host: CommandHost, cluster: ClusterOptions): RestoreDriver {
  const { world } = host;
  const { dataDirectory } = cluster;
  const placement = placementOf(host, cluster);
  const volumes =
    placement === 'user-namespace'
      ? volumesInUserNamespace(host, dataDirectory)
      : localVolumes(dataDirectory);
  return {
    prepare: async () => namesIn(cluster, 'etcd-raft'),
    member: (name) => localMember(host, cluster, name),
    volumes: () => volumes,
    revision: async () => 0,
    halt: async ({ endsPods }) => {
      await writeCluster(world, withSettledMembers(cluster));
      // Pods outlive a supervisor that was killed, unless they were in its namespaces.
      if (!endsPods || placement !== 'machine') return;
      for (const name of namesIn(cluster, 'kubelet'))
        await stopAllPods(world, { dataDirectory: `${dataDirectory}/${name}` });
    },
    resume: async () => undefined,
    close: async () => undefined,
  };
}
