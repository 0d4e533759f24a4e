import { requireReplaceableFile } from '@kubelab/world/ownership';
import { composeFile, composeFileSignature } from '../../features/compose/compose-file.js';
import type { TopologyChoices } from '../../features/reconfigure/compose-file-topology.js';
import { selectInstances } from '../../features/reconfigure/compose-file-topology.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Generates a Docker Compose file for the chosen topology. Writes it to `file`, or to stdout if no file is
 * given.
 */
export async function writeComposeFile(
  host: CommandHost,
  file: string | undefined,
  { nodePorts, ...options }: TopologyChoices & { readonly nodePorts: string },
): Promise<void> {
  const instances = await selectInstances(host, options);
  const text = composeFile({ ...instances, nodePorts });
  if (file === undefined) return host.terminal.write(new TextEncoder().encode(text));
  const { disk } = host.world;
  const path = host.resolvePath(file);
  await requireReplaceableFile(disk, path, composeFileSignature);
  await disk.writeFileAtomic(path, text, { mode: 0o644 });
  host.terminal.progress(
    `wrote ${file}. To use it, add the line COMPOSE_FILE=${file} to .env, and run 'docker compose up --remove-orphans'`,
  );
}
