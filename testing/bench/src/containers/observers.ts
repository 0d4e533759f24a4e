import { setTimeout as sleep } from 'node:timers/promises';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { BenchProject, measureSeconds } from './project.js';

/** The diagnostic `./kubelab` commands ("observers") that should stay fast while the cluster has a fault. */
const commands = [
  'trace --kind RequestVote',
  'status',
  'why deployment/echo',
  'incidents last',
  'logs deployment/echo',
];
/**
 * Each fault is "<verb> <Compose service>". The target `leader` is the etcd leader, and `quorum` is the
 * leader plus one follower.
 */
const faults = [
  'kill leader',
  'pause leader',
  'disconnect leader',
  'kill quorum',
  'pause quorum',
  'pause apiserver-0',
  'kill machine-1',
  'pause history-0',
  'pause supervisor',
];
/** The extra wait after the cluster reports that it is ready. */
const settleMs = 5_000;
const readyChecksMax = 120;

interface ObserversOptions {
  readonly root: string;
  /** Another checkout to measure instead of this one. */
  readonly directory?: string | undefined;
  readonly rounds: number;
  /** Injects only the faults whose name contains this text. */
  readonly only?: string | undefined;
  readonly json: boolean;
}

/** For each command, its duration in seconds in every round. */
type CommandDurations = Record<string, number[]>;

/** Times `./kubelab` commands in Compose, starting right after each fault. KUBELAB_IMAGE skips the build. */
export async function benchObservers({
  root,
  directory = root,
  rounds,
  only = '',
  json,
}: ObserversOptions): Promise<void> {
  const image = process.env.KUBELAB_IMAGE;
  const project = new BenchProject(directory, image ?? 'kubelab/bench');
  const rows: Record<string, CommandDurations> = {};
  try {
    project.down();
    if (image === undefined) project.build();
    project.compose('up', '--detach');
    await waitUntilReady(project);
    project.run('./kubelab', 'kubectl', 'apply', '-f', 'examples/echo.yaml');
    // Injects a fault and heals it immediately, so that `incidents last` has something to print in the
    // healthy baseline.
    injectFault(project, 'kill leader')();
    await waitUntilReady(project);
    rows.healthy = timeCommands(project, rounds);
    for (const fault of faults.filter((name) => name.includes(only))) {
      const heal = injectFault(project, fault);
      rows[fault] = timeCommands(project, rounds);
      heal();
      await waitUntilReady(project);
    }
  } finally {
    project.down();
  }
  const machineInfo = describeMachine(directory);
  const lines = json
    ? [JSON.stringify({ ...machineInfo, rows })]
    : [`${machineInfo.machine}, ${machineInfo.commit}`, ...formatTable(rows)];
  process.stdout.write(`${lines.join('\n')}\n`);
}

function timeCommands(project: BenchProject, rounds: number): CommandDurations {
  const durations: CommandDurations = {};
  for (let round = 0; round < rounds; round += 1) {
    for (const command of commands) {
      // During a fault, exit code 1 is a valid result.
      const seconds = measureSeconds(() => project.tryRun('./kubelab', ...command.split(' ')));
      durations[command] = [...(durations[command] ?? []), seconds];
    }
  }
  return durations;
}

/** Returns the function that heals the fault. */
function injectFault(project: BenchProject, fault: string): () => unknown {
  const [verb = '', target = ''] = fault.split(' ');
  const leader = project.run('./kubelab', 'which', 'leader');
  const follower = leader === 'etcd-raft-0' ? 'etcd-raft-1' : 'etcd-raft-0';
  const services = { leader: [leader], quorum: [leader, follower] }[target] ?? [target];
  if (verb !== 'disconnect') {
    project.compose(verb, ...services);
    return () => project.compose(verb === 'pause' ? 'unpause' : 'start', ...services);
  }
  const container = project.compose('ps', '--quiet', ...services);
  const network = `${project.name}_cluster`;
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
  const address = project.run('docker', 'inspect', '--format', format, container);
  project.run('docker', 'network', 'disconnect', network, container);
  return () => project.run('docker', 'network', 'connect', '--ip', address, network, container);
}

async function waitUntilReady(project: BenchProject): Promise<void> {
  for (let check = 0; check < readyChecksMax; check += 1) {
    if (project.tryRun('./kubelab', 'status').status === 0) return sleep(settleMs);
    await sleep(1_000);
  }
  throw new Error(`the cluster did not become ready:\n${project.tryRun('./kubelab', 'status').stdout}`);
}

function formatTable(rows: Record<string, CommandDurations>): string[] {
  const formatRow = (cells: readonly string[]) =>
    cells
      .map((cell) => cell.padEnd(19))
      .join('')
      .trimEnd();
  const formatCell = (command: string, seconds: readonly number[] = []) => {
    const healthyMedian = median(rows.healthy?.[command] ?? []);
    const isSlow = Math.max(...seconds) > Math.max(1.5 * healthyMedian, healthyMedian + 1);
    return `${median(seconds).toFixed(2)} (${Math.max(...seconds).toFixed(2)})${isSlow ? ' !' : ''}`;
  };
  return [
    formatRow(['', ...commands.map((command) => command.replace(/ .*/, ''))]),
    ...Object.entries(rows).map(([name, durations]) =>
      formatRow([name, ...commands.map((command) => formatCell(command, durations[command]))]),
    ),
    'Median (maximum) in seconds. ! marks a run above both 1.5 times the healthy median and one second more.',
  ];
}
