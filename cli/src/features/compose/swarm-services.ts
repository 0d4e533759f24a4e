import { containerLayoutOf, containerRanges, defaultPort } from '@kubelab/supervisor/cluster';
import { type SwarmContainer, swarmContainers } from '@kubelab/supervisor/containers';
import {
  type ClusterLayout,
  flagsOf,
  type Instance,
  localPort,
  programPathOf,
  type Topology,
} from '@kubelab/topology';
import { tuningExpressions } from '../settings/tuning.js';
import { versionFile } from '../settings/version-choice.js';
import type { ComposeService } from './yaml-text.js';

/** deploy/swarm/run.sh replaces this placeholder with the container's address. */
const ipPlaceholder = 'OWN_IP';
/** run.sh also replaces this path with the content of the file. */
const versionPath = `/pki/${versionFile}`;

/**
 * The key file and flags for signing certificates. The stack omits them, because the CA key is not uploaded
 * to Swarm.
 */
const caSigning = { file: 'ca.key', flags: /^cluster-signing-/ };

const settings = {
  ...tuningExpressions,
  runtime: `\${KUBELAB_RUNTIME:-restricted}`,
  clusterCidr: containerRanges.clusterCidr,
};

/** Returns the services of the generated Docker Swarm stack, deploy/swarm/stack.yml. */
export function buildSwarmServices(topology: Topology): ComposeService[] {
  const layout = containerLayoutOf(
    { ...topology, kubernetesVersion: versionPath },
    { containerIp: () => ipPlaceholder, nodeIp: () => ipPlaceholder, settings },
  );
  return swarmContainers(topology).map((container) => buildService(layout, container));
}

/** Returns the files of the folder `pki` that a container needs. */
export function keyFilesOf({ components }: SwarmContainer): string[] {
  const files = components.flatMap(({ name, description }) => [
    'ca.crt',
    `${name}.crt`,
    `${name}.key`,
    ...(description.identity.sharedKeys ?? []),
  ]);
  return [...new Set(files), versionFile].filter((file) => file !== caSigning.file);
}

/** deploy/swarm/secrets.sh creates the secrets with these names. */
export const secretName = (file: string): string => `kubelab-${file}`;

/** Returns the component whose volume is the container's /data. */
export function volumeOwner({ name, components }: SwarmContainer): Instance | undefined {
  const [owner, secondOwner] = components.filter(({ description }) => description.container.hasDataVolume);
  if (secondOwner !== undefined)
    throw new Error(`${owner?.name} and ${secondOwner.name} cannot share /data of ${name}`);
  return owner;
}

function buildService(layout: ClusterLayout, container: SwarmContainer): ComposeService {
  const { name, machine, components } = container;
  const [mainComponent] = components;
  const command = components.flatMap((instance) => ['--', ...commandOf(layout, instance)]).slice(1);
  const needsRunScript =
    components.length > 1 ||
    command.some((argument) => argument.includes(ipPlaceholder) || argument.endsWith(versionPath));
  const capabilities = components.flatMap(({ description }) => description.container.capabilities ?? []);
  const owner = volumeOwner(container);
  return {
    name,
    comment: commentOf(container),
    fields: {
      '<<': '*component',
      entrypoint: needsRunScript ? ['deploy/swarm/run.sh'] : undefined,
      command,
      cap_add: undefinedIfEmpty([...new Set(capabilities)]),
      secrets: keyFilesOf(container).map((file) => ({ source: secretName(file), target: `/pki/${file}` })),
      volumes: owner && [`${owner.name}:/data`],
      ports: undefinedIfEmpty(components.flatMap(publishedPorts)),
      healthcheck: { '<<': '*health', test: ['CMD', 'deploy/healthy.sh', mainComponent.name, 'running'] },
      deploy: { '<<': '*deploy', placement: { constraints: [`node.labels.kubelab == ${machine}`] } },
    },
  };
}

function commentOf({ components }: SwarmContainer): string[] {
  const [{ index, description }] = components;
  if (components.length > 1) return [`Contains ${components.map(({ name }) => name).join(', ')}.`];
  return index === 0 ? [description.about] : [];
}

function commandOf(layout: ClusterLayout, instance: Instance): string[] {
  const flags = flagsOf(layout, instance)
    .filter(([flag]) => !caSigning.flags.test(flag))
    .map(([flag, value]) => (value === true ? `--${flag}` : `--${flag}=${value}`));
  return [programPathOf(instance.description.kind), ...flags];
}

/**
 * Swarm publishes on all networks, so the stack has only the ports that are meant for other machines.
 * Instances of one kind run on different machines, so they can all use the same port.
 */
function publishedPorts(instance: Instance): object[] {
  return Object.entries(instance.description.ports)
    .filter(([, { isExposed }]) => isExposed)
    .map(([name, { containerPort, envVariable }]) => {
      const port = localPort({ ...instance, index: 0 }, name, defaultPort);
      const published = envVariable === undefined ? port : `\${${envVariable}:-${port}}`;
      return { target: containerPort, published, mode: 'host' };
    });
}

function undefinedIfEmpty<Item>(items: readonly Item[]): readonly Item[] | undefined {
  return items.length === 0 ? undefined : items;
}
