import type { EndpointSlice, Service } from '@kubelab/api';
import t from 'tap';
import { desiredListeners } from '../src/rules/rules.js';

t.test('TCP and UDP on the same port, as for DNS, have separate listeners and endpoints', async (t) => {
  const service: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'dns', namespace: 'kube-system' },
    spec: {
      type: 'NodePort',
      clusterIP: '10.96.0.10',
      ports: [
        { name: 'dns', port: 53, protocol: 'UDP', nodePort: 30053 },
        { name: 'dns-tcp', port: 53, protocol: 'TCP' },
        { name: 'sctp', port: 53, protocol: 'SCTP' },
      ],
    },
  };
  const slice: EndpointSlice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: 'dns-1',
      namespace: 'kube-system',
      labels: { 'kubernetes.io/service-name': 'dns' },
    },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.0.0.1'], conditions: { ready: true } }],
    ports: [
      { name: 'dns', port: 10053, protocol: 'UDP' },
      { name: 'dns-tcp', port: 10054, protocol: 'TCP' },
    ],
  };
  const listeners = desiredListeners({
    services: [service],
    slices: [slice],
    nodeName: 'node-1',
    nodePortHosts: ['0.0.0.0'],
    udpNodePortHosts: ['10.1.0.1', '127.0.0.1'],
  });
  t.strictSame(
    listeners.map(({ key, protocol, backends }) => [key, protocol, backends.map(({ port }) => port)]),
    [
      ['10.96.0.10:53/UDP', 'UDP', [10053]],
      ['10.1.0.1:30053/UDP', 'UDP', [10053]],
      ['127.0.0.1:30053/UDP', 'UDP', [10053]],
      ['10.96.0.10:53', 'TCP', [10054]],
    ],
  );
});
