import { type KubeconfigContext, readKubeconfig } from '@kubelab/client/https';
import { readPemFile } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';

/** Reads the current context of kubeconfig files. `token` includes the content of a `tokenFile`. */
export async function readCurrentContext(
  host: CommandHost,
  ...paths: readonly string[]
): Promise<Omit<KubeconfigContext, 'tokenFile'>> {
  const { disk } = host.world;
  const { tokenFile, ...context } = await readKubeconfig(
    disk,
    ...paths.map((path) => host.resolvePath(path)),
  );
  const token = tokenFile === undefined ? context.token : await readPemFile(disk, tokenFile);
  return { ...context, token: token?.trim() };
}
