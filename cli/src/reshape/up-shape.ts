import { type ClusterOptions, defaultNodes, nodesMax } from '@kubelab/supervisor/cluster';
import { namesIn, resized, type Shaped, withNumbers, withoutKinds } from '@kubelab/supervisor/reshape';
import { UsageError } from '@kubelab/terminal';
import { UserFileError } from '@kubelab/world';
import { type Command, InvalidArgumentError } from 'commander';
import type { CommandHost } from '../command-line/command-host.js';
import type { ClusterConfig } from './config-file.js';
import { withConfig } from './with-config.js';

export interface ShapeFlags {
  readonly nodes?: number;
  readonly without?: readonly string[];
  readonly described?: ClusterConfig | undefined;
}

/** Reads the file of `--config`. Its fields set the options that the command line does not have. */
export async function readConfigInto(
  host: CommandHost,
  command: Command,
  file: string,
): Promise<ClusterConfig> {
  const path = host.resolvePath(file);
  if (!(await host.world.disk.exists(path))) throw new UsageError(`--config: there is no file ${path}`, 2);
  const { readClusterConfig } = await import('./config-file.js');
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

/** Returns the components of this start: those of the last one, changed by the file and then by the flags. */
export async function chooseShape(
  { world }: Pick<CommandHost, 'world'>,
  before: ClusterOptions | undefined,
  { nodes, without = [], described }: ShapeFlags,
): Promise<Shaped> {
  let shape: Shaped = {
    nodes: before?.nodes ?? defaultNodes,
    ...(before?.members === undefined ? {} : { members: before.members }),
    numbers: before?.numbers,
    own: before?.own,
  };
  if (described !== undefined) {
    if (nodes !== undefined && described.instances.kubelet !== undefined)
      throw new UsageError('--nodes and the field nodes of --config exclude each other', 2);
    const folders = namesIn(shape, 'etcd-raft').map((name) => `${before?.dataDirectory}/${name}`);
    const hasRun =
      before !== undefined &&
      (await Promise.all(folders.map((path) => world.disk.exists(path)))).includes(true);
    // With --nodes, the file must not make nodes leave.
    const kept = namesIn(shape, 'kubelet').map((name) => shape.own?.[name] ?? {});
    const instances = nodes === undefined ? described.instances : { ...described.instances, kubelet: kept };
    shape = withConfig(shape, { ...described, instances }, hasRun);
  }
  if (nodes !== undefined && nodes !== shape.nodes) {
    // An invalid number of nodes passes here, and is refused later.
    const isPlain = shape.numbers?.kubelet === undefined || nodes > nodesMax;
    shape = isPlain ? { ...shape, nodes } : withNumbers(shape, 'kubelet', resized(shape, 'kubelet', nodes));
  }
  return withoutKinds(shape, without);
}
