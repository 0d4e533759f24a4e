// The components, flags and paths of a by-hand cluster, which the user assembles one component at a time with
// `kubelab by-hand`.

import { relative } from 'node:path';
import {
  type ClusterOptions,
  defaultMembers,
  defaultNodes,
  processLayoutOf,
  topologyOf,
} from '@kubelab/supervisor/cluster';
import { instanceNumbers, withInstanceNumbers } from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import { type ClusterLayout, componentKinds, flagsOf, type Instance, instancesOf } from '@kubelab/topology';

/** The node that runs the control plane as static pods. */
export const firstNodeName = 'node-1';
export const firstMemberName = 'etcd-raft-0';
export const controlPlaneKinds: readonly string[] = [
  'etcd-raft',
  'apiserver',
  'controller-manager',
  'scheduler',
];

export function emptyCluster(port: number, dataDirectory: string): ClusterOptions {
  // `numbers` lists the instances of each kind, such as [0, 1] for apiserver-0 and apiserver-1.
  const numbers = Object.fromEntries(componentKinds.map((kind) => [kind, []]));
  const counts = { nodes: 0, members: 0, hollowNodes: 0 };
  return { port, dataDirectory, runtime: 'restricted', byHand: true, numbers, ...counts };
}

/** Returns the cluster with all components of `kubelab up`, except chaos-0, which needs a supervisor. */
export function withAllComponents(cluster: ClusterOptions): ClusterOptions {
  // `own` holds the settings of individual instances, which are dropped here.
  return { ...cluster, nodes: defaultNodes, members: defaultMembers, numbers: { chaos: [] }, own: undefined };
}

export const possibleInstances = (cluster: ClusterOptions): Instance[] =>
  instancesOf(topologyOf(withAllComponents(cluster)));

export const addedInstances = (cluster: ClusterOptions): Instance[] => instancesOf(topologyOf(cluster));

export const isAdded = (cluster: ClusterOptions, name: string): boolean =>
  addedInstances(cluster).some((instance) => instance.name === name);

/** Throws UsageError if a by-hand cluster cannot have a component of that name. */
export function requireInstance(cluster: ClusterOptions, name: string): Instance {
  const instances = possibleInstances(cluster);
  const match = instances.find((instance) => instance.name === name);
  if (match !== undefined) return match;
  const validNames = instances.map((instance) => instance.name).join(', ');
  throw new UsageError(`unknown component '${name}'; choose from: ${validNames}`, 2);
}

export function withInstance(
  cluster: ClusterOptions,
  { description: { kind }, index }: Instance,
): ClusterOptions {
  return withInstanceNumbers(cluster, kind, [...new Set([...instanceNumbers(cluster, kind), index])]);
}

export function layoutOf(cluster: ClusterOptions): ClusterLayout {
  const defaultLayout = processLayoutOf(cluster);
  return {
    ...defaultLayout,
    peerFlagsMode: 'flagsAndFile',
    settings: { ...defaultLayout.settings, supervisor: undefined },
  };
}

export type Flag = readonly [name: string, value: string | true];

export interface LaunchOptions {
  /**
   * The working directory of components. Paths in flags are made relative to this directory, to keep command
   * lines short.
   */
  readonly root: string;
  /** Replaces 127.0.0.1 for the dashboard, so that a container can publish it. */
  readonly dashboardHost?: string | undefined;
}

export function shortPath(root: string, path: string): string {
  return path.startsWith(`${root}/`) ? relative(root, path) : path;
}

/** Returns the flags for a process that is started in `root`. */
export function buildComponentFlags(
  cluster: ClusterOptions,
  instance: Instance,
  options: LaunchOptions,
): Flag[] {
  const defaultLayout = layoutOf(cluster);
  const layout: ClusterLayout = {
    ...defaultLayout,
    pkiDirectory: shortPath(options.root, defaultLayout.pkiDirectory),
    dataDirectory: (component) => shortPath(options.root, defaultLayout.dataDirectory(component)),
    listen: (component, port) => {
      const address = defaultLayout.listen(component, port);
      const isDashboardHttp = component.description.kind === 'dashboard' && port === 'plain';
      return isDashboardHttp && options.dashboardHost
        ? address.replace('127.0.0.1', options.dashboardHost)
        : address;
    },
  };
  return flagsOf(layout, instance);
}

/** Uses the `--flag=value` form, so that a flag with an empty value is still a single argument. */
export const formatFlag = ([name, value]: Flag): string =>
  value === true ? `--${name}` : `--${name}=${value}`;

export const manifestFolder = ({ dataDirectory }: ClusterOptions): string =>
  `${dataDirectory}/${firstNodeName}/manifests`;

export const manifestPath = (cluster: ClusterOptions, name: string): string =>
  `${manifestFolder(cluster)}/${name}.yaml`;
