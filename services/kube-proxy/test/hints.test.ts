// Tests how kube-proxy selects endpoints by the topology hints in EndpointSlices.

import type { Endpoint, EndpointSlice, Service } from '@kubelab/api';
import t from 'tap';
import { desiredListeners } from '../src/rules/rules.js';

const service: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'default' },
  spec: { clusterIP: '10.96.0.9', ports: [{ port: 80 }] },
};
const createEndpoint = (lastOctet: string, options: Partial<Endpoint>): Endpoint => ({
  addresses: [`10.0.0.${lastOctet}`],
  conditions: { ready: true },
  ...options,
});
const zoneHint = (name: string) => ({ hints: { forZones: [{ name }] } });
const createSlice = (endpoints: Endpoint[]): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'web-1', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4',
  endpoints,
  ports: [{ name: '', port: 8080, protocol: 'TCP' }],
});

/** Returns the last octets of the addresses to which a connection may go. */
const chosenOctets = (endpoints: Endpoint[], options: { zone?: string; local?: boolean } = {}) => {
  const policy = options.local === true ? { internalTrafficPolicy: 'Local' } : {};
  const [listener] = desiredListeners({
    services: [{ ...service, spec: { ...service.spec, ...policy } }],
    slices: [createSlice(endpoints)],
    nodeName: 'node-1',
    zone: options.zone,
    nodePortHosts: [],
  });
  return (listener?.backends ?? []).map(({ host }) => host.split('.').at(-1));
};

t.test('zone hints apply if all ready endpoints have them and one names this zone', async (t) => {
  const onePerZone = [createEndpoint('1', zoneHint('a')), createEndpoint('2', zoneHint('b'))];
  const cases: readonly (readonly [string, Endpoint[], { zone?: string; local?: boolean }, string[]])[] = [
    ['a hint names the zone of this node', onePerZone, { zone: 'a' }, ['1']],
    ['no zone is known', onePerZone, {}, ['1', '2']],
    ['no hint names this zone', onePerZone, { zone: 'c' }, ['1', '2']],
    ['one endpoint has no hint', [...onePerZone, createEndpoint('3', {})], { zone: 'a' }, ['1', '2', '3']],
    [
      'an endpoint that is not ready needs no hint',
      [...onePerZone, createEndpoint('3', { conditions: { ready: false } })],
      { zone: 'a' },
      ['1'],
    ],
    [
      'the traffic policy Local overrides hints',
      [
        createEndpoint('1', { ...zoneHint('b'), nodeName: 'node-1' }),
        createEndpoint('2', { ...zoneHint('a'), nodeName: 'node-2' }),
      ],
      { zone: 'a', local: true },
      ['1'],
    ],
    [
      'node hints override zone hints',
      [
        createEndpoint('1', { hints: { forNodes: [{ name: 'node-2' }], forZones: [{ name: 'a' }] } }),
        createEndpoint('2', { hints: { forNodes: [{ name: 'node-1' }], forZones: [{ name: 'a' }] } }),
      ],
      { zone: 'a' },
      ['2'],
    ],
    [
      'the zone has only terminating endpoints',
      [
        createEndpoint('1', {
          ...zoneHint('a'),
          conditions: { ready: false, serving: true, terminating: true },
        }),
        createEndpoint('2', zoneHint('b')),
      ],
      { zone: 'a' },
      ['2'],
    ],
  ];
  for (const [title, endpoints, options, expected] of cases)
    t.strictSame(chosenOctets(endpoints, options), expected, title);
});

t.test('pods of hollow (simulated) nodes are not backends, because their IPs are unreachable', async (t) => {
  const hollowEndpoint = createEndpoint('2', { nodeName: 'hollow-0', addresses: ['10.128.0.2'] });
  t.strictSame(
    chosenOctets([hollowEndpoint, createEndpoint('3', { nodeName: 'node-1', addresses: ['10.128.0.3'] })]),
    ['3'],
  );
});
