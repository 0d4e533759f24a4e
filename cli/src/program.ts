import { clusterPaths, type OciRuntimeName, ociRuntimeNames } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { Command, InvalidArgumentError, Option } from 'commander';
import { addAddons } from './addons/command.js';
import { addBackup } from './backup/command.js';
import { addByHand } from './by-hand/command.js';
import { type FaultKind, faultKinds } from './check/plan.js';
import {
  clusterOptionsFirst,
  isClusterName,
  namedDataDirectory,
  stateDirectory,
  withOwnCommands,
} from './cluster/data-directory.js';
import type { AddCommands, CommandHost } from './command-line/command-host.js';
import { examples, outputOption, pointToHelp, withPlainHelp } from './command-line/help.js';
import { duration, wholeNumber } from './command-line/option-values.js';
import type { DashboardOptions } from './commands/access/dashboard.js';
import { addServices } from './commands/access/services-command.js';
import { addStatus } from './commands/cluster/status-command.js';
import { addUp } from './commands/cluster/up-command.js';
import { addComposeFile } from './commands/compose/compose-file-command.js';
import { addCommandsInContainers } from './commands/compose/container-commands.js';
import { addChaos } from './commands/faults/chaos-command.js';
import { addControl, addWhich } from './commands/faults/control-command.js';
import { addVerdict } from './commands/faults/verdict-command.js';
import { addImages } from './commands/images/image-command.js';
import { addHistory } from './commands/observe/history-command.js';
import { addIncidents } from './commands/observe/incidents-command.js';
import { addLogs } from './commands/observe/logs-command.js';
import { addMetrics } from './commands/observe/metrics-command.js';
import { addRoles } from './commands/observe/roles-command.js';
import { addTrace } from './commands/trace/trace-command.js';
import { addWhy } from './commands/why/why-command.js';
import { addEnvtest } from './envtest/command.js';
import { addExercise } from './exercise/with-backup.js';
import { addJoin } from './join/command.js';
import { addReshape } from './reshape/command.js';
import { addShake } from './shake/command.js';
import { addSite } from './site/command.js';
import { addTest } from './test-run/command.js';
import { refuseTestsInContainer } from './test-run/not-in-container.js';

/**
 * Creates the command line. Commands are in the order in which users need them. run() returns the exit code.
 * The code of a command is loaded when it runs, which halves the time of short commands such as `status`.
 */
export function createProgram(given: CommandHost, exit: (code: number) => void) {
  const program = withPlainHelp(new Command('kubelab'))
    .description(
      'Starts a Kubernetes cluster on this machine, shows what its components do, and breaks them on request.',
    )
    .version(given.version, '--version', 'print the version')
    .option('--data <dir>', `folder of the cluster (default: ${given.dataDirectory})`)
    .option('--name <name>', 'name of the cluster, if there are several')
    .helpCommand(false)
    .enablePositionalOptions()
    // Usage errors exit with 2, like every UsageError about arguments.
    .exitOverride(({ exitCode: code }) => exit(code === 0 ? 0 : 2))
    .addHelpText(
      'after',
      examples('kubelab up --nodes 3', 'kubelab kill leader', 'kubelab trace --follow --to etcd-raft'),
    );
  let exitCode = 0;
  const data = () => chosenDirectory(given, program.opts());
  const host = withHints(given, data);
  const withCode = async (work: Promise<number>) => {
    exitCode = await work;
  };

  addUp(program, host, data, exit);
  program
    .command('down')
    .description('stop the cluster and keep its state')
    .option('--wipe', 'delete its state, too', false)
    .action(async (options: { wipe: boolean }) => {
      const { down } = await import('./commands/cluster/down.js');
      await down(host, data(), options);
    });
  program
    .command('clusters')
    .description('list the clusters of this installation, and which of them run')
    .addOption(outputOption('table'))
    .action(async ({ output }: { output: 'table' | 'json' }) => {
      const { listClusters } = await import('./commands/cluster/clusters.js');
      await listClusters(host, data(), output);
    });
  addStatus(program, host, data, withCode);
  addWhich(program, host, data);
  program
    .command('doctor')
    .description(
      'show what this machine allows, and what to install or set for the rest; exits with 1 without containers',
    )
    .addOption(outputOption('text'))
    .action(async ({ output }: { output: 'text' | 'json' }) => {
      const { doctor } = await import('./commands/cluster/doctor.js');
      await withCode(doctor(host, data(), output));
    });
  addControl(program, host, data);
  addClients(program, host, data, withCode);
  addServices(program, host, data, withCode);
  addImages(program, host, data);
  for (const add of [addIncidents, addLogs, addHistory]) add(program, host, data);
  addTrace(program, host, data, withCode);
  addMetrics(program, host, data);
  addWhy(program, host, data, withCode);
  addCheck(program, host, data, withCode);
  addVerdict(program, host, data, withCode);
  addExercise(program, host, data, withCode);
  addChaos(program, host, data, withCode);
  for (const add of [addSite, addShake]) add(program, host, data, withCode);
  for (const add of [addReshape, addBackup, addAddons, addByHand, addJoin, addRoles, addTest, addEnvtest])
    add(program, host, data, withCode);
  addComposeFile(program, host);
  addCommandsInContainers(program, host, data);
  addCommandsInNamespaces(program, host, data);
  refuseTestsInContainer(program, host);
  pointToHelp(program, program.name());
  return {
    program,
    run: async (args: readonly string[]): Promise<number> => {
      try {
        await program.parseAsync(clusterOptionsFirst(args), { from: 'user' });
      } catch (error) {
        throw await withRemedies(given, program.opts(), error);
      }
      return exitCode;
    },
  };
}

interface ClusterChoice {
  readonly data?: string;
  readonly name?: string;
}

function chosenDirectory(host: CommandHost, { data, name }: ClusterChoice): string {
  if (name === undefined) return data === undefined ? host.dataDirectory : host.resolvePath(data);
  if (data === stateDirectory)
    throw new UsageError('in docker compose, COMPOSE_PROJECT_NAME selects the cluster instead of --name', 2);
  if (data !== undefined) throw new UsageError('--data and --name exclude each other', 2);
  if (!isClusterName(name))
    throw new UsageError(`'${name}' cannot name a cluster: use lower-case letters, digits and '-'`, 2);
  return namedDataDirectory(host.dataDirectory, name);
}

/** Adds helpful commands to an error, for example if the user may have selected the wrong cluster. */
async function withRemedies(host: CommandHost, choice: ClusterChoice, cause: unknown): Promise<unknown> {
  const isValid = choice.name === undefined || (choice.data === undefined && isClusterName(choice.name));
  const directory = isValid ? chosenDirectory(host, choice) : host.dataDirectory;
  const hasContainers =
    directory === stateDirectory || (await host.world.disk.exists(clusterPaths(directory).compose));
  const isAboutArguments = cause instanceof UsageError && cause.exitCode === 2;
  let error = cause;
  if (hasContainers && !isAboutArguments) {
    const { withDockerRemedy } = await import('./commands/compose/docker-remedy.js');
    error = await withDockerRemedy(host, directory, cause);
  }
  if (!(error instanceof UsageError)) return error;
  return new UsageError(withOwnCommands(host, directory, error.message), error.exitCode);
}

/** Hints such as `'kubelab resume node-1'` get the option that selects the same cluster. */
function withHints(host: CommandHost, data: () => string): CommandHost {
  const { terminal } = host;
  const progress = (line: string) => terminal.progress(withOwnCommands(host, data(), line));
  return { ...host, terminal: { ...terminal, progress } };
}

/** Adds commands that run other tools on this cluster. */
const addClients: AddCommands = (program, host, data, withCode) => {
  program
    .command('env')
    .description('print the shell exports that kubectl or etcdctl needs, or a configuration for Prometheus')
    .argument(
      '[for]',
      'kubectl, etcdctl or prometheus',
      choice(['kubectl', 'etcdctl', 'prometheus']),
      'kubectl',
    )
    .addHelpText(
      'after',
      examples(
        'eval "$(kubelab env)"',
        'eval "$(kubelab env etcdctl)"',
        'kubelab env prometheus > prometheus.yml',
      ),
    )
    .action(async (which: 'kubectl' | 'etcdctl' | 'prometheus') => {
      if (which === 'prometheus') {
        const { envPrometheus } = await import('./commands/access/env-prometheus.js');
        return envPrometheus(host, data());
      }
      const { env } = await import('./commands/access/env.js');
      return env(host, data(), which);
    });
  program
    .command('kubectl')
    .description('run the installed kubectl, or else the built-in one (`kubectl help` lists its commands)')
    .argument('[args...]')
    .helpOption(false)
    .passThroughOptions()
    .allowUnknownOption()
    .action(async (args: string[]) => {
      const { kubectl } = await import('./commands/access/kubectl.js');
      await withCode(kubectl(host, data(), args));
    });
  program
    .command('dashboard')
    .description('print a link that signs you in to the web page; it works once')
    .option('--open', 'open it in the browser', false)
    .option('--kubeconfig <file>', 'of a cluster that runs elsewhere')
    .option('--port <port>', 'the HTTPS port of its page; HTTP uses the next port', wholeNumber)
    .action(async (options: DashboardOptions) => {
      const { dashboard } = await import('./commands/access/dashboard.js');
      await dashboard(host, data(), options);
    });
};

/** Adds the commands that `up` starts in new namespaces. */
function addCommandsInNamespaces(program: Command, host: CommandHost, data: () => string): void {
  program
    .command('inside', { hidden: true })
    .description("run a cluster in this user's namespaces")
    .action(async () => {
      const { runInside } = await import('@kubelab/supervisor/inside');
      await runInside(host, data());
    });
  program
    .command('prove', { hidden: true })
    .description('start a container, and run a command in it')
    .argument('<oci-runtime>', ociRuntimeNames.join(', '), choice(ociRuntimeNames))
    .option('--terminal', 'also run one at a terminal', false)
    .action(async (ociRuntime: OciRuntimeName, { terminal }: { terminal: boolean }) => {
      const { proveInside } = await import('./machine/proof.adapter.js');
      await proveInside(host, data(), { ociRuntime, terminal });
    });
}

const addCheck: AddCommands = (program, host, data, withCode) => {
  program
    .command('check')
    .description('inject faults into the store while clients use it, and check that it stayed linearizable')
    .addOption(
      new Option('--duration <time>', 'how long to test, for example 60s or 5m')
        .argParser(duration)
        .default(60_000, '60s'),
    )
    .addOption(
      new Option('--faults <list>', `some of ${faultKinds.join(',')}; or none`)
        .argParser(faultList)
        .default([...faultKinds], 'all'),
    )
    .option('--clients <n>', 'number of clients that use all members', wholeNumber, 6)
    .option('--seed <n>', 'seed for faults and operations; a random one is printed', wholeNumber)
    .option('--picture <file>', 'file for the drawing of a counterexample', 'counterexample.html')
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab check',
        'kubelab check --duration 5m --faults kill,partition',
        'kubelab check --faults none -o json',
      ),
    )
    .action(async ({ duration: durationMs, picture, ...options }: CheckCommandOptions) => {
      const { check } = await import('./check/check.js');
      await withCode(
        check(host, data(), {
          ...options,
          durationMs,
          seed: options.seed,
          picture: host.resolvePath(picture),
        }),
      );
    });
};

interface CheckCommandOptions {
  readonly duration: number;
  readonly faults: readonly FaultKind[];
  readonly clients: number;
  readonly seed?: number;
  readonly picture: string;
  readonly output: 'text' | 'json';
}

function faultList(text: string): FaultKind[] {
  if (text === 'none') return [];
  return text.split(',').map((name) => choice(faultKinds)(name.trim()));
}

function choice<T extends string>(allowed: readonly T[]): (text: string) => T {
  return (text) => {
    const found = allowed.find((known) => known === text);
    if (found === undefined) throw new InvalidArgumentError(`one of ${allowed.join(', ')} is needed.`);
    return found;
  };
}
