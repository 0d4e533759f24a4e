import {
  addressInCidr,
  type Cidr,
  type ConfigMap,
  configMapKind,
  containsCidr,
  joinConfigMap,
  type Node,
  nodeKind,
  parseCidr,
  sizeOfCidr,
} from '@kubelab/api';
import { ignoringNotFound, keyOf } from '@kubelab/client';
import type { Controller } from '../../controller.js';
import { recordNodeEvent } from './node-lifecycle.js';

const nodePrefixLength = 24;
const addressesPerNode = 2 ** (32 - nodePrefixLength);
/** The search considers at most this many subnets. */
const subnetsMax = 4_096;
const configKey = `${joinConfigMap.namespace}/${joinConfigMap.name}`;

/**
 * Returns a /24 of an IPv4 range that overlaps none of `usedCidrs`. The search wraps around, and begins after
 * `lastAssignedCidr`, so the addresses of a deleted node are used again as late as possible.
 */
export function findFreePodCidr(
  range: string,
  usedCidrs: readonly string[],
  lastAssignedCidr = '',
): string | undefined {
  const clusterRange = parseCidr(range);
  if (clusterRange?.address.version !== 4 || clusterRange.prefix > nodePrefixLength) return undefined;
  const usedSubnets = usedCidrs.flatMap((text) => parseCidr(text) ?? []);
  const overlapsUsedSubnet = (subnet: Cidr) =>
    usedSubnets.some((other) => containsCidr(other, subnet) || containsCidr(subnet, other));
  const length = Math.min(subnetsMax, sizeOfCidr(clusterRange) / addressesPerNode);
  const subnets = Array.from(
    { length },
    (_, index) => `${addressInCidr(clusterRange, index * addressesPerNode)}/${nodePrefixLength}`,
  );
  const startIndex = subnets.indexOf(lastAssignedCidr) + 1;
  return [...subnets.slice(startIndex), ...subnets.slice(0, startIndex)].find((text) => {
    const subnet = parseCidr(text);
    return subnet !== undefined && !overlapsUsedSubnet(subnet);
  });
}

const lacksCidr = ({ spec }: Node) => (spec?.podCIDR ?? '') === '';

/**
 * Gives a pod CIDR to each node that has none. Kubernetes' kubelet registers its node without one. The
 * controller does nothing until `kubelab join-command` has configured a pod IP range.
 */
export const nodeIpamController: Controller = {
  name: 'node-ipam',
  eventSource: 'cidrAllocator',
  workers: 1,
  start: (context, queue) => {
    const nodes = context.informer<Node>(nodeKind);
    const configMaps = context.informer<ConfigMap>(configMapKind);
    /**
     * The CIDRs that this controller has assigned, by node name. The informer may not have reported them yet.
     */
    const assignedCidrs = new Map<string, string>();
    let lastAssignedCidr = '';
    const enqueueNodesWithoutCidr = () => {
      if (configMaps.get(configKey) === undefined) return;
      for (const node of nodes.list().filter(lacksCidr)) queue.add(node.metadata.name);
    };
    configMaps.addHandlers({
      changed: (configMap) => keyOf(configMap) === configKey && enqueueNodesWithoutCidr(),
    });
    nodes.addHandlers({
      changed: (node, _old, trace) => lacksCidr(node) && queue.add(node.metadata.name, trace),
      deleted: ({ metadata }) => {
        assignedCidrs.delete(metadata.name);
        enqueueNodesWithoutCidr();
      },
    });
    return async (name, callContext) => {
      const node = nodes.get(name);
      const range = configMaps.get(configKey)?.data?.podRange;
      if (node === undefined || range === undefined || !lacksCidr(node)) return undefined;
      const usedCidrs = [
        ...nodes.list().flatMap(({ spec }) => spec?.podCIDRs ?? []),
        ...assignedCidrs.values(),
      ];
      const podCIDR = assignedCidrs.get(name) ?? findFreePodCidr(range, usedCidrs, lastAssignedCidr);
      if (podCIDR === undefined) {
        recordNodeEvent(context, node, 'CIDRNotAvailable', 'status is now: CIDRNotAvailable');
        return undefined;
      }
      assignedCidrs.set(name, podCIDR);
      lastAssignedCidr = podCIDR;
      const patch = { spec: { podCIDR, podCIDRs: [podCIDR] } };
      await ignoringNotFound(context.client.for<Node>(nodeKind).patch(node, 'merge', patch, callContext));
      return undefined;
    };
  },
};
