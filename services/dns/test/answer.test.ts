import type { Answer as ResourceRecord } from 'dns-packet';
import t from 'tap';
import { answerQuestion } from '../src/zone/answer.js';
import { createClusterObjects, shopCluster } from './cluster.js';

const objects = createClusterObjects(shopCluster);

/**
 * Resolves a name against the `shopCluster` fixture of cluster.ts, and returns one record per line. `ZONE`
 * stands for `cluster.local`, `+` marks an additional record, and `+ -> NAME` a name that must be resolved
 * upstream.
 */
function resolveToText(name: string, type: string): string {
  const labels = name.replaceAll('ZONE', 'cluster.local').split('.');
  const answer = answerQuestion(objects, 'cluster.local', { labels, type });
  if (answer.kind === 'noData' || answer.kind === 'noName' || answer.kind === 'outside') return answer.kind;
  const extraLines = answer.kind === 'alias' ? [`-> ${answer.target}`] : answer.additionals.map(formatRecord);
  return [...answer.answers.map(formatRecord), ...extraLines.map((line) => `+ ${line}`)].join('\n');
}

function formatRecord(record: ResourceRecord): string {
  if (record.type === 'SRV') {
    const { priority, weight, port, target } = record.data;
    return `SRV ${priority} ${weight} ${port} ${abbreviateZone(target)}`;
  }
  if (record.type === 'SOA') {
    const { mname, rname, serial, refresh, retry, expire } = record.data;
    return `SOA ${abbreviateZone(mname)} ${abbreviateZone(rname)} ${serial} ${refresh} ${retry} ${expire}`;
  }
  return 'data' in record ? `${record.type} ${abbreviateZone(String(record.data))}` : record.type;
}

const abbreviateZone = (name: string) => name.replace('cluster.local', 'ZONE');

/**
 * `noName` means NXDOMAIN, `noData` means that the name has no records of that type, and `outside` means that
 * the query is forwarded upstream.
 */
const cases: readonly (readonly [what: string, question: string, ...answer: string[]])[] = [
  ['a ClusterIP', 'web.shop.svc.ZONE A', 'A 10.96.0.20'],
  ['a ClusterIP without endpoints', 'plain.shop.svc.ZONE A', 'A 10.96.0.21'],
  ['an AAAA query for an IPv4 Service', 'web.shop.svc.ZONE AAAA', 'noData'],
  ['a record type that the Service lacks', 'web.shop.svc.ZONE MX', 'noData'],
  ['an unknown record type', 'web.shop.svc.ZONE UNKNOWN_65', 'noData'],
  ['both families', 'dual.shop.svc.ZONE A', 'A 10.96.0.22'],
  ['both families', 'dual.shop.svc.ZONE AAAA', 'AAAA fd00::22'],
  ['no such Service', 'webb.shop.svc.ZONE A', 'noName'],
  ['an AAAA query for an unknown Service', 'webb.shop.svc.ZONE AAAA', 'noName'],
  ['no such namespace', 'web.shopp.svc.ZONE A', 'noName'],
  ['a headless Service', 'db.shop.svc.ZONE A', 'A 10.244.1.2', 'A 10.244.1.3', 'A 10.244.1.4'],
  ['an AAAA query for a headless IPv4 Service', 'db.shop.svc.ZONE AAAA', 'noData'],
  ['a headless IPv6 Service', 'six.shop.svc.ZONE AAAA', 'AAAA fd00::1:2'],
  ['a headless Service without ports', 'portless.shop.svc.ZONE A', 'A 10.244.2.2'],
  ['a headless Service without ready endpoints', 'starting.shop.svc.ZONE A', 'noName'],
  ['an endpoint by its hostname', 'db-1.db.shop.svc.ZONE A', 'A 10.244.1.3'],
  ['an endpoint by its address', '10-244-1-4.db.shop.svc.ZONE A', 'A 10.244.1.4'],
  ['an endpoint with a hostname, by its address', '10-244-1-3.db.shop.svc.ZONE A', 'noName'],
  ['a simulated pod on a hollow node', 'db-8.db.shop.svc.ZONE A', 'noName'],
  ['an endpoint that is not ready', 'db-9.db.shop.svc.ZONE A', 'noName'],
  ['an endpoint of a Service with a ClusterIP', '10-244-1-5.web.shop.svc.ZONE A', 'A 10.244.1.5'],
  ['an endpoint without ports', '10-244-2-2.portless.shop.svc.ZONE A', 'A 10.244.2.2'],
  ['a port', '_http._tcp.web.shop.svc.ZONE SRV', 'SRV 0 100 80 web.shop.svc.ZONE', '+ A 10.96.0.20'],
  ['a UDP port', '_dns._udp.web.shop.svc.ZONE SRV', 'SRV 0 100 53 web.shop.svc.ZONE', '+ A 10.96.0.20'],
  ['a port with the other protocol', '_http._udp.web.shop.svc.ZONE SRV', 'noName'],
  ['a port without a name', '_._tcp.plain.shop.svc.ZONE SRV', 'noName'],
  [
    'all ports',
    'web.shop.svc.ZONE SRV',
    'SRV 0 50 80 web.shop.svc.ZONE',
    'SRV 0 50 53 web.shop.svc.ZONE',
    '+ A 10.96.0.20',
  ],
  [
    'the port of a headless Service',
    '_http._tcp.db.shop.svc.ZONE SRV',
    'SRV 0 33 8080 db-0.db.shop.svc.ZONE',
    'SRV 0 33 8080 db-1.db.shop.svc.ZONE',
    'SRV 0 33 8080 10-244-1-4.db.shop.svc.ZONE',
    '+ A 10.244.1.2',
    '+ A 10.244.1.3',
    '+ A 10.244.1.4',
  ],
  ['ports of a Service without ports', 'portless.shop.svc.ZONE SRV', 'noData'],
  ['too many labels', 'a._http._tcp.web.shop.svc.ZONE A', 'noName'],
  ['an ExternalName', 'out.shop.svc.ZONE CNAME', 'CNAME db.example.com'],
  [
    'an ExternalName that points outside the cluster',
    'out.shop.svc.ZONE A',
    'CNAME db.example.com',
    '+ -> db.example.com',
  ],
  [
    'an ExternalName that points into the cluster',
    'in.shop.svc.ZONE A',
    'CNAME web.shop.svc.ZONE',
    'A 10.96.0.20',
  ],
  ['an ExternalName whose target does not exist', 'lost.shop.svc.ZONE A', 'noData'],
  ['a loop of ExternalNames', 'loop.shop.svc.ZONE A', 'noData'],
  ['an MX query for an ExternalName', 'out.shop.svc.ZONE MX', 'noData'],
  ['the port of an ExternalName', 'in.shop.svc.ZONE SRV', 'SRV 0 100 0 web.shop.svc.ZONE', '+ A 10.96.0.20'],
  ['a slice of names', 'named.shop.svc.ZONE A', 'CNAME db.example.com', '+ -> db.example.com'],
  ['a slice of names', '_http._tcp.named.shop.svc.ZONE SRV', 'SRV 0 100 8080 db.example.com'],
  ['a leading zero', '01-2-3-4.shop.pod.ZONE A', 'noName'],
  ['a leading zero', '020.0.96.10.in-addr.arpa PTR', 'outside'],
  ['an ExternalName that is an address', 'address.shop.svc.ZONE A', 'noName'],
  ['an ExternalName with an overlong label', 'long.shop.svc.ZONE A', 'noName'],
  ['a name below an ExternalName', 'x.out.shop.svc.ZONE A', 'noName'],
  ['reverse lookup of a ClusterIP', '20.0.96.10.in-addr.arpa PTR', 'PTR web.shop.svc.ZONE'],
  ['reverse lookup of an endpoint', '3.1.244.10.in-addr.arpa PTR', 'PTR db-1.db.shop.svc.ZONE'],
  ['reverse lookup of an endpoint that is not ready', '9.1.244.10.in-addr.arpa PTR', 'outside'],
  ['reverse IPv6', `${'2.2.0.0.'.padEnd(56, '0.')}0.0.d.f.ip6.arpa PTR`, 'PTR dual.shop.svc.ZONE'],
  ['reverse lookup of an external address', '4.3.2.1.in-addr.arpa PTR', 'outside'],
  ['reverse lookup of an incomplete address', '3.2.1.in-addr.arpa PTR', 'outside'],
  ['a pod', '1-2-3-4.shop.pod.ZONE A', 'A 1.2.3.4'],
  ['an IPv6 pod', 'fd00--5.shop.pod.ZONE AAAA', 'AAAA fd00::5'],
  ['an AAAA query for an IPv4 pod', '1-2-3-4.shop.pod.ZONE AAAA', 'noData'],
  ['an invalid pod address', '1-2-3-400.shop.pod.ZONE A', 'noName'],
  ['a pod in an unknown namespace', '1-2-3-4.shopp.pod.ZONE A', 'noName'],
  ['the version', 'dns-version.ZONE TXT', 'TXT 1.1.0'],
  ['the zone', 'ZONE A', 'noData'],
  ['the zone', 'ZONE SOA', 'SOA ns.dns.ZONE hostmaster.ZONE 1 7200 1800 86400'],
  ['the zone', 'ZONE NS', 'NS ns.dns.ZONE', '+ A 10.96.0.10'],
  ['the name server', 'ns.dns.ZONE A', 'A 10.96.0.10'],
  ['all Services', 'svc.ZONE A', 'noData'],
  ['all pods', 'pod.ZONE A', 'noData'],
  ['a namespace', 'empty.svc.ZONE A', 'noData'],
  ['a namespace of pods', 'empty.pod.ZONE A', 'noData'],
  ['an unknown namespace', 'nothing.svc.ZONE A', 'noName'],
  ['an external name with a search domain', 'api.github.com.shop.svc.ZONE A', 'noName'],
  ['an external name with a search domain', 'api.github.com.ZONE A', 'noName'],
  ['another domain', 'api.github.com A', 'outside'],
  ['a domain that ends similarly', 'web.shop.svc.mycluster.local A', 'outside'],
  ['the root', ' NS', 'outside'],
];

for (const [title, question, ...expectedLines] of cases)
  t.test(`${title}: ${question}`, async (t) => {
    const [name = '', type = ''] = question.split(' ');
    t.equal(resolveToText(name, type), expectedLines.join('\n'));
  });
