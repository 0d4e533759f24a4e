import type { Pod, Volume } from '@kubelab/api';
import { ConfigError, type EnvSources } from '../../pod/sources/env.js';
import { buildVolumeFiles } from '../../pod/volumes/volume-files.js';
import { requireBoundClaim } from '../../pod/volumes/volumes.js';
import type { SimulatedMachine } from './contract.js';

const decoder = new TextDecoder();

/** Returns the folder for a pod's non-persistent volumes. The runtime removes the folder with the sandbox. */
export const podFolder = (uid: string): string => `/var/lib/kubelet/pods/${uid}`;

/**
 * Sets up a pod's volumes on a simulated machine, and returns their paths by volume name. Rejects with
 * ConfigError if a volume's source is missing or unsupported.
 */
export async function setUpSimulatedVolumes(
  machine: SimulatedMachine,
  pod: Pod,
  sources: EnvSources,
): Promise<ReadonlyMap<string, string>> {
  const paths = new Map<string, string>();
  for (const volume of pod.spec?.volumes ?? [])
    paths.set(volume.name, await setUpVolume(machine, volume, pod, sources));
  return paths;
}

async function setUpVolume(
  machine: SimulatedMachine,
  volume: Volume,
  pod: Pod,
  sources: EnvSources,
): Promise<string> {
  const fail = (reason: string) =>
    new ConfigError(`MountVolume.SetUp failed for volume "${volume.name}" : ${reason}`);
  const path = `${podFolder(pod.metadata.uid ?? '')}/${volume.name}`;
  if (volume.emptyDir !== undefined) return path;
  if (volume.hostPath !== undefined) return volume.hostPath.path;
  if (volume.persistentVolumeClaim !== undefined || volume.ephemeral !== undefined) {
    const { volumeName } = await requireBoundClaim(volume, pod, sources);
    const { local, hostPath } = (await sources.persistentVolume(volumeName))?.spec ?? {};
    const source = local ?? hostPath;
    if (source === undefined) throw fail(`volume "${volumeName}" is neither local nor a hostPath`);
    return source.path;
  }
  const files = await buildVolumeFiles(withoutCredentials(volume), { pod, sources, fail });
  if (files === undefined) throw fail('simulated nodes do not support this volume type');
  machine.writeFolder(path, new Map([...files].map(([name, { data }]) => [name, decoder.decode(data)])));
  return path;
}

/** No simulated program calls the API, so this removes the token and the CA certificate from the volume. */
function withoutCredentials(volume: Volume): Volume {
  const sources = volume.projected?.sources?.filter(
    ({ serviceAccountToken, configMap }) =>
      serviceAccountToken === undefined && configMap?.name !== 'kube-root-ca.crt',
  );
  return sources === undefined ? volume : { ...volume, projected: { ...volume.projected, sources } };
}
