import {
  addQuantities,
  formatAge,
  type Lease,
  leaseKind,
  type Node,
  type NodeCondition,
  type Pod,
  podKind,
  podResources,
  quantityValue,
} from '@kubelab/api';
import type { Session } from '../session.js';
import {
  formatPairs,
  indentLines,
  type Lines,
  labelLines,
  listLines,
  nameLines,
  none,
  optionalLine,
  section,
  table,
  timeText,
} from './layout.js';
import { listRelated } from './related.js';

const rolePrefix = 'node-role.kubernetes.io/';
const systemFields = [
  ['Machine ID', 'machineID'],
  ['System UUID', 'systemUUID'],
  ['Boot ID', 'bootID'],
  ['Kernel Version', 'kernelVersion'],
  ['OS Image', 'osImage'],
  ['Operating System', 'operatingSystem'],
  ['Architecture', 'architecture'],
  ['Container Runtime Version', 'containerRuntimeVersion'],
  ['Kubelet Version', 'kubeletVersion'],
  ['Kube-Proxy Version', 'kubeProxyVersion'],
] as const;

/** Returns the output of `kubectl describe` for a Node. */
export async function describeNode(
  { metadata, spec = {}, status = {} }: Node,
  session: Session,
): Promise<Lines> {
  const { name, labels = {} } = metadata;
  const roles = Object.keys(labels)
    .filter((key) => key.startsWith(rolePrefix))
    .map((key) => key.slice(rolePrefix.length));
  const [lease] = await listRelated<Lease>(session, leaseKind, {
    namespace: 'kube-node-lease',
    fieldSelector: `metadata.name=${name}`,
  });
  const fieldSelector = `spec.nodeName=${name},status.phase!=Succeeded,status.phase!=Failed`;
  const pods = await listRelated<Pod>(session, podKind, { namespace: undefined, fieldSelector });
  return [
    nameLines(metadata),
    `Roles:\t${roles.join(',') || none}`,
    labelLines(metadata),
    `CreationTimestamp:\t${timeText(metadata.creationTimestamp)}`,
    listLines(
      'Taints',
      (spec.taints ?? [])
        .map(({ key, value, effect }) => `${key}${value ? `=${value}` : ''}:${effect}`)
        .sort(),
    ),
    `Unschedulable:\t${spec.unschedulable ?? false}`,
    !lease && `Lease:\tFailed to get lease: leases.coordination.k8s.io "${name}" not found`,
    lease?.spec &&
      section('Lease', [
        `HolderIdentity:\t${lease.spec.holderIdentity}`,
        `AcquireTime:\t${timeText(lease.spec.acquireTime) ?? '<unset>'}`,
        `RenewTime:\t${timeText(lease.spec.renewTime) ?? '<unset>'}`,
      ]),
    conditionLines(status.conditions ?? []),
    'Addresses:',
    indentLines((status.addresses ?? []).map(({ type, address }) => `${type}:\t${address}`)),
    section('Capacity', formatPairs(status.capacity, ':\t')),
    section('Allocatable', formatPairs(status.allocatable, ':\t')),
    section(
      'System Info',
      systemFields.map(([title, field]) => `${title}:\t${status.nodeInfo?.[field] ?? ''}`),
    ),
    optionalLine('PodCIDR', spec.podCIDR),
    optionalLine('PodCIDRs', spec.podCIDRs?.join(',')),
    optionalLine('ProviderID', spec.providerID),
    allocationLines(pods, status.allocatable ?? {}, session.context.clock.nowMs()),
  ];
}

function conditionLines(conditions: readonly NodeCondition[]): Lines {
  const rows = conditions.map(({ type, status, lastHeartbeatTime, lastTransitionTime, reason, message }) => [
    ...[type, status, timeText(lastHeartbeatTime), timeText(lastTransitionTime), reason].map(
      (cell = '') => `${cell} `,
    ),
    message,
  ]);
  return section(
    'Conditions',
    table(['Type', 'Status', 'LastHeartbeatTime', 'LastTransitionTime', 'Reason', 'Message'], rows),
  );
}

function allocationLines(
  pods: readonly Pod[],
  allocatable: Readonly<Record<string, string>>,
  nowMs: number,
): Lines {
  const requestAndLimitCells = (countedPods: readonly Pod[], resource: string) =>
    (['requests', 'limits'] as const).map((field) => {
      const sum = countedPods.reduce(
        (total, { spec }) => addQuantities(total, (spec && podResources(spec, field)[resource]) ?? '0'),
        '0',
      );
      const allocatableAmount = quantityValue(allocatable[resource]);
      return `${sum} (${allocatableAmount === 0 ? 0 : Math.floor((quantityValue(sum) / allocatableAmount) * 100)}%)`;
    });
  const rows = pods.map((pod) => {
    const { namespace, name, creationTimestamp = '' } = pod.metadata;
    return [
      namespace,
      name,
      '',
      ...requestAndLimitCells([pod], 'cpu'),
      ...requestAndLimitCells([pod], 'memory'),
      formatAge(nowMs - Date.parse(creationTimestamp)),
    ];
  });
  const totals = ['cpu', 'memory', 'ephemeral-storage'].map((resource) => [
    resource,
    ...requestAndLimitCells(pods, resource),
  ]);
  return [
    `Non-terminated Pods:\t(${pods.length} in total)`,
    indentLines(
      table(
        ['Namespace', 'Name', '', 'CPU Requests', 'CPU Limits', 'Memory Requests', 'Memory Limits', 'Age'],
        rows,
      ),
    ),
    section('Allocated resources', [
      '(Total limits may be over 100 percent, i.e., overcommitted.)',
      table(['Resource', 'Requests', 'Limits'], totals),
    ]),
  ];
}
