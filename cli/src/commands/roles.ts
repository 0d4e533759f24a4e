import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';

export const addRolesCommand: AddCommand = (program, host) => {
  program
    .command('roles')
    .description("print the RBAC roles that kubelab's scheduler and controllers need in another cluster")
    .addHelpText(
      'after',
      '\nThe roles are for the users system:kube-scheduler and system:kube-controller-manager (docs/tasks/custom-components.md).',
    )
    .addHelpText('after', examples('kubelab roles | kubectl --kubeconfig other.conf apply -f -'))
    .action(async () => {
      const { printRoles } = await import('../actions/access/roles.js');
      printRoles(host);
    });
};
