import { join } from 'node:path';
import { missingPrograms, skipFileIf } from '@kubelab/world/needs';
import t from 'tap';
import { minimalConfig, testCluster } from '../src/cluster.js';
import { createEtcdctl, type Etcdctl, pkiFiles, startMember } from '../src/etcd.js';
import { run, runInBackground, until } from '../src/run.js';

skipFileIf(missingPrograms('etcdctl'));

/**
 * Runs Debian's unmodified etcdctl (etcd-client, 3.4) against the members of a cluster. The expected output
 * is what it prints for etcd 3.4. etcdctl-snapshot.long.test.ts tests snapshots, the quota and `check perf`.
 */
const cluster = testCluster({ port: 13_443, nodes: 1, config: { ...minimalConfig, members: 3 } });
let etcdctl: Etcdctl = createEtcdctl({});

const etcdctlJson = async (...args: readonly string[]) => JSON.parse(await etcdctl(...args, '-w', 'json'));
const endpoints = () => (etcdctl.environment.ETCDCTL_ENDPOINTS ?? '').split(',');
const etcdctlInBackground = (...args: readonly string[]) =>
  runInBackground('etcdctl', args, { env: etcdctl.environment });

interface EndpointStatus {
  readonly Endpoint: string;
  readonly Status: {
    readonly header: { readonly member_id: number; readonly revision: number; readonly raft_term: number };
    readonly version: string;
    readonly leader: number;
    readonly raftIndex: number;
    readonly raftTerm: number;
    readonly raftAppliedIndex: number;
    readonly dbSize: number;
    readonly dbSizeInUse: number;
  };
}

t.before(async () => {
  await cluster.up();
  const envScript = await cluster.kubelab('env', 'etcdctl');
  etcdctl = createEtcdctl(
    Object.fromEntries(
      [...envScript.matchAll(/^export (\w+)='?(.*?)'?$/gm)].map(([, name = '', value = '']) => [name, value]),
    ),
  );
});

t.teardown(() => cluster.remove());

t.test('put, get and del support their flags', async (t) => {
  t.equal(await etcdctl('put', 'k/a', '1'), 'OK\n');
  await etcdctl('put', 'k/b', '2');
  await etcdctl('put', 'k/c', '3');
  t.equal(await etcdctl('get', 'k/a'), 'k/a\n1\n');
  t.equal(await etcdctl('get', 'k/', '--prefix', '--keys-only'), 'k/a\n\nk/b\n\nk/c\n\n');
  t.equal(await etcdctl('get', 'k/a', 'k/c', '--print-value-only'), '1\n2\n');
  t.equal(
    await etcdctl('get', 'k/', '--prefix', '--limit=1', '--order=DESCEND', '--sort-by=KEY'),
    'k/c\n3\n',
  );
  t.equal(await etcdctl('get', 'k/b', '--from-key', '--limit=2', '--print-value-only'), '2\n3\n');
  t.equal(await etcdctl('get', 'k/', '--prefix', '--consistency=s', '--print-value-only'), '1\n2\n3\n');
  const fieldsOutput = await etcdctl('get', 'k/', '--prefix', '--limit=1', '-w', 'fields');
  t.match(fieldsOutput, /"More" : true\n"Count" : 3\n/);
  t.equal(
    await etcdctl('get', 'k/', '--prefix', '--sort-by=VALUE', '--order=ASCEND', '--keys-only', '--limit=1'),
    'k/a\n\n',
  );
  t.equal(await etcdctl('get', 'k/a', '--hex'), '\\x6b\\x2f\\x61\n\\x31\n');
  const { revision } = (await etcdctlJson('get', 'k/a')).header;
  await etcdctl('put', 'k/a', 'later');
  t.equal(await etcdctl('get', 'k/a', `--rev=${revision}`, '--print-value-only'), '1\n');
  t.equal(await etcdctl('put', 'k/a', 'now', '--prev-kv'), 'OK\nk/a\nlater\n');
  t.equal(await etcdctl.withInput('from standard input', 'put', 'k/in'), 'OK\n');
  t.equal(await etcdctl('get', 'k/in', '--print-value-only'), 'from standard input\n');
  t.equal(await etcdctl('put', 'k/a', '--ignore-value'), 'OK\n');
  t.equal(await etcdctl('get', 'k/a', '--print-value-only'), 'now\n');
  t.equal(await etcdctl('del', 'k/', '--prefix'), '4\n');
  t.equal(await etcdctl('del', 'k/a'), '0\n');
  t.match(
    (await etcdctl.result('get', 'k/a', '--rev=999999999')).stderr,
    /required revision is a future revision/,
  );
});

t.test('txn evaluates its comparisons, and runs the success or the failure branch', async (t) => {
  await etcdctl('put', 't', 'x');
  const script = 'value("t") = "x"\nversion("t") > "0"\n\nput t y\nget t\n\nget t\n\n';
  t.equal(await etcdctl.withInput(script, 'txn'), 'SUCCESS\n\nOK\n\nt\ny\n');
  t.match(await etcdctl.withInput(script, 'txn'), /^FAILURE\n\nt\ny\n/);
  const duplicatePut = await run('etcdctl', ['txn'], {
    env: etcdctl.environment,
    input: '\nput t a\nput t b\n\n\n',
  });
  t.match(duplicatePut.stderr, /duplicate key given in txn request/);
  t.equal(
    await etcdctl.withInput('mod("none") = "0"\n\nput none 1\n\nget none\n\n', 'txn', '--interactive'),
    'compares:\nsuccess requests (get, put, del):\nfailure requests (get, put, del):\nSUCCESS\n\nOK\n',
  );
});

t.test('watch: from a revision, by prefix, with previous values', async (t) => {
  const { revision } = (await etcdctlJson('put', 'w/a', '1')).header;
  await etcdctl('put', 'w/a', '2');
  await etcdctl('del', 'w/a');
  const watch = runInBackground('etcdctl', ['watch', 'w/', '--prefix', `--rev=${revision}`, '--prev-kv'], {
    env: etcdctl.environment,
  });
  const expectedOutput = 'PUT\nw/a\n1\nPUT\nw/a\n1\nw/a\n2\nDELETE\nw/a\n2\nw/a\n\n';
  await until(
    'all three events are seen',
    async () => watch.output().stdout.length >= expectedOutput.length,
    {
      timeoutMs: 10_000,
    },
  );
  t.equal(watch.output().stdout, expectedOutput);
  await etcdctl('put', 'w/b', 'live');
  await until('a later event is seen', async () => watch.output().stdout.includes('live'), {
    timeoutMs: 10_000,
  });
  await watch.stop();
});

t.test(
  'an interactive session runs several watches, reports progress and rejects invalid commands',
  async (t) => {
    const commands = 'watch i/\\nbogus\\nwatch i/a i/z\\nprogress\\n';
    // Repeat the put, because it is not known when the watches have started.
    const putLoop = 'for at in 1 2 3 4 5; do sleep 1; etcdctl put i/b now >/dev/null; done';
    const { stdout, stderr } = await run(
      'sh',
      ['-c', `(printf '${commands}'; ${putLoop}; sleep 0.5) | etcdctl watch --interactive`],
      { env: etcdctl.environment },
    );
    t.match(stdout, /^(progress notify: \d+\n)+(PUT\ni\/b\nnow\n)+$/);
    t.ok(stdout.split('PUT').length <= 6, 'only the range watch reports the puts');
    t.match(stderr, /Invalid command bogus \(only support watch\)/);
  },
);

t.test('leases: grant, time-to-live, keep-alive, list, revoke', async (t) => {
  const grantOutput = await etcdctl('lease', 'grant', '600');
  const leaseId = /^lease ([0-9a-f]+) granted with TTL\(600s\)/.exec(grantOutput)?.[1] ?? '';
  t.not(leaseId, '');
  await etcdctl('put', 'leased', 'v', `--lease=${leaseId}`);
  t.match(
    await etcdctl('lease', 'timetolive', leaseId, '--keys'),
    /TTL\(600s\), remaining\(\d+s\), attached keys\(\[leased\]\)/,
  );
  t.match(await etcdctl('lease', 'keep-alive', '--once', leaseId), /keepalived with TTL\(600\)/);
  t.match(await etcdctl('lease', 'list'), new RegExp(leaseId));
  t.match(await etcdctl('lease', 'revoke', leaseId), /revoked/);
  t.equal(await etcdctl('get', 'leased'), '');
  t.match((await etcdctl.result('lease', 'revoke', leaseId)).stderr, /requested lease not found/);
  t.equal(await etcdctl('lease', 'timetolive', leaseId), `lease ${leaseId} already expired\n`);
  const renewedLease = /^lease ([0-9a-f]+)/.exec(await etcdctl('lease', 'grant', '2'))?.[1] ?? '';
  const keepAlive = etcdctlInBackground('lease', 'keep-alive', renewedLease);
  await until(
    'the lease is renewed repeatedly',
    async () => keepAlive.output().stdout.split('keepalived with TTL(2)').length > 6,
    { timeoutMs: 20_000 },
  );
  t.match(await etcdctl('lease', 'timetolive', renewedLease), /granted with TTL\(2s\), remaining\([012]s\)/);
  await etcdctl('lease', 'revoke', renewedLease);
  await until(
    'the revocation is seen',
    async () => keepAlive.output().stdout.includes('expired or revoked'),
    {
      timeoutMs: 10_000,
    },
  );
  await keepAlive.stop();
  const expiringLease = /^lease ([0-9a-f]+)/.exec(await etcdctl('lease', 'grant', '2'))?.[1] ?? '';
  await etcdctl('put', 'short', 'v', `--lease=${expiringLease}`);
  await until('the key expires', async () => (await etcdctl('get', 'short')) === '', { timeoutMs: 15_000 });
});

t.test('endpoint health, status, hashkv; compaction; defrag; alarms', async (t) => {
  t.match(
    (await etcdctl.result('endpoint', 'health', '--cluster')).stdout +
      (await etcdctl.result('endpoint', 'health')).stderr,
    /is healthy/,
  );
  const statuses: EndpointStatus[] = await etcdctlJson('endpoint', 'status');
  t.equal(statuses.length, 3);
  t.equal(new Set(statuses.map((endpoint) => endpoint.Status.leader)).size, 1);
  for (const { Status: memberStatus } of statuses) {
    t.match(memberStatus.version, /^3\.\d+\.\d+$/);
    t.ok(memberStatus.header.revision > 1 && memberStatus.header.member_id > 0);
    t.ok(memberStatus.raftTerm > 0 && memberStatus.raftTerm === memberStatus.header.raft_term);
    t.ok(memberStatus.raftIndex >= memberStatus.raftAppliedIndex && memberStatus.raftAppliedIndex > 0);
    t.ok(memberStatus.dbSize >= memberStatus.dbSizeInUse && memberStatus.dbSizeInUse > 0);
  }
  t.match(await etcdctl('endpoint', 'status', '-w', 'table'), /ENDPOINT.*IS LEADER/);
  const { revision } = (await etcdctlJson('put', 'c', '1')).header;
  await etcdctl('put', 'c', '2');
  t.match(await etcdctl('compaction', `${revision + 1}`, '--physical'), /compacted revision/);
  t.match(
    (await etcdctl.result('get', 'c', `--rev=${revision}`)).stderr,
    /required revision has been compacted/,
  );
  t.match(await etcdctl('defrag'), /Finished defragmenting etcd member/);
  t.equal(await etcdctl('alarm', 'list'), '');
  t.equal(await etcdctl('alarm', 'disarm'), '');
  await until(
    'all members have the same hash',
    async () => {
      const hashes: { HashKV: { hash: number } }[] = await etcdctlJson('endpoint', 'hashkv');
      return new Set(hashes.map((response) => response.HashKV.hash)).size === 1 && hashes.length === 3;
    },
    { timeoutMs: 10_000 },
  );
});

t.test(
  'leadership can be transferred, and an unstarted member can be added, updated and removed',
  async (t) => {
    t.match(await etcdctl('member', 'list'), /^[0-9a-f]{1,16}, started, etcd-raft-0, https:/m);
    const statuses: EndpointStatus[] = await etcdctlJson('endpoint', 'status');
    const follower = statuses.find((endpoint) => endpoint.Status.leader !== endpoint.Status.header.member_id);
    const leader = statuses.find((endpoint) => endpoint.Status.leader === endpoint.Status.header.member_id);
    const followerLine = (await etcdctl('member', 'list'))
      .split('\n')
      .find((text) => text.includes(follower?.Endpoint ?? 'nobody'));
    const followerId = followerLine?.split(',')[0] ?? '';
    t.match(
      await etcdctl.forEndpoint(leader?.Endpoint ?? '')('move-leader', followerId),
      /Leadership transferred from/,
    );
    const addOutput = await etcdctl(
      'member',
      'add',
      'newcomer',
      '--learner',
      '--peer-urls=https://127.0.0.1:9',
    );
    const memberId = /Member\s+([0-9a-f]+) added/.exec(addOutput)?.[1] ?? '';
    t.match(
      (await etcdctl.result('member', 'promote', memberId)).stderr,
      /can only promote a learner member which is in sync with leader/,
    );
    t.match(
      await etcdctl('member', 'list'),
      new RegExp(`^${memberId}, unstarted, , https://127.0.0.1:9, , true$`, 'm'),
    );
    t.match(
      await etcdctl('member', 'update', memberId, '--peer-urls=https://127.0.0.1:10'),
      /updated in cluster/,
    );
    t.match(await etcdctl('member', 'remove', memberId), /removed from cluster/);
  },
);

t.test('a member is added as a learner, started, promoted and removed', async (t) => {
  const ports = { peer: 13_535, client: 13_536 };
  const name = 'newcomer';
  const addOutput = await etcdctl(
    'member',
    'add',
    name,
    '--learner',
    `--peer-urls=https://127.0.0.1:${ports.peer}`,
  );
  const memberId = /Member\s+([0-9a-f]+) added/.exec(addOutput)?.[1] ?? '';
  t.match(addOutput, /ETCD_INITIAL_CLUSTER_STATE="existing"/);
  // Use the value that etcdctl printed, but with addresses in the form of kubelab's flag.
  const [, initialMembers = ''] = /ETCD_INITIAL_CLUSTER="(.*)"/.exec(addOutput) ?? [];
  const learner = await startMember({
    name,
    ports,
    initialCluster: initialMembers.replaceAll('https://', ''),
    dataDirectory: join(cluster.dataDirectory, name),
    pki: pkiFiles(join(cluster.dataDirectory, 'pki')),
    flags: ['--initial-cluster-state', 'existing'],
  });
  try {
    await until(
      'the learner has started',
      async () =>
        new RegExp(`^${memberId}, started, ${name}, .*, true$`, 'm').test(await etcdctl('member', 'list')),
      { timeoutMs: 10_000 },
    );
    // The two booleans are the columns IS LEADER and IS LEARNER.
    t.match(await learner.etcdctl('endpoint', 'status'), /, false, true, \d+, \d+, \d+, /);
    await etcdctl('put', 'for/learner', 'too');
    t.equal(await learner.etcdctl('get', 'for/learner', '--consistency=s', '--print-value-only'), 'too\n');
    await until(
      'the learner is promoted',
      async () => (await etcdctl('member', 'promote', memberId)).includes('promoted in cluster'),
      { timeoutMs: 10_000 },
    );
    t.match(
      (await etcdctl.result('member', 'promote', memberId)).stderr,
      /can only promote a learner member/,
    );
    t.equal(await learner.etcdctl('put', 'from/voter', '1'), 'OK\n');
    t.equal(await learner.etcdctl('get', 'from/voter', '--print-value-only'), '1\n');
  } finally {
    t.match(await etcdctl('member', 'remove', memberId), /removed from cluster/);
    await learner.stop();
  }
  t.equal((await etcdctl('member', 'list')).trim().split('\n').length, 3);
});

t.test('the lock, elect and make-mirror commands work', async (t) => {
  t.equal((await etcdctl('lock', 'mutex', 'echo', 'held')).trim().split('\n').at(-1), 'held');
  const candidate = etcdctlInBackground('elect', 'office', 'alice');
  await until('alice is elected', async () => candidate.output().stdout.includes('alice'), {
    timeoutMs: 10_000,
  });
  const listener = etcdctlInBackground('elect', '--listen', 'office');
  await until('the listener sees alice', async () => listener.output().stdout.includes('alice'), {
    timeoutMs: 10_000,
  });
  await Promise.all([candidate.stop(), listener.stop()]);
  await etcdctl('put', 'from/a', '1');
  const [endpoint = ''] = endpoints();
  const mirror = runInBackground(
    'etcdctl',
    [
      'make-mirror',
      '--prefix',
      'from/',
      '--dest-prefix',
      'to/',
      '--dest-cacert',
      etcdctl.environment.ETCDCTL_CACERT ?? '',
      '--dest-cert',
      etcdctl.environment.ETCDCTL_CERT ?? '',
      '--dest-key',
      etcdctl.environment.ETCDCTL_KEY ?? '',
      '--dest-insecure-transport=false',
      endpoint.replace('https://', ''),
    ],
    { env: etcdctl.environment },
  );
  await until(
    'the key is mirrored',
    async () => (await etcdctl('get', 'to/a', '--print-value-only')) === '1\n',
    {
      timeoutMs: 15_000,
    },
  );
  await mirror.stop();
});

t.test('a role restricts its user to a key range', async (t) => {
  await etcdctl('user', 'add', 'root:secret');
  await etcdctl('role', 'add', 'root');
  await etcdctl('user', 'grant-role', 'root', 'root');
  await etcdctl('user', 'add', 'reader:word');
  await etcdctl('role', 'add', 'reads');
  await etcdctl('role', 'grant-permission', 'reads', 'read', 'open/', '--prefix=true');
  await etcdctl('user', 'grant-role', 'reader', 'reads');
  await etcdctl('put', 'open/a', '1');
  t.match(await etcdctl('auth', 'enable'), /Authentication Enabled/);
  try {
    const readerFlags = ['--user', 'reader:word'];
    t.equal(await etcdctl(...readerFlags, 'get', 'open/a', '--print-value-only'), '1\n');
    t.match((await etcdctl.result(...readerFlags, 'put', 'open/a', '2')).stderr, /permission denied/);
    t.match((await etcdctl.result(...readerFlags, 'get', 'closed')).stderr, /permission denied/);
    t.match(
      (await etcdctl.result('--user', 'reader:wrong', 'get', 'open/a')).stderr,
      /authentication failed, invalid user ID or password/,
    );
    const rootFlags = ['--user', 'root:secret'];
    t.match(await etcdctl(...rootFlags, 'role', 'get', 'reads'), /\[open\/, open0\) \(prefix open\/\)/);
    t.match(await etcdctl(...rootFlags, 'user', 'get', 'reader'), /Roles: reads/);
  } finally {
    await etcdctl('--user', 'root:secret', 'auth', 'disable');
  }
});
