import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';
import { choiceParser } from '../host/option-values.js';

export const addEnvCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('env')
    .description('print the shell exports that kubectl or etcdctl needs, or a configuration for Prometheus')
    .argument(
      '[for]',
      'kubectl, etcdctl or prometheus',
      choiceParser(['kubectl', 'etcdctl', 'prometheus']),
      'kubectl',
    )
    .addHelpText(
      'after',
      examples(
        'eval "$(kubelab env)"',
        'eval "$(kubelab env etcdctl)"',
        'kubelab env prometheus > prometheus.yml',
      ),
    )
    .action(async (tool: 'kubectl' | 'etcdctl' | 'prometheus') => {
      if (tool === 'prometheus') {
        const { printPrometheusConfig } = await import('../actions/access/env-prometheus.js');
        return printPrometheusConfig(host, getDataDirectory());
      }
      const { printEnv } = await import('../actions/access/env.js');
      return printEnv(host, getDataDirectory(), tool);
    });
};
