import type { ClusterConfig } from '@kubelab/supervisor/config-file';
import { UsageError } from '@kubelab/terminal';
import { UserFileError } from '@kubelab/world';
import { type Command, InvalidArgumentError } from 'commander';
import type { CommandHost } from '../host/command-host.js';

/**
 * Reads the `--config` file, and copies its settings into the command's options. Flags on the command line
 * take precedence.
 */
export async function readConfigInto(
  host: CommandHost,
  command: Command,
  file: string,
): Promise<ClusterConfig> {
  const path = host.resolvePath(file);
  if (!(await host.world.disk.exists(path))) throw new UsageError(`--config: file not found: ${path}`, 2);
  const { readClusterConfig } = await import('@kubelab/supervisor/config-file');
  const config = await readClusterConfig(host.world.disk, path);
  for (const { name, text, line } of config.options) {
    const option = command.options.find((candidate) => candidate.attributeName() === name);
    try {
      const value = option?.parseArg?.<unknown>(text, undefined) ?? text;
      if (command.getOptionValueSource(name) !== 'cli') command.setOptionValue(name, value);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      throw new UserFileError({ file: path, line }, `${name} is '${text}': ${error.message}`);
    }
  }
  return config;
}
