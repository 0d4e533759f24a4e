import { addressList, defineComponent, memberList } from '../define-component.js';

/**
 * Describes how the endpoint component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const endpoint = defineComponent({
  kind: 'endpoint',
  about: 'The API address for kubectl: forwards each connection to a healthy apiserver.',
  main: 'services/kube-proxy/dist/src/endpoint-main.js',
  instanceCount: (topology) => topology.machines ?? 1,
  calledKinds: [],
  waitsFor: ['apiserver'],
  identity: {},
  ports: {
    wire: { hostPortOffset: 51, containerPort: 6495 },
    api: { hostPortOffset: 0, containerPort: 6443, isExposed: true, envVariable: 'KUBELAB_PORT' },
  },
  flags: (context) => {
    const peers = context.peers('apiserver', 'secure');
    const apiserverAddresses = addressList(peers);
    const hostsAreNames = peers.every(({ name, address }) => address.startsWith(`${name}:`));
    const listenAddresses = [context.listenAddress('api'), context.settings.advertisedApi ?? []].flat();
    return {
      forward: listenAddresses.map((address) => `${address}=${apiserverAddresses}`).join(';'),
      peers: hostsAreNames ? undefined : memberList(peers),
    };
  },
  process: { semiSpaceMiB: 1 },
  container: { ipLastByte: 10 },
  appearance: { zone: 'clients', task: 'one address for the API' },
});
