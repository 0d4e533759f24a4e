// Tests how kubelab handles user mistakes and damaged data. The tests share one cluster and run in order. The
// supervisor is the process that starts and monitors the components.

import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { testCluster } from '../src/cluster.js';

const port = 14_443;
const cluster = testCluster({ port, nodes: 1 });

t.teardown(() => cluster.remove());

t.test('`up` fails if a port is in use, and the error names the port', async (t) => {
  // etcd-raft-0 listens on the base port plus 21.
  const portHolder = createServer().listen(port + 21, '127.0.0.1');
  await new Promise((done) => portHolder.once('listening', done));
  const { code, stderr } = await cluster.kubelabResult('up', '--detach', '--port', String(port));
  portHolder.close();
  t.equal(code, 1);
  t.match(stderr, /port 14464 on 127\.0\.0\.1, which etcd-raft-0 needs, is in use/);
  t.match(stderr, /--port/);
});

t.test('an unusable data directory is rejected with a one-line error', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-bad-'));
  writeFileSync(join(folder, 'file'), '');
  const { code, stderr } = await cluster.kubelabResult(
    'up',
    '--detach',
    // Without this flag, `up` prints an extra line on machines that cannot run containers.
    '--runtime',
    'process',
    '--data',
    join(folder, 'file/inside'),
  );
  t.equal(code, 1);
  t.match(stderr, /the data directory .* is not writable/);
  t.equal(stderr.trim().split('\n').length, 1);
  rmSync(folder, { recursive: true });
});

t.test('invalid flags, unknown components and an absent cluster have clear errors', async (t) => {
  t.match((await cluster.kubelabResult('up', '--port', 'many')).stderr, /whole number/);
  t.match(
    (await cluster.kubelabResult('up', '--nodes', '0')).stderr,
    /--nodes must be a whole number from 1/,
  );
  t.match((await cluster.kubelabResult('status')).stderr, /there is no cluster in .*npm start/);
  t.match((await cluster.kubelabResult('explode')).stderr, /unknown command/);
});

t.test('invalid manifests get the same errors as in Kubernetes, and are not stored', async (t) => {
  await cluster.up();
  const kubectl = cluster.kubectl();
  const createFromText = (text: string) => kubectl.result(['create', '-f', '-'], text);
  const configMapJson = (extraFields: string) =>
    `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"bad"},${extraFields}}`;
  const cases: readonly (readonly [string, RegExp])[] = [
    ['{"apiVersion": "v1", "kind": ', /error (parsing|converting)|unexpected/],
    ['apiVersion: v1\nkind: ConfigMap\n  metadata: [', /error (parsing|converting)/],
    ['{"apiVersion":"v1","kind":"Unicorn","metadata":{"name":"bad"}}', /no matches for kind "Unicorn"/],
    [configMapJson('"data":{"a":1}'), /cannot be handled as a ConfigMap|unmarshal number/],
    [configMapJson('"dota":{"a":"b"}'), /unknown field "dota"/],
    [
      configMapJson(`"data":{"a":"${'x'.repeat(1_100_000)}"}`),
      /Too long: may not be more than 1048576 bytes/,
    ],
    [configMapJson(`"data":{"a":"${'x'.repeat(3_300_000)}"}`), /Request entity too large|too large/],
    [
      '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"Not A Name"}}',
      /a lowercase RFC 1123 subdomain must consist of/,
    ],
  ];
  for (const [text, expectedError] of cases) {
    const { code, stderr } = await createFromText(text);
    t.not(code, 0, String(expectedError));
    t.match(stderr, expectedError);
  }
  t.match((await kubectl.result(['get', 'configmap', 'bad'])).stderr, /NotFound/);
  t.match(
    (await kubectl.result(['get', 'unicorns'])).stderr,
    /the server doesn't have a resource type "unicorns"/,
  );
  await kubectl('create', 'configmap', 'kept', '--from-literal=a=b');
  t.match(
    (await cluster.kubelabResult('kill', 'unicorn-0')).stderr,
    /unknown component 'unicorn-0'; choose from: etcd-raft-0/,
  );
});

const lastWalSegmentOf = (member: string) => {
  const folder = join(cluster.dataDirectory, member, 'wal');
  return join(folder, readdirSync(folder).sort().at(-1) ?? '');
};

t.test('a member whose WAL is corrupt repairs itself when the cluster starts', async (t) => {
  await cluster.down();
  const tornSegment = lastWalSegmentOf('etcd-raft-0');
  // This removes only preallocated zeros.
  truncateSync(tornSegment, readFileSync(tornSegment).byteLength - 5);
  const damagedSegment = lastWalSegmentOf('etcd-raft-1');
  const bytes = readFileSync(damagedSegment);
  bytes.fill(0xff, 200, 260);
  writeFileSync(damagedSegment, bytes);
  await cluster.kubelab('up', '--detach');
  await cluster.untilReady();
  // Without this member, the repaired one is needed for a quorum.
  await cluster.kubelab('stop', 'etcd-raft-2');
  const kubectl = cluster.kubectl();
  t.equal((await kubectl.json('get', 'configmap', 'kept')).at('data.a'), 'b');
  await cluster.kubelab('start', 'etcd-raft-2');
});

const readClusterFiles = () =>
  ['cluster.json', 'kubeconfig', 'supervisor.pid'].map((name) =>
    readFileSync(join(cluster.dataDirectory, name), 'utf8'),
  );

t.test('`up` rejects the data directory of a running cluster, and changes nothing', async (t) => {
  const listPids = async () => (await cluster.components()).map(({ name, pid }) => ({ name, pid }));
  await cluster.untilReady();
  const [filesBefore, pidsBefore] = [readClusterFiles(), await listPids()];
  for (const detachFlags of [[], ['--detach']]) {
    const { code, stderr } = await cluster.kubelabResult(
      'up',
      '--port',
      String(port + 1_000),
      ...detachFlags,
    );
    t.equal(code, 1);
    t.match(
      stderr,
      /is in use by the cluster at port 14443 \(process \d+ on .*For a second cluster, use --name NAME/,
    );
  }
  t.strictSame(readClusterFiles(), filesBefore);
  await cluster.untilReady();
  t.strictSame(await listPids(), pidsBefore, 'the same processes run');
});

t.test('`down --wipe` refuses to delete a cluster whose supervisor is not responding', async (t) => {
  const pid = Number(readFileSync(join(cluster.dataDirectory, 'supervisor.pid'), 'utf8'));
  process.kill(pid, 'SIGSTOP');
  const { code, stderr } = await cluster.kubelabResult('down', '--wipe');
  process.kill(pid, 'SIGCONT');
  t.equal(code, 1);
  t.match(stderr, /is in use by .*It is not responding/);
  await cluster.untilReady();
});

t.test('the data directory can be reused immediately after the supervisor is killed', async (t) => {
  process.kill(Number(readFileSync(join(cluster.dataDirectory, 'supervisor.pid'), 'utf8')), 'SIGKILL');
  t.match(await cluster.up(), /kubelab is ready/);
  t.match(await cluster.kubelab('down', '--wipe'), /^removed /m);
});
