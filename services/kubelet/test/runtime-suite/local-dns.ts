import { NodeServices } from '@kubelab/kube-proxy';
import { silentTelemetry } from '@kubelab/telemetry';
import type { Test } from 'tap';
import { type Host, makeEndpointSlice, makeNode, makeService } from './network-lab.js';

/** Tests the rules for a DNS server that is a process of the machine. `a` is a pod of node 1. */
export async function testLocalDns(
  t: Test,
  { machine, a }: Readonly<Record<'machine' | 'a', Host>>,
): Promise<void> {
  const [node, nodeIp, clusterIP] = [makeNode(1), '10.94.1.1', '10.95.0.10'];
  const metadata = { name: 'kube-dns', namespace: 'kube-system' };
  const service = { ...makeService('kube-dns', { clusterIP }), metadata };
  const slice = makeEndpointSlice('kube-dns', []);
  const slices = [
    { ...slice, metadata: { ...slice.metadata, ...metadata }, endpoints: [{ addresses: [nodeIp] }] },
  ];
  let hasPolicies = false;
  const proxy = new NodeServices({
    world: machine.world,
    telemetry: silentTelemetry(machine.world, 'kube-proxy', 'test'),
    network: 'loopback',
    listNodes: () => [node],
    nodeName: node.metadata.name,
    nodeIp,
    hasPolicies: () => hasPolicies,
  });
  t.teardown(() => proxy.stop());
  const apply = () => proxy.apply({ services: [service], slices }, { node, hostPorts: [] });
  const address = `${clusterIP}:80`;
  await apply();
  t.equal(await a.request(address), 'machine 10.94.1.11');
  t.equal(await a.request(address, { protocol: 'UDP' }), 'machine 10.94.1.11');
  // No userspace proxy runs here, so the requests that are left to it are refused.
  t.equal(await machine.request(address), 'ECONNREFUSED', "the node's processes use the proxy");
  hasPolicies = true;
  await apply();
  t.equal(await a.request(address), 'ECONNREFUSED', 'only the proxy can apply a NetworkPolicy');
}
