import type { ExerciseCaller } from '@kubelab/chaos';
import type { ActionHost } from '../actions/action-host.js';
import type { OutputOptions } from '../actions/exercise/exercise.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';
import { parseDurationMs } from '../host/option-values.js';

const startNote = `
Any exercise in progress is ended first. An exercise may stop components and change nodes, and its objects
are created with your permissions. To write your own, see docs/course/teachers.md`;

/**
 * Returns the function that registers `kubelab exercise`. `backup` is used by exercises whose setup takes a
 * backup; the in-browser simulator omits it.
 */
export function defineExerciseCommand(backup?: ExerciseCaller['backup']): AddCommand {
  return (program, host: ActionHost, getDataDirectory, withExitCode) => {
    const exercise = program
      .command('exercise')
      .description('practice troubleshooting: find and fix a problem in the cluster');
    exercise
      .command('list')
      .description('list the exercises and show which you have solved')
      .addOption(outputOption('text'))
      .action(async (options: OutputOptions) => {
        const { listExercises } = host.preloadedActions ?? (await import('../actions/exercise/exercise.js'));
        await listExercises(host, getDataDirectory(), options);
      });
    exercise
      .command('start')
      .description('set up an exercise and describe its symptom')
      .argument('<name-or-file>', "name of an exercise ('kubelab exercise list'), or a file")
      .addHelpText('after', startNote)
      .addHelpText(
        'after',
        examples('kubelab exercise start no-answer', 'kubelab exercise start ./mine.yaml'),
      )
      .action(async (nameOrPath: string) => {
        const { openExercise } = host.preloadedActions ?? (await import('../actions/exercise/start.js'));
        await openExercise(host, getDataDirectory(), { nameOrPath, backup });
      });
    exercise
      .command('check')
      .description('check your fix; exits with 1 if a goal is not met')
      .option('--wait <time>', 'keep checking for up to this long, until the check passes', parseDurationMs)
      .addOption(outputOption('text'))
      .addHelpText('after', examples('kubelab exercise check', 'kubelab exercise check --wait 30s'))
      .action(async (options: OutputOptions & { wait?: number }) => {
        const { checkExercise } = host.preloadedActions ?? (await import('../actions/exercise/exercise.js'));
        await withExitCode(checkExercise(host, getDataDirectory(), options));
      });
    exercise
      .command('hint')
      .description('print the next hint, along with the earlier ones')
      .action(async () => {
        const { showHint } = host.preloadedActions ?? (await import('../actions/exercise/exercise.js'));
        await showHint(host, getDataDirectory());
      });
    exercise
      .command('solve')
      .description('print a solution and its explanation, without running the commands')
      .addOption(outputOption('text'))
      .action(async (options: OutputOptions) => {
        const { showSolution } = host.preloadedActions ?? (await import('../actions/exercise/exercise.js'));
        await showSolution(host, getDataDirectory(), options);
      });
    exercise
      .command('end')
      .description(
        "undo the exercise: delete its namespace, heal its faults, and reset the nodes' labels and taints",
      )
      .action(async () => {
        const { endExercise } = host.preloadedActions ?? (await import('../actions/exercise/exercise.js'));
        await endExercise(host, getDataDirectory());
      });
  };
}
