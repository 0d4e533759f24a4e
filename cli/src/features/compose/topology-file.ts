// Generates and parses the topology file: a Compose override file with the changes that `kubelab add` and
// `remove` have made to docker-compose.yml.

import {
  asInitialInstances,
  changedTopologyVariable,
  type FileTopology,
  type InstanceOptions,
  serializeTopology,
  topologyOfFile,
} from '@kubelab/supervisor/containers';
import type { Topology } from '@kubelab/topology';
import { buildComponentServices } from './compose-components.js';
import { volumeNames, volumesText, yamlAnchors } from './compose-file.js';
import { identityVolume } from './compose-tools.js';
import { type ComposeService, formatServices } from './yaml-text.js';

const fileHeader = [
  '# The differences between the compose file and the cluster after `./kubelab add` and `remove`, which write this file.',
  '# docs/tasks/compose.md explains it. Your own changes belong in docker-compose.override.yml.',
  '',
].join('\n');

/** The topology file of a cluster with no added or removed components. */
export const emptyTopologyFile = `${fileHeader}services: {}\n`;

/**
 * The services that a topology file names: the components, and the machine-N containers that hold the nodes'
 * networks.
 */
export interface TopologyServices {
  readonly active: readonly string[];
  /** Removed services stay in the file, so that Compose can remove their containers and volumes. */
  readonly removed: readonly string[];
}

export const serviceNames = (topology: Topology): string[] =>
  buildComponentServices(topology).map(({ name }) => name);

/** Returns the services that Compose knows from a compose file and the text of its topology file. */
export function parseTopologyServices(baseTopology: FileTopology, text: string): TopologyServices {
  const readList = (key: string) => new RegExp(`^x-${key}: \\[(.*)\\]\\r?$`, 'm').exec(text)?.[1];
  const parseNames = (list: string | undefined) => list?.match(/[a-z][a-z-]*-\d+/g) ?? [];
  const activeList = readList('active');
  return {
    active: activeList === undefined ? serviceNames(topologyOfFile(baseTopology)) : parseNames(activeList),
    removed: parseNames(readList('removed')),
  };
}

/**
 * Returns the topology file that adapts the base Compose file to the cluster's current components.
 * `previousServices` lists the services of the previous topology file.
 * docs/design/decisions/0005-shapes-in-compose.md has the reasons.
 */
export function generateTopologyFile(
  baseTopology: FileTopology,
  cluster: InstanceOptions,
  previousServices: TopologyServices,
): string {
  const initialInstances = asInitialInstances(cluster);
  const topology = topologyOfFile({ ...initialInstances, nodePorts: baseTopology.nodePorts });
  const baseServices = new Map(
    buildComponentServices(topologyOfFile(baseTopology)).map((service) => [service.name, service]),
  );
  const desiredServices = buildComponentServices(topology);
  const activeNames = desiredServices.map(({ name }) => name);
  const allNames = [
    ...new Set([
      ...baseServices.keys(),
      ...previousServices.active,
      ...previousServices.removed,
      ...activeNames,
    ]),
  ].sort();
  const removedNames = allNames.filter((name) => !activeNames.includes(name));
  // Compose recreates the supervisor's container when its mounts change. Volumes of removed instances stay
  // mounted, so this happens only when an instance with a new name is added.
  const volumes = allNames
    .filter((name) => !baseServices.has(name) && !name.startsWith('machine-'))
    .map(identityVolume);
  const services = [
    {
      name: 'set-up',
      fields: { environment: { [changedTopologyVariable]: serializeTopology(initialInstances) }, volumes },
    },
    { name: 'supervisor', fields: { volumes } },
    ...desiredServices.flatMap((service) => serviceOverride(service, baseServices.get(service.name))),
    ...removedNames.map((name) => buildRemovedService(name, baseServices.has(name))),
  ];
  return `${fileHeader}
x-active: [${activeNames.join(', ')}]
x-removed: [${removedNames.join(', ')}]

${yamlAnchors}
services:
${formatServices(services)}${volumesText(['state', ...volumeNames(services)])}`;
}

/**
 * Returns what the topology file must add to the compose file's service, `baseService`. Only the command and
 * the volumes can differ, when an instance was added again with another size or program.
 */
function serviceOverride(
  desiredService: ComposeService,
  baseService: ComposeService | undefined,
): ComposeService[] {
  if (baseService === undefined) return [desiredService];
  const { command, volumes } = desiredService.fields;
  return String(command) === String(baseService.fields.command)
    ? []
    : [{ name: desiredService.name, fields: { command, volumes } }];
}

function buildRemovedService(name: string, isInBaseFile: boolean): ComposeService {
  return {
    name,
    fields: {
      image: `\${KUBELAB_IMAGE:-kubelab/kubelab}`,
      profiles: ['removed'],
      restart: 'no',
      entrypoint: ['sh', '-c', `echo ${name} was removed from the cluster`],
      network_mode: isInBaseFile ? undefined : 'none',
    },
  };
}
