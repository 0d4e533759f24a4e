// Tests the translation of NetworkPolicies to nftables commands. Generated names are a hash with the prefix c
// (chain), p (peer set) or n (port set).

import type { EndpointSlice, NetworkPolicy, NetworkPolicySpec, Pod } from '@kubelab/api';
import { PolicyIndex } from '@kubelab/network-policy';
import t from 'tap';
import { diffTables } from '../src/nftables/table-change.js';
import { buildFilterTable } from '../src/policy/filter-table.js';

const tableName = 'ip kubelab_test';
/**
 * Returns a pod whose app label is the first part of its name. Addresses below 100 are on the local node-1,
 * and the rest are on node-2.
 */
const createPod = (name: string, lastOctet: number): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', labels: { app: name.split('-')[0] ?? '' } },
  spec: { nodeName: lastOctet < 100 ? 'node-1' : 'node-2', containers: [] },
  status: { podIP: `10.244.1.${lastOctet}` },
});
const createPolicy = (name: string, spec: NetworkPolicySpec): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name, namespace: 'default' },
  spec,
});
const webSelector = { matchLabels: { app: 'web' } };
const allowWebToDb = createPolicy('db', {
  podSelector: { matchLabels: { app: 'db' } },
  ingress: [{ from: [{ podSelector: webSelector }], ports: [{ port: 5432 }] }],
});

function buildRules(
  policies: readonly NetworkPolicy[],
  pods: readonly Pod[],
  slices: readonly EndpointSlice[] = [],
) {
  return buildFilterTable({
    index: new PolicyIndex({ policies, pods, namespaces: [], slices }),
    podCidr: '10.244.1.0/24',
    nodes: ['192.0.2.1'],
    isLocal: ({ spec }) => spec?.nodeName === 'node-1',
  });
}

t.test('a new pod changes elements of sets, but no rules', async (t) => {
  const initialPods = [createPod('db-0', 2), createPod('web-0', 3), createPod('web-1', 104)];
  const oldTable = buildRules([allowWebToDb], initialPods);
  const newTable = buildRules(
    [allowWebToDb],
    [...initialPods, createPod('db-1', 4), createPod('web-2', 105)],
  );
  const [chain = ''] = [...oldTable.chains.keys()].filter((name) => name !== 'forward');
  const [set = ''] = [...oldTable.sets.keys()].filter((name) => name.startsWith('p') && name !== 'pods');
  t.strictSame(oldTable.chains.get(chain), [`ip saddr @${set} tcp dport 5432 return`, 'drop']);
  t.strictSame(diffTables(tableName, oldTable, newTable), {
    apply: [
      `add element ${tableName} ${set} { 10.244.1.105 }`,
      `add element ${tableName} pods { 10.244.1.4 }`,
      `add element ${tableName} itself { 10.244.1.4 . 10.244.1.4 }`,
      `add element ${tableName} ingress { 10.244.1.4 : jump ${chain} }`,
    ].join('\n'),
    cleanUp: '',
  });
  t.strictSame(diffTables(tableName, newTable, newTable), { apply: '', cleanUp: '' });
});

t.test('a changed policy gets a new chain, and the old one is deleted afterwards', async (t) => {
  const pods = [createPod('db-0', 2), createPod('web-0', 3)];
  const oldTable = buildRules([allowWebToDb], pods);
  const newTable = buildRules([createPolicy('db', { podSelector: {}, ingress: [] })], pods);
  const { apply, cleanUp } = diffTables(tableName, oldTable, newTable);
  t.match(apply, /^add chain ip kubelab_test (c\w+)\nadd rule ip kubelab_test \1 drop\n/);
  t.match(
    apply,
    /delete element \S+ \S+ ingress \{ 10\.244\.1\.2 \}\nadd element \S+ \S+ ingress \{ 10\.244\.1\.2 : /,
  );
  t.match(cleanUp, /^delete chain ip kubelab_test c\w+\ndelete set ip kubelab_test p\w+$/);
});

t.test('connections to pods of other nodes are checked only with checksOtherNodes', async (t) => {
  const pods = [createPod('web-0', 3), createPod('db-0', 104)];
  const tableWithOption = (checksOtherNodes: boolean) =>
    buildFilterTable({
      index: new PolicyIndex({ policies: [allowWebToDb], pods, namespaces: [] }),
      checksOtherNodes,
      podCidr: '10.244.1.0/24',
      nodes: [],
      isLocal: ({ spec }) => spec?.nodeName === 'node-1',
    });
  const isolatedAddresses = (checksOtherNodes: boolean) => [
    ...(tableWithOption(checksOtherNodes).sets.get('ingress')?.elements.keys() ?? []),
  ];
  t.strictSame([isolatedAddresses(false), isolatedAddresses(true)], [[], ['10.244.1.104']]);
  t.strictSame([...(tableWithOption(true).sets.get('pods')?.elements.keys() ?? [])], ['10.244.1.3']);
});

t.test('IPv6 packets between pods get the same rules', async (t) => {
  const dualStackPods = [createPod('db-0', 2), createPod('web-0', 3), createPod('web-1', 104)].map(
    (pod): Pod => {
      const podIP = pod.status?.podIP ?? '';
      return {
        ...pod,
        status: { podIP, podIPs: [{ ip: podIP }, { ip: podIP.replace('10.244.1.', 'fd00::') }] },
      };
    },
  );
  const ipBlockPolicy = createPolicy('blocks', {
    podSelector: webSelector,
    ingress: [
      { from: [{ ipBlock: { cidr: '10.244.1.0/24' } }, { ipBlock: { cidr: 'fd00::/64' } }] },
      { ports: [{ port: 'http' }] },
    ],
    egress: [{ to: [{ podSelector: {} }], ports: [{ port: 'http' }] }],
    policyTypes: ['Egress', 'Ingress'],
  });
  const commandsFor = (podCidr: string) => {
    const input = {
      index: new PolicyIndex({
        policies: [allowWebToDb, ipBlockPolicy],
        pods: dualStackPods,
        namespaces: [],
      }),
      nodes: ['10.244.1.1', 'fd00::1'],
      isLocal: ({ spec }: Pod) => spec?.nodeName === 'node-1',
    };
    return diffTables('TABLE', undefined, buildFilterTable({ ...input, podCidr })).apply;
  };
  const maskHashes = (text: string) => text.replace(/\b[cpn][0-9a-f]{16}\b/g, 'NAME');
  const ipv4Commands = commandsFor('10.244.1.0/24')
    .replaceAll('10.244.1.0/24', 'fd00::/64')
    .replaceAll('10.244.1.', 'fd00::');
  t.match(commandsFor('fd00::/64'), /ip6 saddr fd00::\/64 ip6 saddr != @pods drop/);
  t.equal(
    maskHashes(commandsFor('fd00::/64')),
    maskHashes(ipv4Commands.replace(/\bip ([sd]addr)/g, 'ip6 $1').replaceAll('ipv4', 'ipv6')),
  );
});

t.test('a table whose contents are unknown is deleted and recreated in one transaction', async (t) => {
  const { apply } = diffTables(tableName, undefined, buildRules([allowWebToDb], [createPod('db-0', 2)]));
  t.match(apply, /^add table ip kubelab_test\ndelete table ip kubelab_test\nadd table ip kubelab_test\n/);
  t.match(apply, /\nadd chain ip kubelab_test forward \{ type filter hook forward /);
});

t.test('policies for DNS use port 53, whichever port the servers listen on', async (t) => {
  const allowDns = createPolicy('dns', {
    podSelector: webSelector,
    policyTypes: ['Egress'],
    egress: [
      {
        to: [{ namespaceSelector: {}, podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }],
        ports: [{ port: 53, protocol: 'UDP' }],
      },
    ],
  });
  const slice: EndpointSlice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 'dns', namespace: 'kube-system', labels: { 'kubernetes.io/service-name': 'kube-dns' } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['192.0.2.53'] }],
    ports: [
      { name: 'dns', port: 10053, protocol: 'UDP' },
      { name: 'dns-tcp', port: 10053, protocol: 'TCP' },
    ],
  };
  const { sets } = buildRules([allowDns], [createPod('web-0', 3)], [slice]);
  const portSets = [...sets.values()].filter(({ type }) => type.endsWith('inet_service'));
  t.strictSame(
    portSets.map(({ elements }) => [...elements.keys()]),
    [['192.0.2.53 . udp . 10053']],
  );
});
