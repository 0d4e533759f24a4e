import {
  type ComponentKind,
  flagsOf,
  type Instance,
  instancesOf,
  localPort,
  parseInstanceName,
  programPathOf,
  publishedNodePorts,
} from '@kubelab/topology';
import type { Address } from '@kubelab/world';
import { local, ports } from './addresses.js';
import { type ClusterOptions, topologyOf } from './cluster-options.js';
import { containerAddress, supervisorContainerAddress } from './container-layout.js';
import { processLayoutOf } from './process-layout.js';
import { addressFromHost, publishedPort } from './published-ports.js';

export type { ComponentKind };

/** A process of the cluster: its program and addresses. */
export interface ComponentSpec {
  readonly name: string;
  readonly kind: ComponentKind;
  /** The compiled entry point, relative to the project's root. */
  readonly entry: string;
  /** Empty for a container, which Docker starts. */
  readonly args: readonly string[];
  /**
   * The address of the component's RPC (wire protocol) server, which serves the debug service and the
   * component's own API, if any.
   */
  readonly listen: Address;
  /**
   * All ports that the component uses on 127.0.0.1. They are checked before the start, so that an error can
   * name a port that is in use.
   */
  readonly ports: readonly number[];
}

/**
 * Returns all components of the cluster in the order of the status table. Pure: the
 * same options give the same list.
 */
export function components(options: ClusterOptions): ComponentSpec[] {
  if (options.simulatedAddresses !== undefined)
    return [...options.simulatedAddresses].flatMap(([name, listen]) => {
      const kind = parseInstanceName(name)?.description.kind;
      return kind === undefined
        ? []
        : [{ name, kind, listen, entry: programPathOf(kind), args: [], ports: [] }];
    });
  const layout = processLayoutOf(options);
  return instancesOf(topologyOf(options)).map((instance) => {
    const { name, description } = instance;
    const commonFields = { name, kind: description.kind, entry: programPathOf(description.kind) };
    if (options.containers === true)
      return { ...commonFields, args: [], listen: reachableAddress(options, instance, 'wire'), ports: [] };
    const flags = flagsOf(layout, instance).flatMap(([flag, value]) =>
      value === true ? [`--${flag}`] : [`--${flag}`, value],
    );
    return {
      ...commonFields,
      args: [...flags, '--log-file', `${options.dataDirectory}/logs/${name}.log`, '--exit-with-parent'],
      listen: local(localPort(instance, 'wire', options.port)),
      ports: Object.keys(description.ports).map((port) => localPort(instance, port, options.port)),
    };
  });
}

export function addressesOf(options: ClusterOptions, kind: ComponentKind): Address[] {
  return components(options).flatMap((spec) => (spec.kind === kind ? [spec.listen] : []));
}

/** Whether commands run in a container on the cluster's Docker network. */
export const runsInContainerNetwork = ({ containers, fromMachine }: ClusterOptions): boolean =>
  containers === true && fromMachine !== true;

/** Returns the address at which this process reaches a port of a component. */
export function reachableAddress(options: ClusterOptions, instance: Instance, port: string): Address {
  return runsInContainerNetwork(options)
    ? containerAddress(instance, port)
    : addressFromHost(options, instance, port);
}

/**
 * Returns the address of the API endpoint (the apiservers' load balancer), or that of an apiserver while a
 * manually built cluster (`kubelab by-hand`) has no API endpoint yet.
 */
export function kubectlAddress(options: ClusterOptions): Address {
  const instances = instancesOf(topologyOf(options));
  const firstOfKind = (kind: ComponentKind) => instances.find(({ description }) => description.kind === kind);
  const [endpoint, apiserver] = [firstOfKind('endpoint'), firstOfKind('apiserver')];
  if (endpoint !== undefined) return reachableAddress(options, endpoint, 'api');
  return apiserver === undefined ? local(options.port) : reachableAddress(options, apiserver, 'secure');
}

export function supervisorAddress(options: ClusterOptions): Address {
  if (options.containers !== true)
    return options.simulatedAddresses?.get('supervisor') ?? ports(options.port).supervisor;
  return runsInContainerNetwork(options)
    ? supervisorContainerAddress
    : local(publishedPort(options, supervisorContainerAddress.port));
}

/** Returns the URL that kubectl uses on the host. */
export const apiUrl = ({ published, port }: ClusterOptions): string =>
  `https://${published?.address ?? '127.0.0.1'}:${port}`;

/** Returns the address at which this process reaches a NodePort of docker compose, if it is published. */
export function nodePortAddress(options: ClusterOptions, port: number | undefined): Address | undefined {
  const ranges = publishedNodePorts(topologyOf(options));
  if (port === undefined || !ranges.some(({ first, last }) => first <= port && port <= last))
    return undefined;
  if (runsInContainerNetwork(options)) return { host: 'load-balancer-0', port };
  return local(publishedPort(options, port));
}
