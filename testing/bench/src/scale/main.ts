import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { run, type TestCluster } from '@kubelab/e2e';
import { describeMachine } from '../machine.js';
import { BenchCluster } from '../workloads/bench-cluster.js';
import { Application } from './application.js';
import { type Cost, measureCost, type Usage } from './cost.js';
import { measureDashboardCosts } from './dashboard.js';
import { earlyPodName, type Recording, writeSyntheticHistory } from './synthetic-history.js';

/** Hollow nodes are simulated nodes that run no containers, as in Kubemark. */
const hollowNodeCount = 20;
const hoursOfHistory = [1, 8];
/**
 * The kubelab commands to time. Each runs twice (cold and warm), because a freshly started history service
 * (history-0) must first read its files.
 */
const queries = [
  'status',
  'services',
  'incidents',
  'incidents last',
  'why deployment/app-0',
  'why service/lost -n kube-public',
  'trace --limit 20',
  'trace --summary',
  'trace --summary --incident last',
  'trace --about deployment/app-0',
  'logs --tail 100',
  `logs pod/${earlyPodName}`,
  'logs deployment/app-1',
  'logs --grep status=503',
];
const usagePreloadUrl = new URL('./print-usage-main.js', import.meta.url).href;

interface ScaleOptions {
  readonly root: string;
  /** The pod counts to benchmark. */
  readonly sizes: readonly number[];
  readonly json: boolean;
}

/**
 * Measures how the costs of commands and of the dashboard grow with the number of pods and the length of the
 * recorded history.
 */
export async function benchScale({ root, sizes, json }: ScaleOptions): Promise<void> {
  if (!sizes.every((pods) => pods >= 100 && pods <= 1_500 && pods % 100 === 0))
    throw new Error('--sizes takes hundreds of pods, up to 1500');
  const machineInfo = describeMachine(root);
  const print = (line: string) => process.stdout.write(`${line}\n`);
  if (!json) print(`${machineInfo.machine}, commit ${machineInfo.commit}`);
  const results: object[] = [];
  for (const pods of sizes)
    for await (const { hours, costs } of measureAtSize(root, pods)) {
      results.push({ pods, hours, costs });
      if (!json) print([`${pods} pods, ${hours} h of history`, ...costs.map(formatCost)].join('\n'));
    }
  if (json) print(JSON.stringify({ name: 'scale', ...machineInfo, results }, undefined, 2));
}

async function* measureAtSize(root: string, pods: number): AsyncGenerator<{ hours: number; costs: Cost[] }> {
  const cluster = new BenchCluster(root);
  const { processes } = cluster;
  const { dataDirectory, kubelab } = processes;
  const commandRunner = (commandLine: string) => () => measureCommand(root, processes, commandLine);
  try {
    await cluster.up(2, hollowNodeCount);
    const application = new Application(processes, pods);
    const recording = await recordEpisode(processes, application);
    for (const hours of hoursOfHistory) {
      await writeSyntheticHistory(recording, join(dataDirectory, 'history-0'), hours);
      await kubelab('start', 'history-0');
      const { pid } = await cluster.component('history-0');
      const costs: Cost[] = [];
      for (const commandLine of queries)
        for (const name of [commandLine, `${commandLine}, again`])
          costs.push(await measureCost(name, commandRunner(commandLine), pid));
      const capture = commandRunner(`trace --incident last --save ${hours}.pcapng`);
      costs.push(await measureCost('trace --incident last --save FILE.pcapng', capture, pid));
      costs.push(...(await measureDashboardCosts(processes, application, pid)));
      costs.push(await measureCost('backup', commandRunner(`backup ${hours}.tar`)));
      costs.push(await measureCost('restore', commandRunner(`restore ${hours}.tar --yes`)));
      yield { hours, costs };
      await application.waitUntilReady();
      await kubelab('stop', 'history-0');
    }
  } finally {
    await cluster.remove();
  }
}

/**
 * Records the episode that the synthetic history repeats: a rollout, a leader crash and a node failure. Then
 * stops history-0 and copies its data. One scheduler stays down, because queries cost most while an incident
 * is open.
 */
async function recordEpisode(
  { kubelab, dataDirectory }: TestCluster,
  application: Application,
): Promise<Recording> {
  await kubelab('stop', 'scheduler-1');
  await application.deploy();
  const episodeFromMs = Date.now();
  await application.rollOut();
  await kubelab('kill', 'leader');
  await application.failNode();
  await kubelab('stop', 'history-0');
  const directory = join(dataDirectory, 'recording');
  cpSync(join(dataDirectory, 'history-0'), directory, { recursive: true });
  return { directory, episodeFromMs, pods: application.podCount };
}

async function measureCommand(
  root: string,
  { dataDirectory }: TestCluster,
  commandLine: string,
): Promise<Usage> {
  const args = [
    '--import',
    usagePreloadUrl,
    join(root, 'dist/kubelab.mjs'),
    '--data',
    dataDirectory,
    ...commandLine.split(' '),
  ];
  const { code, stdout, stderr } = await run(process.execPath, args, { cwd: dataDirectory });
  // `why` and `status` exit with 1, because a pod and a scheduler are down.
  if (code > Number(/^(why|status)/.test(commandLine)) || (stdout === '' && !commandLine.includes('--save')))
    throw new Error(`'${commandLine}' ended with ${code}: ${stdout}${stderr}`);
  return JSON.parse(stderr.slice(stderr.lastIndexOf('{')));
}

function formatCost({ name, ms, client, history }: Cost): string {
  const formatNumber = (value: number) => value.toFixed(0).padStart(5);
  const formatUsage = ({ cpuMs, peakMiB }: Usage) =>
    `${formatNumber(cpuMs)} ms CPU ${formatNumber(peakMiB)} MiB`;
  return `  ${name.padEnd(41)}${formatNumber(ms)} ms | client ${formatUsage(client)}${history ? ` | history-0 ${formatUsage(history)}` : ''}`;
}
