import { clusterPaths } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { Command } from 'commander';
import {
  adaptQuotedCommands,
  containerDataDirectory,
  hoistClusterOptions,
  isClusterName,
  namedDataDirectory,
} from './cluster/data-directory.js';
import { requireCurrentComposeFile } from './cluster/release-check.js';
import { addHelpCommand } from './commands/help.js';
import type * as allCommands from './commands/index.js';
import { pointToHelp, withPlainHelp } from './flags/help.js';
import { refuseTestsInContainer } from './flags/not-in-container.js';
import type { CommandHost } from './host/command-host.js';

export type Commands = Pick<typeof allCommands, 'commandGroups' | 'hiddenCommands'>;

/**
 * Creates the `kubelab` commander program with these subcommands. run() returns the exit code. The code of
 * a command is loaded when it runs, which halves the time of short commands such as `status`.
 */
export function createProgram(
  baseHost: CommandHost,
  exit: (code: number) => void,
  { commandGroups, hiddenCommands }: Commands,
) {
  const program = withPlainHelp(new Command('kubelab'))
    .description(
      'Runs a Kubernetes cluster on this machine, shows what its components do, and injects faults on demand.',
    )
    .version(baseHost.version, '--version', 'print the version')
    .option('--data <dir>', `data directory of the cluster (default: ${baseHost.dataDirectory})`)
    .option('--name <name>', 'name of the cluster, if you run several')
    .helpCommand(false)
    .enablePositionalOptions()
    // Runs before the command's flags are parsed, because an earlier file may pass flags that are gone.
    .hook('preSubcommand', (_, command) => {
      if (!['compose-file', 'help'].includes(command.name())) requireCurrentComposeFile(baseHost.env);
    })
    // Usage errors exit with 2, like every UsageError about arguments.
    .exitOverride(({ exitCode: code }) => exit(code === 0 ? 0 : 2));
  let exitCode = 0;
  const dataDirectory = () => resolveDataDirectory(baseHost, program.opts());
  const host = withHints(baseHost, dataDirectory);
  const setExitCode = async (work: Promise<number>) => {
    exitCode = await work;
  };

  const sections = commandGroups(exit).map(({ title, commands }) => {
    const previousCount = program.commands.length;
    for (const addCommand of commands) addCommand(program, host, dataDirectory, setExitCode);
    const addedCommands = program.commands.slice(previousCount);
    return { title, rows: addedCommands.map((command) => [command.name(), command.description()] as const) };
  });
  for (const addCommand of hiddenCommands) addCommand(program, host, dataDirectory, setExitCode);
  addHelpCommand(program, host, sections);
  refuseTestsInContainer(program, host);
  pointToHelp(program, program.name());
  return {
    program,
    run: async (args: readonly string[]): Promise<number> => {
      try {
        await program.parseAsync(hoistClusterOptions(args), { from: 'user' });
      } catch (error) {
        throw await withRemedies(baseHost, program.opts(), error);
      }
      return exitCode;
    },
  };
}

interface ClusterChoice {
  readonly data?: string;
  readonly name?: string;
}

function resolveDataDirectory(host: CommandHost, { data, name }: ClusterChoice): string {
  if (name === undefined) return data === undefined ? host.dataDirectory : host.resolvePath(data);
  // `containerDataDirectory` is the data directory inside a Docker Compose container.
  if (data === containerDataDirectory)
    throw new UsageError('in docker compose, COMPOSE_PROJECT_NAME selects the cluster instead of --name', 2);
  if (data !== undefined) throw new UsageError('--data and --name cannot be used together', 2);
  if (!isClusterName(name))
    throw new UsageError(`'${name}' is not a valid cluster name: use lowercase letters, digits and '-'`, 2);
  return namedDataDirectory(host.dataDirectory, name);
}

/** Adds helpful commands to an error, for example if the user may have selected the wrong cluster. */
async function withRemedies(host: CommandHost, choice: ClusterChoice, cause: unknown): Promise<unknown> {
  const isValid = choice.name === undefined || (choice.data === undefined && isClusterName(choice.name));
  const directory = isValid ? resolveDataDirectory(host, choice) : host.dataDirectory;
  const hasContainers =
    directory === containerDataDirectory || (await host.world.disk.exists(clusterPaths(directory).compose));
  const isArgumentError = cause instanceof UsageError && cause.exitCode === 2;
  let error = cause;
  if (hasContainers && !isArgumentError) {
    const { withDockerRemedy } = await import('./features/compose/docker-remedy.js');
    error = await withDockerRemedy(host, directory, cause);
  }
  if (!isArgumentError) {
    const { explainFailure } = await import('./features/lifecycle/explain-failure.js');
    error = await explainFailure(host, directory, error);
  }
  if (!(error instanceof UsageError)) return error;
  return new UsageError(adaptQuotedCommands(host, directory, error.message), error.exitCode);
}

/**
 * Hints such as `'kubelab resume node-1'` in progress messages are rewritten to include the `--name` or
 * `--data` option of the selected cluster.
 */
function withHints(host: CommandHost, dataDirectory: () => string): CommandHost {
  const { terminal } = host;
  const progress = (line: string) => terminal.progress(adaptQuotedCommands(host, dataDirectory(), line));
  return { ...host, terminal: { ...terminal, progress } };
}
