import {
  addressInCidr,
  type Cidr,
  type ConfigMap,
  configMapKind,
  containsCidr,
  joinConfig,
  type Node,
  nodeKind,
  parseCidr,
  sizeOfCidr,
} from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { unlessGone } from '../../common/claim.js';
import type { Controller } from '../../controller.js';

const nodePrefix = 24;
const nodeSize = 2 ** (32 - nodePrefix);
/** Limit of subnets of a range that are tried. */
const partsMax = 4_096;
const configKey = `${joinConfig.namespace}/${joinConfig.name}`;

/** Returns the first /24 of an IPv4 range that overlaps none of `taken`. */
export function freePodCidr(range: string, taken: readonly string[]): string | undefined {
  const whole = parseCidr(range);
  if (whole?.address.version !== 4 || whole.prefix > nodePrefix) return undefined;
  const others = taken.flatMap((text) => parseCidr(text) ?? []);
  const overlaps = (part: Cidr) =>
    others.some((other) => containsCidr(other, part) || containsCidr(part, other));
  for (let index = 0; index < Math.min(partsMax, sizeOfCidr(whole) / nodeSize); index += 1) {
    const text = `${addressInCidr(whole, index * nodeSize)}/${nodePrefix}`;
    const part = parseCidr(text);
    if (part !== undefined && !overlaps(part)) return text;
  }
  return undefined;
}

const lacksCidr = ({ spec }: Node) => (spec?.podCIDR ?? '') === '';

/**
 * Gives a pod CIDR to each node that has none. Kubernetes' kubelet registers its node without one. The
 * controller does nothing until `kubelab join-command` has named a range.
 */
export const nodeIpamController: Controller = {
  name: 'node-ipam',
  workers: 1,
  start: (context, queue) => {
    const nodes = context.informer<Node>(nodeKind);
    const maps = context.informer<ConfigMap>(configMapKind);
    /**
     * The CIDRs that this controller has assigned, by node name. The informer may not have reported them yet.
     */
    const chosen = new Map<string, string>();
    const retryAll = () => {
      if (maps.get(configKey) === undefined) return;
      for (const node of nodes.list().filter(lacksCidr)) queue.add(node.metadata.name);
    };
    maps.handle({ changed: (map) => keyOf(map) === configKey && retryAll() });
    nodes.handle({
      changed: (node, _old, trace) => lacksCidr(node) && queue.add(node.metadata.name, trace),
      deleted: ({ metadata }) => {
        chosen.delete(metadata.name);
        retryAll();
      },
    });
    return async (name, call) => {
      const node = nodes.get(name);
      const range = maps.get(configKey)?.data?.podRange;
      if (node === undefined || range === undefined || !lacksCidr(node)) return undefined;
      const taken = [...nodes.list().flatMap(({ spec }) => spec?.podCIDRs ?? []), ...chosen.values()];
      const podCIDR = chosen.get(name) ?? freePodCidr(range, taken);
      if (podCIDR === undefined) {
        const message = `podRange of the ConfigMap ${configKey} has no free IPv4 range /${nodePrefix}: ${range}`;
        context.events.record(node, { type: 'Warning', reason: 'CIDRNotAvailable', message });
        return undefined;
      }
      chosen.set(name, podCIDR);
      const patch = { spec: { podCIDR, podCIDRs: [podCIDR] } };
      await unlessGone(context.client.for<Node>(nodeKind).patch({ name }, 'merge', patch, call));
      return undefined;
    };
  },
};
