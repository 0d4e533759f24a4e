import { win32 } from 'node:path';
import {
  composeLayoutOf,
  fixedIp,
  machineIp,
  machineName,
  networkPrefixExpression,
  publishedPorts,
} from '@kubelab/supervisor/cluster';
import {
  type ClusterLayout,
  descriptions,
  type ExtraMount,
  extraMountPathOf,
  flagsOf,
  hostNodeOf,
  type Instance,
  instancesOf,
  mountedPathOf,
  nameOf,
  programPathOf,
  type Topology,
} from '@kubelab/topology';
import { tuningExpressions } from '../settings/tuning.js';
import {
  fieldsOnMachine,
  hostMountSecurityOptions,
  joinGateEntrypoint,
  machineService,
  nodeSettings,
  nodesVolume,
} from './compose-nodes.js';
import { firstKinds, startsFirst, startsLater } from './start-order.js';
import type { ComposeService } from './yaml-text.js';

const settings = {
  ...nodeSettings,
  ...tuningExpressions,
  proxyMode: `\${KUBELAB_PROXY_MODE:-userspace}`,
  dnsUpstream: `\${KUBELAB_DNS_UPSTREAM:-}`,
};

/**
 * Returns the docker-compose.yml service of each component, plus a machine-N service that holds each node's
 * network namespace. A service's definition is independent of the other components, so that Compose does not
 * recreate it when the topology changes.
 */
export function buildComponentServices(topology: Topology): ComposeService[] {
  const layout = composeLayoutOf(topology, settings);
  const instances = instancesOf(topology);
  const instancesOn = (node: number | undefined) =>
    instances.filter((instance) => hostNodeOf(instance) === node);
  const serviceOf = (instance: Instance) => buildComponentService(layout, instance);
  const nodeNumbers = [...new Set(instances.flatMap((instance) => hostNodeOf(instance) ?? []))].sort(
    (a, b) => a - b,
  );
  return [
    ...instancesOn(undefined).map(serviceOf),
    ...nodeNumbers.flatMap((node) => [
      machineService(
        node,
        networkFields(
          topology,
          machineName(node),
          machineIp(networkPrefixExpression, node),
          instancesSharingNetwork(node),
        ),
      ),
      ...instancesOn(node).map(serviceOf),
    ]),
  ];
}

/**
 * Returns the instances that can share a node's network. The node's machine-N container publishes their
 * ports.
 */
function instancesSharingNetwork(node: number): Instance[] {
  return descriptions
    .filter(({ container }) => container.ipLastByte === 'machine')
    .map((description) => {
      const index = description.perNode ? node : node - 1;
      return { name: nameOf(description, index), index, description };
    });
}

function buildComponentService(layout: ClusterLayout, instance: Instance): ComposeService {
  const { name, index, description } = instance;
  const { hasDataVolume, capabilities, envVariables } = description.container;
  const machineNumber = hostNodeOf(instance);
  // `own` holds per-instance settings. `program` is a user's executable that replaces kubelab's component.
  const { program, extraMounts = [] } = layout.topology.own?.[name] ?? {};
  const volumes: unknown[] = [`pki-${name}:/pki:ro`, ...(hasDataVolume ? [`${name}:/data`] : [])];
  if (program !== undefined) volumes.push(`./${program.path}:${mountedPathOf(program)}:ro`);
  volumes.push(`${nodesVolume}:ro`, ...extraMounts.map(buildBindMount));
  const flags = flagsOf(layout, instance).map(([flag, value]) =>
    value === true ? `--${flag}` : `--${flag}=${value}`,
  );
  return {
    name,
    comment: index === (description.perNode ? 1 : 0) ? [description.about] : [],
    fields: {
      '<<': '*component',
      entrypoint: joinGateEntrypoint(name),
      command: [programPathOf(description.kind), ...flags],
      healthcheck: { '<<': '*health', test: ['CMD', 'deploy/healthy.sh', name] },
      volumes,
      cap_add: capabilities,
      ...(program === undefined ? {} : { security_opt: hostMountSecurityOptions }),
      ...(envVariables === undefined ? {} : { environment: buildEnvironment(envVariables) }),
      ...(machineNumber === undefined
        ? networkFields(layout.topology, name, fixedIp(networkPrefixExpression, instance), [instance])
        : fieldsOnMachine(machineNumber, instance, volumes)),
      // Components wait for their dependencies at runtime instead of listing them here. Otherwise `docker
      // compose start NAME` would also start containers that the user stopped on purpose.
      depends_on: firstKinds.includes(description.kind) ? startsFirst : startsLater,
    },
  };
}

/** Uses the long syntax, in which a path may contain colons. */
function buildBindMount({ hostPath, readOnly }: ExtraMount, index: number) {
  const source = (win32.isAbsolute(hostPath) ? hostPath : `./${hostPath}`).split('$').join('$$');
  return { type: 'bind', source, target: extraMountPathOf(index), read_only: readOnly === true };
}

function buildEnvironment(variables: readonly string[]): Record<string, string> {
  return { '<<': '*environment', ...Object.fromEntries(variables.map((name) => [name, `\${${name}:-}`])) };
}

/**
 * Sets `hostname`, which still resolves after `docker network connect`. That command drops the service's DNS
 * alias.
 */
function networkFields(topology: Topology, name: string, ip: string, components: readonly Instance[]) {
  return {
    hostname: name,
    networks: { cluster: { ipv4_address: ip } },
    ports: components.flatMap((instance) => publishedPorts(instance, topology)),
  };
}
