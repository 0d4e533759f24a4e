import { defaultMembers, defaultNodes, proxyModes, runtimeChoices } from '@kubelab/supervisor/cluster';
import { Option } from 'commander';
import type { ContainerOptions } from '../../features/compose/set-up-files.js';
import type { AddCommand } from '../../flags/add-command.js';
import { parseWholeNumber } from '../../host/option-values.js';

function collectPortMapping(
  text: string,
  mappings: Readonly<Record<string, number>>,
): Record<string, number> {
  const [defaultPort = '', hostPort = ''] = text.split('=');
  return { ...mappings, [parseWholeNumber(defaultPort)]: parseWholeNumber(hostPort) };
}

/** Registers the internal command that the one-shot `set-up` service of docker-compose.yml runs. */
export const addSetUpContainersCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('set-up-containers', { hidden: true })
    .description('write certificates and kubeconfig for docker compose')
    .requiredOption('--net <a.b.c>', 'first three octets of the container network')
    .requiredOption('--port <port>', 'port of the API endpoint on this machine', parseWholeNumber)
    .option('--port-prefix <digit>', 'the first digit of all ports on this machine', '')
    .option('--published <default=port>', 'the number of a port on this machine', collectPortMapping, {})
    .requiredOption('--kubeconfig <file>', 'where to write the kubeconfig')
    .option('--folder <path>', "host path of the kubeconfig's directory")
    .option('--owner-of <file>', 'a file whose owner becomes the owner of the kubeconfig and its folder')
    .option('--nodes <n>', 'nodes', parseWholeNumber, defaultNodes)
    .option('--members <n>', 'number of etcd members', parseWholeNumber, defaultMembers)
    .option(
      '--address <ip>',
      'address on which this machine publishes the API and the dashboard',
      '127.0.0.1',
    )
    .option('--identities <directory>', "parent directory for each component's certificates and keys")
    .option('--any-address', 'for the Swarm stack, whose containers have no fixed addresses', false)
    .addOption(
      new Option('--runtime <name>', 'how nodes run pods (default: unchanged)').choices([
        ...runtimeChoices,
        '',
      ]),
    )
    .option('--nodes-folder <directory>', 'where the nodes read their runtime')
    .addOption(new Option('--proxy-mode <mode>', 'proxy mode of kube-proxy').choices(proxyModes))
    .action(async (options: Omit<ContainerOptions, 'kubeconfigPath'> & { kubeconfig: string }) => {
      const { setUpContainers } = await import('../../actions/compose/set-up-containers.js');
      await setUpContainers(host, getDataDirectory(), { ...options, kubeconfigPath: options.kubeconfig });
    });
};
