import type { AddCommand } from '../flags/add-command.js';

export const addKubectlCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('kubectl')
    .description('run your installed kubectl, or the built-in one if there is none (see `kubectl help`)')
    .argument('[args...]')
    .helpOption(false)
    .passThroughOptions()
    .allowUnknownOption()
    .action(async (args: string[]) => {
      const { kubectl } = await import('../actions/access/kubectl.js');
      await withExitCode(kubectl(host, getDataDirectory(), args));
    });
};
