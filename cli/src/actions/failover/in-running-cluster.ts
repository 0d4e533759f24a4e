import {
  appArguments,
  createRenderer,
  exitCodes,
  isFailoverTest,
  readFailoverTest,
  TestRun,
} from '@kubelab/failover';
import { UsageError } from '@kubelab/terminal';
import { clusterFlag } from '../../cluster/data-directory.js';
import { accessCluster } from '../../features/failover/cluster-access.js';
import { runFlags } from '../../features/failover/run-flags.js';
import type { CommandHost } from '../../host/command-host.js';
import { withInterruptSignal } from '../../host/signals.adapter.js';
import { isLabName, runScenario, type ScenarioOptions } from '../faults/scenario.js';
import {
  applyFlags,
  createProgressPrinter,
  type FailoverFlags,
  formatCommandLine,
  readOptionsOf,
  readSource,
  rethrowWithExitCode,
  showPlan,
  verdictArguments,
} from './command.js';
import { Publisher } from './publisher.js';

/**
 * Runs `kubelab scenario run`, and returns its exit code. A failover test runs in this process, against the
 * running cluster. Built-in labs and other scenarios are sent to the chaos engine (chaos-0).
 */
export async function runScenarioOrTest(
  host: CommandHost,
  dataDirectory: string,
  flags: Omit<ScenarioOptions, 'scenario'> & FailoverFlags,
): Promise<number> {
  const exitAsInvalid = rethrowWithExitCode(exitCodes.invalid);
  const { scenario, plan } = flags;
  const formatRunCommand = (...args: string[]): string =>
    `${formatCommandLine(host, ['scenario', 'run', ...args])}${clusterFlag(host.dataDirectory, dataDirectory)}`;
  if (plan !== undefined)
    return showPlan(host, flags, (runArguments) => formatRunCommand(plan, ...runArguments));
  const hasTestFlags = runFlags.some((name) => flags[name] !== undefined);
  if (scenario !== undefined && (await isLabName(host, scenario))) {
    if (hasTestFlags)
      throw new UsageError(
        '--strict, --only, --report and the other flags of a failover test need a file, not the name of a lab',
        exitCodes.invalid,
      );
    return runScenario(host, dataDirectory, { ...flags, scenario });
  }
  const renderer = createRenderer(host);
  const source = await readSource(host, flags, renderer).catch(exitAsInvalid);
  if (scenario !== undefined && !hasTestFlags && !(await isFailoverTest(source).catch(exitAsInvalid)))
    return runScenario(host, dataDirectory, { ...flags, scenario, text: source.text });
  if (flags.step || (flags.engine ?? flags.kubeconfig) !== undefined)
    throw new UsageError(
      'a failover test does not take --step, --engine or --kubeconfig; select its cluster with --data or --name',
      exitCodes.invalid,
    );
  const test = await readFailoverTest(host.world.disk, source, { renderer, ...readOptionsOf(host, flags) })
    .then((fullTest) => applyFlags(host, fullTest, flags))
    .catch(exitAsInvalid);
  const command = formatRunCommand(
    ...(scenario === undefined ? appArguments(flags) : [scenario]),
    ...verdictArguments(flags),
  );
  const publisher = new Publisher(host, flags);
  return withInterruptSignal(async (signal) => {
    const testRun = new TestRun({
      host,
      test,
      signal,
      progress: createProgressPrinter(host),
      command,
      failsFast: flags.failFast,
      shard: flags.shard,
      onUpdate: publisher.update,
      isTemporary: false,
    });
    return publisher.publish(await testRun.run(async () => accessCluster(host, dataDirectory)), testRun);
  });
}
