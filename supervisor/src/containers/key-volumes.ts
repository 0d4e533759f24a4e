/**
 * Manages the volumes that hold each component's certificates and keys in Docker Compose. The `set-up`
 * container and the supervisor mount all of them in the directory `identities`, with one folder per
 * component, and each component sees its own as /pki. Besides keys, such a volume has the files that
 * deploy/compose/admit.sh reads:
 * - `NAME.peers.json`: the instance belongs to the cluster. It is written last and removed first.
 * - `held`: the instance must not start.
 * - `erase`: its data is deleted before its next start, once per request. The file contains the time of the
 *   request.
 */
import { instancesOf, parseInstanceName, peersFileOf, type Topology } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import { composeLayoutOf } from '../cluster/container-layout.js';
import { writePeerFiles } from '../cluster/peer-files.js';
import { copyKeys, identityFiles } from './identities.js';
import { ensureMonitoringPassword } from './monitoring-password.js';
import { writePrometheusTargets } from './prometheus-targets.js';

export const holdMarkerPath = (folder: string): string => `${folder}/held`;
const eraseMarkerPath = (folder: string) => `${folder}/erase`;

export async function requestErasure({ disk, clock }: World, folder: string): Promise<void> {
  await disk.writeFileAtomic(eraseMarkerPath(folder), String(clock.nowMs()));
}

/** Returns the time of the request, or undefined if there is none. */
export async function erasureRequestedAtMs({ disk }: World, folder: string): Promise<number | undefined> {
  if (!(await disk.exists(eraseMarkerPath(folder)))) return undefined;
  return Number(new TextDecoder().decode(await disk.readFile(eraseMarkerPath(folder))));
}

/**
 * Gives each volume the files that its container needs, and empties the volumes of removed instances.
 * Instances whose volume is not mounted are left out: Compose does not know them yet.
 */
export async function distributeKeys(
  world: World,
  { pki, identities }: { readonly pki: string; readonly identities: string },
  topology: Topology,
): Promise<void> {
  const { disk } = world;
  const mountedVolumes = await disk.list(identities);
  const filesByIdentity = identityFiles(topology);
  const volumePathOf = (name: string) => `${identities}/${name}`;
  const syncVolume = async (name: string) => {
    const folder = volumePathOf(name);
    const requiredFiles = filesByIdentity.get(name);
    if (requiredFiles === undefined) return parseInstanceName(name) && clearVolume(world, folder, name);
    // `own` has the per-instance settings. `phase` is set while the instance is being added, removed or
    // replaced.
    const phase = topology.own?.[name]?.phase;
    if (phase === undefined)
      await Promise.all([disk.remove(eraseMarkerPath(folder)), disk.remove(holdMarkerPath(folder))]);
    if (phase === 'joining' && !(await disk.exists(`${folder}/${name}.crt`)))
      await prepareNewInstance(world, folder, name);
    await copyKeys(world, requiredFiles, { from: pki, to: folder });
  };
  await Promise.all(mountedVolumes.map(syncVolume));
  const mountedInstances = instancesOf(topology).filter(({ name }) => mountedVolumes.includes(name));
  await writePeerFiles(world, composeLayoutOf(topology), volumePathOf, mountedInstances);
  if (mountedVolumes.includes('prometheus'))
    await writePrometheusTargets(world, volumePathOf('prometheus'), topology);
  if (mountedVolumes.includes('monitoring'))
    await ensureMonitoringPassword(world, volumePathOf('monitoring'));
}

async function prepareNewInstance(world: World, folder: string, name: string): Promise<void> {
  // An earlier instance with this name may have left its data.
  await requestErasure(world, folder);
  // A new member must not start until it has been added to the etcd membership.
  if (parseInstanceName(name)?.description.kind === 'etcd-raft')
    await world.disk.writeFileAtomic(holdMarkerPath(folder), '');
}

async function clearVolume({ disk }: World, folder: string, name: string): Promise<void> {
  await disk.remove(`${folder}/${peersFileOf(name)}`);
  for (const file of await disk.list(folder)) await disk.remove(`${folder}/${file}`);
}
