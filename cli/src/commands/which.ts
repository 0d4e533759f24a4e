import type { ActionHost } from '../actions/action-host.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';
import { parseTargets } from '../flags/targets.js';

export const addWhichCommand: AddCommand<ActionHost> = (program, host, getDataDirectory) => {
  program
    .command('which')
    .description('print the name of the component that currently has a role, such as leader')
    .argument(
      '<target...>',
      'leader, active scheduler, active controller-manager, or a component type, such as apiserver',
    )
    .addHelpText('after', examples('kubelab which leader', 'docker compose kill "$(kubelab which leader)"'))
    .action(async (targetArgs: string[]) => {
      const { which } = host.preloadedActions ?? (await import('../actions/faults/which.js'));
      await which(host, getDataDirectory(), parseTargets(targetArgs));
    });
};
