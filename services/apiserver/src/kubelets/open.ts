import { hasForeignKubelet, type Node, type Pod, statusErrors } from '@kubelab/api';
import type { Address } from '@kubelab/world';
import type { KubeletLink, KubeletPodRef, LinkOptions } from './contract.js';
import { openWireLink } from './wire-link.js';

/**
 * Returns a link to the node's kubelet, over the wire protocol for a kubelab kubelet, or over HTTPS for an
 * upstream kubelet. The caller must close() the link.
 */
export async function openKubelet(
  node: Node,
  dependencies: Omit<LinkOptions, 'nodeName' | 'address'>,
): Promise<KubeletLink> {
  const options = { nodeName: node.metadata.name, address: requireKubeletAddress(node), ...dependencies };
  if (!hasForeignKubelet(node)) return openWireLink(options);
  const { httpsLink } = await import('./https-link.js');
  return httpsLink(options);
}

/** Returns undefined if the node has not reported the address yet. */
export function kubeletAddressOf({ status }: Node): Address | undefined {
  const host = status?.addresses?.find((address) => address.type === 'InternalIP')?.address;
  const port = status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
  return host === undefined || port === 0 ? undefined : { host, port };
}

export function requireKubeletAddress(node: Node): Address {
  const address = kubeletAddressOf(node);
  if (address === undefined)
    throw statusErrors.serviceUnavailable(
      `node ${node.metadata.name} has not reported its kubelet's address and port yet`,
    );
  return address;
}

export function kubeletPodRef({ metadata: { namespace = '', name, uid = '' } }: Pod): KubeletPodRef {
  return { namespace, pod: name, uid };
}
