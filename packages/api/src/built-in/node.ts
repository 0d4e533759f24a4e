// Defines the Node and Lease kinds: their names, validation and `kubectl get` columns.

import type { Lease, Node } from '../generated/types.js';
import { ageColumn, column, nameColumn, noneText, wideOnly } from '../printing/column.js';
import { leaseValidator, nodeValidator } from '../validate/cluster/node.js';
import { nodeWarner } from '../warnings/cluster.js';
import type { BuiltInKind } from './contract.js';

function nodeAddress(object: Node, type: string): string {
  return object.status?.addresses?.find((address) => address.type === type)?.address ?? noneText;
}

function nodeStatus(object: Node): string {
  const readyCondition = object.status?.conditions?.find((condition) => condition.type === 'Ready');
  const state =
    readyCondition === undefined ? 'Unknown' : readyCondition.status === 'True' ? 'Ready' : 'NotReady';
  return object.spec?.unschedulable === true ? `${state},SchedulingDisabled` : state;
}

function nodeRoles(object: Node): string {
  const prefix = 'node-role.kubernetes.io/';
  const roles = Object.keys(object.metadata.labels ?? {})
    .filter((label) => label.startsWith(prefix))
    .map((label) => label.slice(prefix.length));
  const uniqueRoles = new Set([...roles, object.metadata.labels?.['kubernetes.io/role']].filter(Boolean));
  return [...uniqueRoles].sort().join(',') || noneText;
}

function kernelVersion(object: Node): string {
  return object.status?.nodeInfo?.kernelVersion || '<unknown>';
}

function kernelAndArchitecture(object: Node): string {
  const architecture = object.status?.nodeInfo?.architecture;
  return architecture ? `${kernelVersion(object)} (${architecture})` : kernelVersion(object);
}

export const node: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'Node',
  shortNames: ['no'],
  validator: nodeValidator,
  warner: nodeWarner,
  columns: [
    nameColumn,
    column<Node>('Status', nodeStatus),
    column<Node>('Roles', nodeRoles),
    ageColumn,
    column<Node>('Version', (object) => object.status?.nodeInfo?.kubeletVersion ?? ''),
    column<Node>('Internal-IP', (object) => nodeAddress(object, 'InternalIP'), wideOnly),
    column<Node>('External-IP', (object) => nodeAddress(object, 'ExternalIP'), wideOnly),
    column<Node>('OS-Image', (object) => object.status?.nodeInfo?.osImage || '<unknown>', wideOnly),
    column<Node>('Kernel-Version', kernelVersion, { ...wideOnly, featureGate: 'PlainKernelVersionColumn' }),
    column<Node>('Kernel-Version', kernelAndArchitecture, {
      ...wideOnly,
      featureGate: 'NodeArchitectureColumn',
    }),
    column<Node>(
      'Container-Runtime',
      (object) => object.status?.nodeInfo?.containerRuntimeVersion || '<unknown>',
      wideOnly,
    ),
  ],
};

export const lease: BuiltInKind = {
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  createOnUpdate: true,
  requiresResourceVersion: true,
  validator: leaseValidator,
  columns: [nameColumn, column<Lease>('Holder', ({ spec }) => spec?.holderIdentity ?? ''), ageColumn],
};
