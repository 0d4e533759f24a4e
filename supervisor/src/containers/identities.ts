import { expiredFilePath } from '@kubelab/component';
import { adminName } from '@kubelab/pki/files';
import { instancesOf, type Topology } from '@kubelab/topology';
import type { World } from '@kubelab/world';

/**
 * Returns the files in /pki of each container of docker-compose.yml. The CLI uses the `admin` identity.
 * Components also have an expired certificate, which the chaos service uses for certificate faults
 * (packages/component, self-control.adapter.ts).
 */
export function identityFiles(topology: Topology): ReadonlyMap<string, readonly string[]> {
  const filesOf = (name: string) => ['ca.crt', `${name}.crt`, `${name}.key`];
  // `slice(1)` skips ca.crt, which has no expired version.
  const componentEntries = instancesOf(topology).map(({ name, description }): [string, string[]] => [
    name,
    [
      ...filesOf(name),
      ...filesOf(name).slice(1).map(expiredFilePath),
      ...(description.identity.sharedKeys ?? []),
    ],
  ]);
  return new Map([
    ...componentEntries,
    ...['prometheus', adminName].map((name): [string, string[]] => [name, filesOf(name)]),
    // Grafana and Jaeger share a volume that has only their password.
    ['monitoring', []],
  ]);
}

/** Copies certificates and keys to a directory, which it creates. Only their owner can read the keys. */
export async function copyKeys(
  { disk }: Pick<World, 'disk'>,
  files: readonly string[],
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  await disk.makeDirectory(to);
  const copyFile = async (file: string) => {
    const mode = file.endsWith('.key') ? 0o600 : 0o644;
    await disk.writeFileAtomic(`${to}/${file}`, await disk.readFile(`${from}/${file}`), { mode });
  };
  await Promise.all(files.map(copyFile));
}
