import type { Command } from 'commander';
import type { ActionHost } from '../actions/action-host.js';
import type { ScenarioOptions } from '../actions/faults/scenario.js';
import type { EngineOptions } from '../features/faults/engine.js';
import type { AddCommand } from '../flags/add-command.js';
import { withChaosEngineOptions } from '../flags/engine-options.js';
import { addFailoverOptions, requireAppOrScenario } from '../flags/failover-options.js';
import { examples, outputOption } from '../flags/help.js';

/** `scenario` is optional, because `--app` generates a scenario instead. */
type RunOptions = Omit<ScenarioOptions, 'scenario'> & { readonly scenario?: string };

/**
 * Returns the function that registers `kubelab scenario`. If given, `runWithTests` implements `scenario run`
 * with support for failover tests. The in-browser simulator omits it.
 */
export const defineScenarioCommand =
  (runWithTests?: (options: RunOptions) => Promise<number>): AddCommand<ActionHost> =>
  (program, host, getDataDirectory, withExitCode) => {
    const scenarioCommand = program
      .command('scenario')
      .description(
        `run ${runWithTests ? 'a failover test, ' : ''}a lab or your own fault scenario in the running cluster`,
      );
    const runCommand: Command = withChaosEngineOptions(scenarioCommand.command('run'))
      .description('run a lab or a scenario file; exits with 1 if an expectation is not met')
      .argument(
        runWithTests === undefined ? '<file-or-lab>' : '[file-or-lab]',
        "scenario file, or name of a lab (see 'kubelab scenario list')",
      )
      .option(
        '--step',
        'run step by step: explain each part, ask for your prediction, and wait for Enter',
        false,
      )
      .addOption(outputOption('text'))
      .addHelpText(
        'after',
        examples(
          'kubelab scenario run leader-failover --step',
          'kubelab scenario run leader-failover',
          'kubelab scenario run ./mine.yaml -o json',
        ),
      )
      .action(
        async (
          scenario: string | undefined,
          options: EngineOptions & { output: 'text' | 'json'; step: boolean },
        ) => {
          requireAppOrScenario(runCommand, scenario);
          if (runWithTests !== undefined && (scenario ?? runCommand.getOptionValue('app')) !== undefined)
            return withExitCode(runWithTests({ ...options, scenario }));
          if (scenario === undefined)
            return runCommand.error("error: missing required argument 'file-or-lab'");
          const { runScenario } = host.preloadedActions ?? (await import('../actions/faults/scenario.js'));
          await withExitCode(runScenario(host, getDataDirectory(), { ...options, scenario }));
        },
      );
    if (runWithTests !== undefined) addFailoverOptions(runCommand);
    withChaosEngineOptions(scenarioCommand.command('list'))
      .description('list the labs, which are the built-in scenarios in examples/labs')
      .addOption(outputOption('text'))
      .action(async (options: EngineOptions & { output: 'text' | 'json' }) => {
        const { listLabs } = host.preloadedActions ?? (await import('../actions/faults/scenario.js'));
        await listLabs(host, getDataDirectory(), options);
      });
  };
