import type { AddCommands } from '../../command-line/command-host.js';
import { examples } from '../../command-line/help.js';

/** Adds `kubelab roles`. */
export const addRoles: AddCommands = (program, host) => {
  program
    .command('roles')
    .description("print the roles that kubelab's scheduler and controllers need in another cluster")
    .addHelpText(
      'after',
      '\nThey are for the users system:kube-scheduler and system:kube-controller-manager (docs/own-components.md).',
    )
    .addHelpText('after', examples('kubelab roles | kubectl --kubeconfig other.conf apply -f -'))
    .action(async () => {
      const { rolesElsewhere } = await import('@kubelab/apiserver/roles');
      const { yamlText } = await import('@kubelab/api/yaml-text');
      const documents = rolesElsewhere().map((object) => `---\n${yamlText(object).trimEnd()}`);
      for (const line of documents.join('\n').split('\n')) host.terminal.print(line);
    });
};
