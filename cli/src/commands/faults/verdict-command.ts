import { InvalidArgumentError } from 'commander';
import type { AddCommands } from '../../command-line/command-host.js';
import { examples, outputOption } from '../../command-line/help.js';
import { wholeNumber } from '../../command-line/option-values.js';
import type { ActionHost } from '../../in-tab/action-host.js';
import type { EngineOptions } from './chaos.js';
import { withEngineOptions } from './chaos-command.js';

interface VerdictFlags extends EngineOptions {
  readonly follow: boolean;
  readonly clients?: number;
  readonly picture: string;
  readonly output: 'text' | 'json';
}

/**
 * Adds `kubelab verdict` and `kubelab scenario`, which check whether the cluster's
 * answers are correct during faults.
 */
export const addVerdict: AddCommands<ActionHost> = (program, host, data, withCode) => {
  withEngineOptions(program.command('verdict'))
    .description(
      'check the running cluster: store, watches, controllers; exits with 1 if a promise is broken, 2 if undecided',
    )
    .argument('[action]', 'start or stop; without it, the result so far', action)
    .option('-f, --follow', 'show new results until a promise is broken', false)
    .option('--clients <n>', 'number of store clients, in addition to one for each member', wholeNumber)
    .option('--picture <file>', 'file for the drawing of a counterexample', 'counterexample.html')
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples('kubelab verdict start --follow', 'kubelab verdict -o json', 'kubelab verdict stop'),
    )
    .action(async (given: 'start' | 'stop' | undefined, { picture, clients, ...flags }: VerdictFlags) => {
      const { verdict } = host.actions ?? (await import('./verdict.js'));
      const options = { ...flags, action: given, clients, picture: host.resolvePath(picture) };
      await withCode(verdict(host, data(), options));
    });
  const scenario = program
    .command('scenario')
    .description('run labs, or scenarios of your own: faults and expectations in order');
  withEngineOptions(scenario.command('run'))
    .description('run a lab or a file; exits with 1 if an expectation is not met')
    .argument('<file-or-lab>', "file, or name of a lab ('kubelab scenario list')")
    .option('--step', 'explain each part, ask what you expect, and continue when you press Enter', false)
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab scenario run leader-failover --step',
        'kubelab scenario run leader-failover',
        'kubelab scenario run ./mine.yaml -o json',
      ),
    )
    .action(async (scenario: string, options: EngineOptions & { output: 'text' | 'json'; step: boolean }) => {
      const { runScenario } = host.actions ?? (await import('./scenario.js'));
      await withCode(runScenario(host, data(), { ...options, scenario }));
    });
  withEngineOptions(scenario.command('list'))
    .description('list the labs (examples/labs)')
    .addOption(outputOption('text'))
    .action(async (options: EngineOptions & { output: 'text' | 'json' }) => {
      const { listLabs } = host.actions ?? (await import('./scenario.js'));
      await listLabs(host, data(), options);
    });
};

function action(text: string): 'start' | 'stop' {
  if (text === 'start' || text === 'stop') return text;
  throw new InvalidArgumentError('start or stop is needed.');
}
