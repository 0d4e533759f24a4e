import type { AddCommands } from '../../command-line/command-host.js';
import { examples, outputOption } from '../../command-line/help.js';
import { chosenNamespace } from '../../command-line/namespace-option.js';
import type { ServicesOptions } from './services.js';

export const addServices: AddCommands = (program, host, data, withCode) => {
  program
    .command('services')
    .description('list the URLs at which this machine reaches NodePorts, load balancers and Ingresses')
    .argument('[name]', 'only this Service or Ingress; exits with 1 if it has no URL')
    .option('-n, --namespace <namespace>', "namespace to list (default: that of kubectl's context)")
    .option('-A, --all-namespaces', 'list all namespaces', false)
    .addOption(outputOption('table'))
    .addHelpText('after', examples('kubelab services', 'kubelab services web -o json', 'kubelab services -A'))
    .action(
      async (
        name: string | undefined,
        options: Omit<ServicesOptions, 'name' | 'namespace'> & { namespace?: string },
      ) => {
        const { services } = await import('./services.js');
        const namespace = await chosenNamespace(host, data(), options.namespace);
        await withCode(services(host, data(), { ...options, name, namespace }));
      },
    );
};
