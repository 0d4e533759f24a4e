import type { Flags, Network, Peer, Settings, Site, Topology } from './contract.js';
import { type Instance, instancesOf } from './instances.js';

/** A way to run a cluster: as processes, in docker compose, or in Swarm. See `Site` for the meanings. */
export interface Deployment {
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
  readonly pki: string;
  /**
   * Selects how the flags in `peerFlagNames` are passed. Default: `flags`, the command line alone. With
   * `file`, only the instance's file of peers has them, so its command line stays the same when instances are
   * added or removed.
   */
  readonly peersIn?: 'flags' | 'flagsAndFile' | 'file';
}

type Flag = [name: string, value: string | true];

/** Returns the flags that all components have, and then the instance's own. None of them is undefined. */
export function flagsOf(deployment: Deployment, instance: Instance): Flag[] {
  const flags = allFlagsOf(deployment, instance);
  return deployment.peersIn === 'file' ? flags.filter(([flag]) => !peerFlagNames.includes(flag)) : flags;
}

function allFlagsOf(deployment: Deployment, instance: Instance): Flag[] {
  const { name, description } = instance;
  const { peersIn = 'flags' } = deployment;
  const site = siteOf(deployment, instance);
  const flags: Flags = {
    name,
    listen: site.listen('wire'),
    'ca-file': site.keyFile('ca.crt'),
    'cert-file': site.keyFile(`${name}.crt`),
    'key-file': site.keyFile(`${name}.key`),
    'peers-file': peersIn === 'flags' ? undefined : site.keyFile(peersFileOf(name)),
    ...description.flags(site),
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

/** Returns the name of an instance's file in the folder `pki` that has the current values of these flags. */
export const peersFileOf = (name: string): string => `${name}.peers.json`;

/** Returns the content of that file, without its format version. */
export function peerFlagsOf(deployment: Deployment, instance: Instance): Record<string, string | true> {
  return Object.fromEntries(
    allFlagsOf(deployment, instance).filter(([flag]) => peerFlagNames.includes(flag)),
  );
}

/** Returns the bundled program of a kind, relative to the project's root. */
export function programOf(kind: string): string {
  return `dist/${kind}.mjs`;
}

function siteOf(deployment: Deployment, instance: Instance): Site {
  const { topology, network, settings } = deployment;
  const all = instancesOf(topology);
  const peer = (other: Instance, port: string): Peer => ({
    name: other.name,
    kind: other.description.kind,
    address: deployment.address(other, port),
    containerIp: deployment.containerIp(other),
  });
  const serves = ({ name, description }: Instance) =>
    name === instance.name || description.perNode || topology.own?.[name]?.phase === undefined;
  return {
    own: topology.own?.[instance.name] ?? {},
    name: instance.name,
    index: instance.index,
    topology,
    network,
    settings,
    containerIp: deployment.containerIp(instance),
    dataDirectory: deployment.dataDirectory(instance),
    listen: (port) => deployment.listen(instance, port),
    advertised: (port) => deployment.advertised(instance, port),
    published: (port) => deployment.published?.(port) ?? `127.0.0.1:${port}`,
    peers: (kind, port = 'wire') =>
      all
        .filter((other) => other.description.kind === kind && serves(other))
        .map((other) => peer(other, port)),
    others: () => all.filter(({ name }) => name !== instance.name).map((other) => peer(other, 'wire')),
    keyFile: (name) => `${deployment.pki}/${name}`,
  };
}
