import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';

export const addFinishCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('finish')
    .description("complete an interrupted 'kubelab add', 'remove' or 'replace' command")
    .addHelpText('after', examples('kubelab finish'))
    .action(async () => {
      const { finishChanges } = await import('../actions/reconfigure/change.js');
      await withExitCode(finishChanges(host, getDataDirectory()));
    });
};
