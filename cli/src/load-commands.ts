import { hoistClusterOptions } from './cluster/data-directory.js';
import type { AddCommand } from './flags/add-command.js';
import type { Commands } from './program.js';

/** The commands that users wait for most often. Defining all others would take a tenth of their time. */
const quickCommands = new Map<string, () => Promise<readonly AddCommand[]>>([
  ['--version', async () => []],
  ['dashboard', async () => [(await import('./commands/dashboard.js')).addDashboardCommand]],
  ['incidents', async () => [(await import('./commands/incidents.js')).addIncidentsCommand]],
  ['kubectl', async () => [(await import('./commands/kubectl.js')).addKubectlCommand]],
  ['logs', async () => [(await import('./commands/logs.js')).addLogsCommand]],
  ['services', async () => [(await import('./commands/services.js')).addServicesCommand]],
  ['status', async () => [(await import('./commands/status.js')).addStatusCommand]],
  ['trace', async () => [(await import('./commands/trace.js')).addTraceCommand]],
  ['which', async () => [(await import('./commands/which.js')).addWhichCommand]],
  ['why', async () => [(await import('./commands/why.js')).addWhyCommand]],
]);

/** Loads the definitions of the commands that are needed to run this command line. */
export async function loadCommands(args: readonly string[]): Promise<Commands> {
  const name = hoistClusterOptions(args).find(
    (word, index, words) =>
      !/^--(data|name)(=|$)/.test(word) && !/^--(data|name)$/.test(words[index - 1] ?? ''),
  );
  const commands = await quickCommands.get(name ?? '')?.();
  if (commands === undefined) return import('./commands/index.js');
  return { commandGroups: () => [{ title: '', commands }], hiddenCommands: [] };
}
