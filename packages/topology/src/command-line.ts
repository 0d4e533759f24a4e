// Builds the command-line flags of each component instance from its description and the cluster's layout.

import type { Flags, InstanceContext, Network, Peer, Settings, Topology } from './contract.js';
import { type Instance, instancesOf } from './instances.js';

/**
 * A way to run a cluster: as processes, in docker compose, or in Swarm. The members are documented on
 * `InstanceContext` in contract.ts.
 */
export interface ClusterLayout {
  readonly topology: Topology;
  readonly network: Network;
  readonly settings: Settings;
  listen(instance: Instance, port: string): string;
  /** Returns the HOST:PORT that other components call. */
  address(instance: Instance, port: string): string;
  advertised(instance: Instance, port: string): string;
  /** Default: the same port of 127.0.0.1. */
  published?(port: number): string;
  containerIp(instance: Instance): string | undefined;
  dataDirectory(instance: Instance): string;
  /** The folder of certificates and keys. */
  readonly pkiDirectory: string;
  /**
   * Selects how the flags in `peerFlagNames` are passed. Default: `flags`, the command line alone. With
   * `file`, these flags appear only in the instance's peers file (`peersFileOf`), so its command line stays
   * the same when instances are added or removed.
   */
  readonly peerFlagsMode?: 'flags' | 'flagsAndFile' | 'file';
}

type Flag = [name: string, value: string | true];

/**
 * Returns an instance's flags: first the common flags, then those specific to its kind. Unset flags are
 * omitted.
 */
export function flagsOf(layout: ClusterLayout, instance: Instance): Flag[] {
  const flags = allFlagsOf(layout, instance);
  return layout.peerFlagsMode === 'file' ? flags.filter(([flag]) => !peerFlagNames.includes(flag)) : flags;
}

function allFlagsOf(layout: ClusterLayout, instance: Instance): Flag[] {
  const { name, description } = instance;
  const { peerFlagsMode = 'flags' } = layout;
  const context = createInstanceContext(layout, instance);
  const flags: Flags = {
    name,
    listen: context.listenAddress('wire'),
    'ca-file': context.pkiFile('ca.crt'),
    'cert-file': context.pkiFile(`${name}.crt`),
    'key-file': context.pkiFile(`${name}.key`),
    'peers-file': peerFlagsMode === 'flags' ? undefined : context.pkiFile(peersFileOf(name)),
    ...description.flags(context),
  };
  return Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [] : [[flag, value]]));
}

/** The flags whose values change when instances are added or removed, or when the cluster is upgraded. */
export const peerFlagNames: readonly string[] = [
  'apiserver',
  'cluster-dns-endpoints',
  'components',
  'etcd-servers',
  'forward',
  'has-standby',
  'initial-cluster',
  'initial-cluster-state',
  'kubernetes-version',
  'nodes',
  'peers',
];

/**
 * Returns the name of an instance's peers file. The file is in the `pkiDirectory` folder and has the current
 * values of `peerFlagNames`.
 */
export const peersFileOf = (name: string): string => `${name}.peers.json`;

/** Returns the content of an instance's peers file, without its format version. */
export function peerFlagsOf(layout: ClusterLayout, instance: Instance): Record<string, string | true> {
  return Object.fromEntries(allFlagsOf(layout, instance).filter(([flag]) => peerFlagNames.includes(flag)));
}

/** Returns the bundled program of a kind, relative to the project's root. */
export function programPathOf(kind: string): string {
  return `dist/${kind}.mjs`;
}

function createInstanceContext(layout: ClusterLayout, instance: Instance): InstanceContext {
  const { topology, network, settings } = layout;
  const instances = instancesOf(topology);
  const toPeer = (other: Instance, port: string): Peer => ({
    name: other.name,
    kind: other.description.kind,
    address: layout.address(other, port),
    containerIp: layout.containerIp(other),
  });
  // `topology.own` holds per-instance settings. `phase` is set while an instance is being added, removed or
  // replaced.
  const isActivePeer = ({ name, description }: Instance) =>
    name === instance.name || description.perNode || topology.own?.[name]?.phase === undefined;
  return {
    instanceSettings: topology.own?.[instance.name] ?? {},
    name: instance.name,
    index: instance.index,
    topology,
    network,
    settings,
    containerIp: layout.containerIp(instance),
    dataDirectory: layout.dataDirectory(instance),
    listenAddress: (port) => layout.listen(instance, port),
    advertisedAddress: (port) => layout.advertised(instance, port),
    publishedAddress: (port) => layout.published?.(port) ?? `127.0.0.1:${port}`,
    peers: (kind, port = 'wire') =>
      instances
        .filter((other) => other.description.kind === kind && isActivePeer(other))
        .map((other) => toPeer(other, port)),
    otherInstances: () =>
      instances.filter(({ name }) => name !== instance.name).map((other) => toPeer(other, 'wire')),
    pkiFile: (name) => `${layout.pkiDirectory}/${name}`,
  };
}
