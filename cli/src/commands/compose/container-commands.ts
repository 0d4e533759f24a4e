import { defaultMembers, defaultNodes, proxyModes, runtimeNames } from '@kubelab/supervisor/cluster';
import { type Command, Option } from 'commander';
import type { CommandHost } from '../../command-line/command-host.js';
import { wholeNumber } from '../../command-line/option-values.js';
import type { ContainerOptions } from './set-up-containers.js';
import type { SuperviseOptions } from './supervise-containers.js';

/** Adds the hidden commands that services of docker-compose.yml run. */
export function addCommandsInContainers(program: Command, host: CommandHost, data: () => string): void {
  addSetUpContainers(program, host, data);
  addSuperviseContainers(program, host, data);
}

function addPort(text: string, known: Readonly<Record<string, number>>): Record<string, number> {
  const [usual = '', port = ''] = text.split('=');
  return { ...known, [wholeNumber(usual)]: wholeNumber(port) };
}

function addSetUpContainers(program: Command, host: CommandHost, data: () => string): void {
  program
    .command('set-up-containers', { hidden: true })
    .description('write certificates and kubeconfig for docker compose')
    .requiredOption('--net <a.b.c>', "first three numbers of the containers' network")
    .requiredOption('--port <port>', 'of the endpoint on this machine', wholeNumber)
    .option('--port-prefix <digit>', 'the first digit of all ports on this machine', '')
    .option('--published <default=port>', 'the number of a port on this machine', addPort, {})
    .requiredOption('--kubeconfig <file>', 'where the kubeconfig goes')
    .option('--folder <path>', "the machine's name for the kubeconfig's folder, which gets `compose`")
    .option('--owner-of <file>', 'a file whose owner becomes the owner of the kubeconfig and its folder')
    .option('--nodes <n>', 'nodes', wholeNumber, defaultNodes)
    .option('--members <n>', 'members of the store', wholeNumber, defaultMembers)
    .option('--address <ip>', 'where this machine publishes the endpoint and the page', '127.0.0.1')
    .option('--identities <directory>', "a folder below it for each component's own certificates and keys")
    .option('--any-address', 'for the Swarm stack, whose containers have no fixed addresses', false)
    .addOption(
      new Option('--runtime <name>', 'how nodes run pods; empty: as before').choices([...runtimeNames, '']),
    )
    .option('--nodes-folder <directory>', 'where the nodes read their runtime')
    .addOption(new Option('--proxy-mode <mode>', 'of the kube-proxies').choices(proxyModes))
    .action(async (options: Omit<ContainerOptions, 'kubeconfigPath'> & { kubeconfig: string }) => {
      const { setUpContainers } = await import('./set-up-containers.js');
      await setUpContainers(host, data(), { ...options, kubeconfigPath: options.kubeconfig });
    });
}

function addSuperviseContainers(program: Command, host: CommandHost, data: () => string): void {
  program
    .command('supervise-containers', { hidden: true })
    .description('answer status, kill and the like for docker compose, and print the welcome')
    .requiredOption('--net <a.b.c>', "first three numbers of the containers' network")
    .requiredOption('--identities <directory>', "has a folder with each component's certificates and keys")
    .option('--reshapes', 'the components follow their files of peers, so the shape can change', false)
    .action(async (options: SuperviseOptions) => {
      const { superviseContainers } = await import('./supervise-containers.js');
      await superviseContainers(host, data(), options);
    });
}
