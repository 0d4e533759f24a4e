import type { PodSpec } from '@kubelab/api';
import t from 'tap';
import { buildPodDns, type ClusterDns } from '../src/pod/sources/dns.js';
import { formatResolvConf } from '../src/runtime/resolv-conf.js';

const hostResolvConf = '# a comment\nnameserver 10.0.0.1\nsearch old\nsearch lan\noptions ndots:1 rotate\n';
const defaultClusterDns = { servers: ['10.96.0.10'], domain: 'cluster.local' };
const clusterSearches = 'shop.svc.cluster.local svc.cluster.local cluster.local';

function renderResolvConf(
  spec: Partial<PodSpec>,
  clusterDns: ClusterDns = defaultClusterDns,
  hostConf = hostResolvConf,
): string {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p', namespace: 'shop' } };
  return formatResolvConf(
    buildPodDns({ ...pod, spec: { containers: [], ...spec } }, clusterDns, hostConf).dnsConfig,
  );
}

const clusterConf = `nameserver 10.96.0.10\nsearch ${clusterSearches} lan\noptions ndots:5\n`;
const machineConf = 'nameserver 10.0.0.1\nsearch lan\noptions ndots:1 rotate\n';

t.test('dnsPolicy selects the DNS servers of a pod', async (t) => {
  t.equal(renderResolvConf({}), clusterConf);
  t.equal(renderResolvConf({ dnsPolicy: 'ClusterFirst' }), clusterConf);
  t.equal(renderResolvConf({ dnsPolicy: 'ClusterFirst', hostNetwork: true }), machineConf);
  t.equal(renderResolvConf({ dnsPolicy: 'ClusterFirstWithHostNet', hostNetwork: true }), clusterConf);
  t.equal(renderResolvConf({ dnsPolicy: 'Default' }), machineConf);
  t.equal(renderResolvConf({ dnsPolicy: 'None' }), '');
  t.equal(
    renderResolvConf({}, { ...defaultClusterDns, servers: [] }),
    machineConf,
    'without a DNS server in the cluster',
  );
});

t.test('dnsConfig is added, and replaces options of the same name', async (t) => {
  const options = [{ name: 'ndots', value: '2' }, { name: 'edns0' }];
  const dnsConfig = { nameservers: ['1.1.1.1', '10.0.0.1'], searches: ['a', 'lan'], options };
  t.equal(
    renderResolvConf({ dnsConfig }),
    `nameserver 10.96.0.10\nnameserver 1.1.1.1\nnameserver 10.0.0.1\nsearch ${clusterSearches} lan a\noptions ndots:2 edns0\n`,
  );
  t.equal(
    renderResolvConf({ dnsPolicy: 'None', dnsConfig }),
    'nameserver 1.1.1.1\nnameserver 10.0.0.1\nsearch a lan\noptions ndots:2 edns0\n',
  );
});

t.test('entries beyond the limits of resolvers are omitted, with a warning', async (t) => {
  const spec = {
    containers: [],
    dnsConfig: {
      nameservers: ['1.1.1.1', '2.2.2.2', '3.3.3.3'],
      searches: Array.from({ length: 40 }, (_, index) => `search-${index}.${'a'.repeat(60)}`),
    },
  };
  const { dnsConfig, warnings } = buildPodDns(
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec },
    defaultClusterDns,
    hostResolvConf,
  );
  t.strictSame(dnsConfig.servers, ['10.96.0.10', '1.1.1.1', '2.2.2.2']);
  t.ok(dnsConfig.searches.join(' ').length <= 2_048 && dnsConfig.searches.length <= 32);
  t.match(warnings, [/^Nameserver limits were exceeded/, /^Search Line limits were exceeded/]);
});

t.test('host search domains lose their trailing dots, and the root domain is dropped', async (t) => {
  t.equal(renderResolvConf({}, defaultClusterDns, 'search . lan. lan\n'), clusterConf);
  t.equal(renderResolvConf({ dnsPolicy: 'Default' }, defaultClusterDns, 'search .\n'), '');
});

t.test('loopback nameservers are omitted for a pod with its own network namespace', async (t) => {
  const dockerConf = 'nameserver 127.0.0.11\n';
  const isolatedClusterDns = { ...defaultClusterDns, isolatedPods: true };
  t.equal(
    renderResolvConf({ dnsPolicy: 'Default' }, isolatedClusterDns, dockerConf),
    'nameserver 10.96.0.10\n',
  );
  t.equal(
    renderResolvConf({ dnsPolicy: 'Default' }, isolatedClusterDns, `nameserver ::1\n${hostResolvConf}`),
    machineConf,
  );
  t.equal(
    renderResolvConf({ dnsPolicy: 'Default', hostNetwork: true }, isolatedClusterDns, dockerConf),
    dockerConf,
  );
  t.equal(renderResolvConf({ dnsPolicy: 'Default' }, defaultClusterDns, dockerConf), dockerConf);
});
