// Repairs a Compose cluster as a user does: with the commands under "Next step" in its incident reports.

import type { IncidentSummary } from '@kubelab/history/incidents';
import { mustRun, until } from '../src/run.js';
import { type ComposeCluster, waitTimeoutMs } from './compose-cluster.js';

const polling = { timeoutMs: waitTimeoutMs, everyMs: 1_000 };

export const runShell = ({ checkout, env }: ComposeCluster, command: string): Promise<string> =>
  mustRun('sh', ['-c', command], { cwd: checkout, env, timeoutMs: 2 * waitTimeoutMs });

/** Returns the open incidents about these subjects, such as `component/node-1`. */
async function fetchOpenIncidents(
  cluster: ComposeCluster,
  wanted: readonly string[],
): Promise<IncidentSummary[]> {
  const incidents: IncidentSummary[] = JSON.parse(await cluster.kubelab('incidents', '-o', 'json'));
  return incidents.filter(
    ({ state, subjects }) => state !== 'resolved' && subjects.some((subject) => wanted.includes(subject)),
  );
}

const groupingOf = (incidents: readonly IncidentSummary[]): string =>
  JSON.stringify(incidents.map(({ id, subjects }) => [id, subjects]));

/** Waits until all subjects have a report with a repair, and runs the printed commands. Returns them. */
export async function runNextSteps(cluster: ComposeCluster, wanted: readonly string[]): Promise<string[]> {
  const readCommands = async () => {
    const incidents = await fetchOpenIncidents(cluster, wanted);
    const missing = wanted.filter((subject) => !incidents.some(({ subjects }) => subjects.includes(subject)));
    if (missing.length > 0) throw new Error(`no open incident is about ${missing.join(', ')}`);
    const commands: string[] = [];
    for (const { id } of incidents) {
      const { stdout } = await cluster.runKubelabScript(['incidents', String(id), '--all']);
      const repairs = stdout.match(/(?<= To (?:bring|reconnect|resume|heal) .*, run: ).*/g);
      if (repairs === null) throw new Error(stdout);
      commands.push(...repairs);
    }
    // A machine's components move to a new incident when the last of them is reported. If that happens after
    // the list was read, their repairs are in none of the reports above.
    if (groupingOf(await fetchOpenIncidents(cluster, wanted)) !== groupingOf(incidents)) {
      throw new Error('the incidents were regrouped while their reports were read');
    }
    return [...new Set(commands)];
  };
  const commands = await until('the reports suggest a repair', readCommands, polling);
  for (const command of commands) await runShell(cluster, command);
  return commands;
}

export async function untilIncidentsClose(
  cluster: ComposeCluster,
  subjects: readonly string[],
): Promise<void> {
  const areClosed = async () => {
    const [incident] = await fetchOpenIncidents(cluster, subjects);
    if (incident !== undefined) throw new Error(`${incident.title}: ${incident.open.join('; ')}`);
    return true;
  };
  await until('the incidents are resolved', areClosed, polling);
}
