// Tests the nftables rules that kube-proxy generates for Services.

import { type EndpointSlice, parseCidr, type Service, type ServiceSpec } from '@kubelab/api';
import t from 'tap';
import { buildServiceTable, isInKernel } from '../src/nftables/service-table.js';
import type { NftTable } from '../src/nftables/table.js';
import { diffTables } from '../src/nftables/table-change.js';
import { findStaleFlows } from '../src/nftables/udp-flows.js';
import { desiredListeners } from '../src/rules/rules.js';

const createService = (spec: Partial<ServiceSpec>, overrides: Partial<Service> = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'default' },
  spec: { clusterIP: '10.96.0.7', ports: [{ name: 'http', port: 80, protocol: 'TCP' }], ...spec },
  ...overrides,
});
/** `pods` maps each address to its node's name, or to '' for an address outside of the cluster. */
const createSlice = (
  pods: Readonly<Record<string, string>>,
  port = 8080,
  protocol = 'TCP',
): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'web-1', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4',
  endpoints: Object.entries(pods).map(([address, nodeName]) => ({
    addresses: [address],
    ...(nodeName === '' ? {} : { nodeName }),
  })),
  ports: [{ name: 'http', port, protocol }],
});

function listenersOf(services: readonly Service[], slices: readonly EndpointSlice[]) {
  return desiredListeners({
    services,
    slices,
    nodeName: 'node-1',
    nodePortHosts: ['0.0.0.0'],
    localSources: ['10.244.1.0/24', '192.0.2.1/32'].flatMap((text) => parseCidr(text) ?? []),
  });
}

function buildTable(services: readonly Service[], slices: readonly EndpointSlice[]): NftTable {
  return buildServiceTable({
    nodeName: 'node-1',
    nodeIp: '192.0.2.1',
    localPodCidrs: ['10.244.1.0/24'],
    colocatedNodes: new Map(),
    listeners: listenersOf(services, slices).filter(isInKernel),
  });
}

/**
 * Formats the set elements and chain rules that Services add. Hashes in names are replaced by #1, #2 and so
 * on.
 */
function formatServiceRules({ sets, chains }: NftTable): string[] {
  const hashes: string[] = [];
  const lines = [
    ...[...sets].flatMap(([name, { more = '', elements }]) => {
      if (name.endsWith('-pods')) return [];
      if (name.startsWith('affinity-')) return [`${name}: ${more}`];
      return [...elements].map(([key, value]) => `${name}: ${key} : ${value}`);
    }),
    ...[...chains].flatMap(([name, rules]) =>
      name.includes('/') ? rules.map((rule) => `${name}: ${rule}`) : [],
    ),
  ];
  return lines.map((line) =>
    line.replace(/\b[0-9a-f]{16}\b/g, (hash) => {
      if (!hashes.includes(hash)) hashes.push(hash);
      return `#${hashes.indexOf(hash) + 1}`;
    }),
  );
}

const masqueradeMark = 'meta mark set meta mark or 0x4000';

t.test('an endpoint is chosen at random; masquerading applies only if replies would be lost', async (t) => {
  const pods = { '10.244.1.2': 'node-1', '10.244.2.2': 'node-2', '198.51.100.1': '' };
  t.strictSame(formatServiceRules(buildTable([createService({})], [createSlice(pods)])), [
    'service-ips: 10.96.0.7 . tcp . 80 : goto service-#1-default/web/tcp/http',
    `endpoint-#2-default/web/tcp/http__10.244.1.2/8080: ip saddr 10.244.1.2 ${masqueradeMark}`,
    `endpoint-#2-default/web/tcp/http__10.244.1.2/8080: fib saddr type local ${masqueradeMark}`,
    'endpoint-#2-default/web/tcp/http__10.244.1.2/8080: meta l4proto tcp dnat to 10.244.1.2:8080',
    `endpoint-#3-default/web/tcp/http__10.244.2.2/8080: ip saddr != @own-pods ${masqueradeMark}`,
    'endpoint-#3-default/web/tcp/http__10.244.2.2/8080: meta l4proto tcp dnat to 10.244.2.2:8080',
    `endpoint-#4-default/web/tcp/http__198.51.100.1/8080: ${masqueradeMark}`,
    'endpoint-#4-default/web/tcp/http__198.51.100.1/8080: meta l4proto tcp dnat to 198.51.100.1:8080',
    'service-#1-default/web/tcp/http: numgen random mod 3 vmap { ' +
      '0 : goto endpoint-#2-default/web/tcp/http__10.244.1.2/8080, ' +
      '1 : goto endpoint-#3-default/web/tcp/http__10.244.2.2/8080, ' +
      '2 : goto endpoint-#4-default/web/tcp/http__198.51.100.1/8080 }',
  ]);
});

t.test('sessionAffinity: a client keeps its endpoint until the timeout', async (t) => {
  const stickyService = createService({
    sessionAffinity: 'ClientIP',
    sessionAffinityConfig: { clientIP: { timeoutSeconds: 60 } },
  });
  t.strictSame(formatServiceRules(buildTable([stickyService], [createSlice({ '10.244.2.2': 'node-2' })])), [
    'service-ips: 10.96.0.7 . tcp . 80 : goto service-#1-default/web/tcp/http',
    'affinity-#2: flags dynamic,timeout; timeout 60s;',
    `endpoint-#3-default/web/tcp/http__10.244.2.2/8080: ip saddr != @own-pods ${masqueradeMark}`,
    'endpoint-#3-default/web/tcp/http__10.244.2.2/8080: update @affinity-#2 { ip saddr }',
    'endpoint-#3-default/web/tcp/http__10.244.2.2/8080: meta l4proto tcp dnat to 10.244.2.2:8080',
    'service-#1-default/web/tcp/http: ip saddr @affinity-#2 goto endpoint-#3-default/web/tcp/http__10.244.2.2/8080',
    'service-#1-default/web/tcp/http: numgen random mod 1 vmap { 0 : goto endpoint-#3-default/web/tcp/http__10.244.2.2/8080 }',
  ]);
});

t.test(
  'packets are rejected without endpoints, and dropped if the policy Local finds only remote endpoints',
  async (t) => {
    const ports = [{ name: 'http', port: 80, nodePort: 30_080 }];
    const nodePortService = createService({ ports, type: 'NodePort' });
    t.strictSame(formatServiceRules(buildTable([nodePortService], [])), [
      'no-endpoint-services: 10.96.0.7 . tcp . 80 : goto reject-chain',
      'no-endpoint-nodeports: tcp . 30080 : goto reject-chain',
    ]);
    const localPolicyService = createService({
      ports,
      type: 'NodePort',
      internalTrafficPolicy: 'Local',
      externalTrafficPolicy: 'Local',
    });
    const ruleLines = formatServiceRules(
      buildTable([localPolicyService], [createSlice({ '10.244.2.2': 'node-2' })]),
    );
    const [nodePortRule = ''] = ruleLines.filter((line) => line.startsWith('service-nodeports'));
    t.strictSame(
      ruleLines.filter((line) => line.startsWith('no-endpoint')),
      ['no-endpoint-services: 10.96.0.7 . tcp . 80 : drop', 'no-endpoint-nodeports: tcp . 30080 : drop'],
    );
    t.match(nodePortRule, /^service-nodeports: tcp \. 30080 : goto external-#1-/);
    t.strictSame(
      ruleLines
        .filter((line) => line.startsWith('external-'))
        .map((line) => line.replace(/^.*?: (.*) goto .*/, '$1')),
      [
        'fib saddr type local',
        'ip saddr 10.244.1.0/24',
        'ip saddr 192.0.2.1/32',
        'ip saddr 127.0.0.0/8',
        'ip saddr 0.0.0.0/32',
      ],
      'pods of the node and the node itself still use all endpoints',
    );
  },
);

t.test('loadBalancerSourceRanges apply to the node itself, too', async (t) => {
  const createBalancerService = (loadBalancerSourceRanges: string[]) =>
    createService(
      { type: 'LoadBalancer', loadBalancerSourceRanges },
      { status: { loadBalancer: { ingress: [{ ip: '10.97.0.1' }] } } },
    );
  const firewallRulesFor = (ranges: string[]) =>
    formatServiceRules(buildTable([createBalancerService(ranges)], [createSlice({ '10.244.1.2': 'node-1' })]))
      .filter((line) => line.startsWith('firewall-#'))
      .map((line) => line.replace(/^.*?: /, ''));
  t.strictSame(firewallRulesFor(['203.0.113.0/24']), ['ip saddr 203.0.113.0/24 return', 'drop']);
  t.strictSame(firewallRulesFor(['192.0.2.0/24', '2001:db8::/32']), [
    'ip saddr 192.0.2.0/24 return',
    'fib saddr type local return',
    'drop',
  ]);
});

t.test('the IPv6 rules match the IPv4 rules, apart from the addresses', async (t) => {
  const ports = [{ name: 'http', port: 80, nodePort: 30_080 }];
  const [clusterIPs, loadBalancerIps] = [
    ['10.96.0.7', 'fd00:96::7'],
    ['10.97.0.1', 'fd00:97::1'],
  ];
  const web = createService(
    {
      clusterIPs,
      ports,
      type: 'LoadBalancer',
      externalTrafficPolicy: 'Local',
      sessionAffinity: 'ClientIP',
      loadBalancerSourceRanges: ['192.0.2.0/24', '2001:db8::/64'],
    },
    { status: { loadBalancer: { ingress: loadBalancerIps.map((ip) => ({ ip })) } } },
  );
  const slices = [createSlice({ '10.244.1.2': 'node-1', '10.244.2.2': 'node-2' })];
  const ipv6Slice = createSlice({ 'fd00:1::2': 'node-1', 'fd00:2::2': 'node-2' });
  const commandsFor = (nodeIp: string, localPods: string, nodePortHost: string) => {
    const insideSources = [`${nodeIp}/${nodeIp.includes(':') ? 128 : 32}`, localPods];
    const listeners = desiredListeners({
      services: [web],
      slices: [...slices, { ...ipv6Slice, addressType: 'IPv6' }],
      nodeName: 'node-1',
      nodePortHosts: [nodePortHost],
      localSources: insideSources.flatMap((text) => parseCidr(text) ?? []),
    }).filter(({ host }) => host.includes(':') === nodeIp.includes(':'));
    const input = {
      nodeName: 'node-1',
      nodeIp,
      localPodCidrs: [localPods],
      colocatedNodes: new Map(),
      listeners,
    };
    return diffTables('TABLE', undefined, buildServiceTable(input))
      .apply.replace(/-[0-9a-f]{16}\b/g, '')
      .replace(/\{ 0 : .*/g, '');
  };
  const replacements: readonly (readonly [from: string, to: string])[] = [
    ['__10.244.1.2', '__fd00.1..2'],
    ['__10.244.2.2', '__fd00.2..2'],
    ['dnat to 10.244.1.2:', 'dnat to [fd00:1::2]:'],
    ['dnat to 10.244.2.2:', 'dnat to [fd00:2::2]:'],
    ['10.244.1.0/24', 'fd00:1::/64'],
    ['10.244.1.2', 'fd00:1::2'],
    ['10.244.1.1/32', 'fd00:1::1/128'],
    ['10.244.1.1', 'fd00:1::1'],
    ['10.96.0.7/32', 'fd00:96::7/128'],
    ['10.97.0.1/32', 'fd00:97::1/128'],
    ['10.96.0.7', 'fd00:96::7'],
    ['10.97.0.1', 'fd00:97::1'],
    ['192.0.2.0/24', '2001:db8::/64'],
    ['ip saddr 127.0.0.0/8', 'ip saddr ::1/128'],
    ['ip daddr != 127.0.0.0/8', 'ip daddr != ::1'],
    ['0.0.0.0/32', '::/128'],
    ['ipv4_addr', 'ipv6_addr'],
  ];
  const expected = replacements.reduce(
    (text, [from, to]) => text.replaceAll(from, to),
    commandsFor('10.244.1.1', '10.244.1.0/24', '0.0.0.0'),
  );
  t.strictSame(
    commandsFor('fd00:1::1', 'fd00:1::/64', '::').split('\n'),
    expected.replace(/\bip ([sd]addr)/g, 'ip6 $1').split('\n'),
  );
});

t.test('listeners and endpoints on loopback addresses are left out of the kernel rules', async (t) => {
  const ports = [{ name: 'http', port: 80, nodePort: 30_080 }];
  const kernelHostsFor = (endpoint: string) =>
    desiredListeners({
      nodeName: 'node-1',
      nodePortHosts: ['10.64.1.1', '127.0.0.1'],
      slices: [createSlice({ [endpoint]: '' })],
      services: [createService({ ports, type: 'NodePort' })],
    })
      .filter(isInKernel)
      .map(({ host }) => host);
  t.strictSame(kernelHostsFor('10.64.1.2'), ['10.96.0.7', '10.64.1.1']);
  t.strictSame(kernelHostsFor('127.0.0.1'), []);
});

t.test('text that is not an address does not get into the rules', async (t) => {
  const balancerService = createService(
    { type: 'LoadBalancer' },
    { status: { loadBalancer: { ingress: [{ ip: '10.97.0.1 }\nflush ruleset' }, { ip: 'pending' }] } } },
  );
  const { sets } = buildTable([balancerService], [createSlice({ '10.244.1.2': 'node-1' })]);
  t.strictSame([...(sets.get('service-ips')?.elements.keys() ?? [])], ['10.96.0.7 . tcp . 80']);
});

t.test('a new endpoint changes one element, and adds chains', async (t) => {
  const otherService: Service = createService(
    { clusterIP: '10.96.0.8' },
    { metadata: { name: 'db', namespace: 'default' } },
  );
  const tableWithPods = (pods: Readonly<Record<string, string>>) =>
    buildTable([createService({}), otherService], [createSlice(pods)]);
  const [oldTable, newTable] = [
    tableWithPods({ '10.244.1.2': 'node-1' }),
    tableWithPods({ '10.244.1.2': 'node-1', '10.244.1.3': 'node-1' }),
  ];
  const { apply, cleanUp } = diffTables('ip kube-proxy', oldTable, newTable);
  const commands = apply.split('\n').map((line) => line.replace(/ ip kube-proxy|-[0-9a-f]{16}/g, ''));
  t.strictSame(
    commands.map((line) =>
      line.replace(/default\/web\/tcp\/http/g, 'web').replace(/^(add rule \S+).*/, '$1'),
    ),
    [
      'add chain endpoint-web__10.244.1.3/8080',
      'add chain service-web',
      'add rule endpoint-web__10.244.1.3/8080',
      'add rule endpoint-web__10.244.1.3/8080',
      'add rule endpoint-web__10.244.1.3/8080',
      'add rule service-web',
      'delete element service-ips { 10.96.0.7 . tcp . 80 }',
      'add element service-ips { 10.96.0.7 . tcp . 80 : goto service-web }',
      'flush chain service-web',
    ],
  );
  t.match(cleanUp, /^delete chain ip kube-proxy service-\w+-default\/web\/tcp\/http$/);
});

t.test('UDP flows to removed endpoints are found', async (t) => {
  const dns = createService({
    ports: [{ name: 'http', port: 53, protocol: 'UDP', nodePort: 30_053 }],
    type: 'NodePort',
  });
  const conntrackEntry = (to: string, endpoint: string) =>
    `udp      17 28 src=10.244.1.9 dst=${to.replace(':', ' sport=4444 dport=')} [UNREPLIED] src=${endpoint} dst=10.244.1.9 sport=5353 dport=4444 mark=0 use=1`;
  const entries = [
    conntrackEntry('10.96.0.7:53', '10.244.1.2'),
    conntrackEntry('10.96.0.7:53', '10.244.1.3'),
    conntrackEntry('10.96.0.7:53', '10.96.0.7'),
    conntrackEntry('10.96.0.7:54', '10.244.1.3'),
    conntrackEntry('192.0.2.1:30053', '10.244.1.3'),
    conntrackEntry('198.51.100.7:30053', '198.51.100.7'),
    '',
  ];
  const listeners = listenersOf([dns], [createSlice({ '10.244.1.2': 'node-1' }, 5353, 'UDP')]);
  const findIn = (current: typeof listeners, former: typeof listeners = []) =>
    findStaleFlows(entries.join('\n'), current, former).map(
      ({ host, port, endpoint, endpointPort }) => `${host}:${port} ${endpoint}:${endpointPort}`,
    );
  const staleFlows = [
    '10.96.0.7:53 10.244.1.3:5353',
    '10.96.0.7:53 10.96.0.7:5353',
    '192.0.2.1:30053 10.244.1.3:5353',
  ];
  t.strictSame(findIn(listeners, listeners), staleFlows);
  const allFlows = ['10.96.0.7:53 10.244.1.2:5353', ...staleFlows];
  t.strictSame(findIn([], listeners), allFlows, 'the Service was deleted');
  const withNewPort = listenersOf([dns], [createSlice({ '10.244.1.2': 'node-1' }, 5354, 'UDP')]);
  t.strictSame(findIn(withNewPort), allFlows, 'the target port has changed');
});
