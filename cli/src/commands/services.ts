import type { ServicesOptions } from '../actions/access/services.js';
import { resolveObjectNamespace } from '../features/kubeconfig/chosen-namespace.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';

export const addServicesCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('services')
    .description('list the URLs of NodePorts, load balancers and Ingresses on this machine')
    .argument('[name]', 'only this Service or Ingress; exits with 1 if it has no URL')
    .option('-n, --namespace <namespace>', "namespace to list (default: kubectl's current namespace)")
    .option('-A, --all-namespaces', 'list all namespaces', false)
    .addOption(outputOption('table'))
    .addHelpText('after', examples('kubelab services', 'kubelab services web -o json', 'kubelab services -A'))
    .action(
      async (
        name: string | undefined,
        options: Omit<ServicesOptions, 'name' | 'namespace'> & { namespace?: string },
      ) => {
        const { printServiceUrls } = await import('../actions/access/services.js');
        const objectNames =
          name === undefined || options.allNamespaces ? [] : [`service/${name}`, `ingress/${name}`];
        const namespace = await resolveObjectNamespace(
          host,
          getDataDirectory(),
          options.namespace,
          objectNames,
        );
        await withExitCode(printServiceUrls(host, getDataDirectory(), { ...options, name, namespace }));
      },
    );
};
