// Unit tests for helpers of the namespace runtime that need no running container.

import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import type { Pod } from '@kubelab/api';
import t from 'tap';
import { mapsSingleId } from '../../src/machine/user-ids.adapter.js';
import { toLinuxContainerConfig, toLinuxSandboxConfig } from '../../src/pod/containers/linux-config.js';
import { planInstallationParts } from '../../src/runtime/namespace/host/host-layout.js';
import { createPrivateFileFinder } from '../../src/runtime/namespace/host/private-files.js';
import { chooseManifest, imageTag } from '../../src/runtime/namespace/image/oci.js';
import { nodeResourceNames } from '../../src/runtime/namespace/records.js';
import { scriptPath } from '../../src/runtime/namespace/shell.js';
import { resolveIdentity } from '../../src/runtime/namespace/user.js';
import { findUserNamespaceProblem, firstHostIdOf } from '../../src/runtime/namespace/user-namespace.js';
import { freshDirectory, shellPod, world } from '../cluster.js';

const container = { name: 'main', image: 'busybox' };

t.test('container resources are converted to cgroup settings', async (t) => {
  const cgroupSettings = (resources: object) =>
    toLinuxContainerConfig(shellPod('p', 'true'), { ...container, resources }).resources;
  const cases: [object, object][] = [
    [{}, { cpuQuota: 0, cpuShares: 2, memoryLimitInBytes: 0 }],
    [{ requests: { cpu: '250m' } }, { cpuQuota: 0, cpuShares: 256 }],
    [
      { limits: { cpu: '1500m', memory: '64Mi' } },
      { cpuQuota: 150_000, cpuShares: 1536, memoryLimitInBytes: 67_108_864 },
    ],
    [{ limits: { cpu: '1m' } }, { cpuQuota: 1_000, cpuShares: 2 }],
    [{ requests: { cpu: '1000' } }, { cpuShares: 262_144 }],
  ];
  for (const [resources, expected] of cases)
    t.match(cgroupSettings(resources), expected, JSON.stringify(resources));
});

t.test("a pod's cgroup gets the sum of the CPU requests, and no container's limit", async (t) => {
  const resources = { requests: { cpu: '250m' }, limits: { cpu: '1', memory: '64Mi' } };
  const containers = ['a', 'b'].map((name) => ({ ...container, name, resources }));
  t.strictSame(toLinuxContainerConfig(shellPod('p', 'true', { containers }), container).podResources, {
    cpuPeriod: 100_000,
    cpuQuota: 0,
    cpuShares: 512,
    memoryLimitInBytes: 0,
  });
});

t.test('the securityContext of a container overrides that of the pod', async (t) => {
  const pod = shellPod('p', 'true', { securityContext: { runAsUser: 1, runAsNonRoot: true, fsGroup: 9 } });
  const { securityContext } = toLinuxContainerConfig(pod, {
    ...container,
    securityContext: { runAsUser: 2 },
  });
  t.match(securityContext, { runAsUser: 2, runAsNonRoot: true, supplementalGroups: [9], noNewPrivs: false });
  // The hostname is truncated to 63 characters, and then loses its trailing dot.
  t.equal(toLinuxSandboxConfig(shellPod(`${'a'.repeat(62)}.b`, 'true')).hostname, 'a'.repeat(62));
});

t.test('references select a manifest of an OCI layout', async (t) => {
  const refNameAnnotation = 'org.opencontainers.image.ref.name';
  const makeManifest = (digest: string, ref?: string, architecture = 'amd64') => ({
    digest,
    size: 1,
    platform: { os: 'linux', architecture },
    ...(ref === undefined ? {} : { annotations: { [refNameAnnotation]: ref } }),
  });
  const chosenDigest = (manifests: ReturnType<typeof makeManifest>[], reference: string) =>
    chooseManifest({ manifests }, reference, 'amd64')?.digest;
  t.equal(chosenDigest([makeManifest('a', '1'), makeManifest('b', '2')], 'tool:2'), 'b');
  t.equal(
    chosenDigest([makeManifest('a', 'docker.io/library/tool:2')], 'tool:2'),
    'a',
    'the annotation can be a fully qualified name',
  );
  t.equal(chosenDigest([makeManifest('a', '1')], 'tool:2'), undefined);
  t.equal(chosenDigest([makeManifest('a')], 'tool:2'), 'a', 'a layout of one image without a name');
  t.equal(chosenDigest([makeManifest('a', '1'), makeManifest('sha256:b', '2')], 'tool@sha256:b'), 'sha256:b');
  t.equal(chosenDigest([makeManifest('a', '1', 'arm64'), makeManifest('b', '1')], 'tool:1'), 'b');
  t.equal(
    chosenDigest([makeManifest('sha256:a')], 'tool@sha256:b'),
    undefined,
    'a digest must match even in an untagged layout',
  );
  t.equal(chosenDigest([makeManifest('sha256:a', '1')], 'tool:1@sha256:b'), undefined);
  t.strictSame(['a/b:1', 'host:5000/a', 'a', 'a:1@sha256:00'].map(imageTag), ['1', 'latest', 'latest', '1']);
});

const createFinder = (
  search: Omit<Parameters<typeof createPrivateFileFinder>[1], 'maxAgeMs'>,
  onNewPaths = (_paths: unknown) => {},
) => createPrivateFileFinder(world, { maxAgeMs: 600_000, ...search }, onNewPaths);

t.test('a later search hides a new private file, and reports it once', async (t) => {
  const root = t.testdir({ old: '', new: '' });
  chmodSync(`${root}/old`, 0o600);
  const reported: unknown[] = [];
  const search = { roots: [root], skippedFolder: '/none', neededPaths: [], maxAgeMs: 0 };
  const find = createFinder(search, (paths) => reported.push(paths));
  t.equal((await find()).length, 1);
  chmodSync(`${root}/new`, 0o600);
  t.strictSame([(await find()).length, (await find()).length], [2, 2]);
  t.strictSame(reported, [[`${root}/new`]]);
});

t.test('files that other users cannot read are hidden, except those that containers need', async (t) => {
  const root = t.testdir({
    etc: {
      public: '',
      'a key': '',
      link: t.fixture('symlink', 'a key'),
      ssl: { key: '' },
      node: { bin: {} },
    },
    usr: { closed: { key: '' }, local: { key: '' } },
  });
  for (const path of ['etc/a key', 'etc/ssl', 'etc/node', 'usr/local/key'])
    chmodSync(`${root}/${path}`, 0o700);
  chmodSync(`${root}/usr/closed`, 0o744);
  const find = createFinder({
    roots: [`${root}/etc`, `${root}/usr`],
    skippedFolder: `${root}/usr/local`,
    neededPaths: [`${root}/etc/node/bin`],
  });
  const hiddenPaths = async () =>
    (await find()).map(({ path, isFolder }) => path.slice(root.length) + (isFolder ? '/' : '')).sort();
  t.strictSame(await hiddenPaths(), ['/etc/a key', '/etc/ssl/', '/usr/closed/']);
  rmSync(`${root}/etc/ssl`, { recursive: true });
  t.strictSame(await hiddenPaths(), ['/etc/a key', '/usr/closed/'], 'a deleted folder is no mount point');
});

t.test('kubelets share one search for private files, but a restarted kubelet searches again', async (t) => {
  const root = t.testdir({ etc: { first: '', second: '' } });
  const startKubelet = async () => {
    const search = { roots: [`${root}/etc`], skippedFolder: '/none', neededPaths: [] };
    const find = createFinder({ ...search, sharedFolder: `${root}/shared` });
    await world.timers.sleep(5);
    return async () => (await find()).length;
  };
  const [countFirst, countSecond] = [await startKubelet(), await startKubelet()];
  chmodSync(`${root}/etc/first`, 0o600);
  t.equal(await countFirst(), 1);
  chmodSync(`${root}/etc/second`, 0o600);
  t.equal(await countSecond(), 1);
  t.equal(await (await startKubelet())(), 2);
});

t.test('an incomplete list of private files is an error, until their folder is private', async (t) => {
  const names = Array.from({ length: 400 }, (_, index) => String(index).padEnd(200, 'x'));
  const root = t.testdir({ keys: Object.fromEntries(names.map((name) => [name, ''])) });
  for (const name of names) chmodSync(`${root}/keys/${name}`, 0o600);
  const find = createFinder({ roots: [root], skippedFolder: '/none', neededPaths: [] });
  await t.rejects(find(), /too many private files .* such as \S+\/keys\/\d+x+;/);
  chmodSync(`${root}/keys`, 0o700);
  t.strictSame(await find(), [{ path: `${root}/keys`, isFolder: true }]);
});

t.test('containers see only Node.js and the built-in images in /opt and /usr/local', async (t) => {
  const link = 'link /usr/local/bin/node';
  const cases = [
    ['/usr/bin/node', '/usr/lib/k/images', [link]],
    ['/srv/node', '/opt/k/images', ['readOnly /opt/k/images', 'readOnly /srv/node', link]],
    ['/opt/bin/node', '/usr/k/images', ['readOnly /opt/bin/node', link]],
    ['/opt/node/bin/node', '/opt/node/lib/k/images', ['readOnly /opt/node', link]],
    [
      '/usr/local/bin/node',
      '/usr/local/k/images',
      ['readOnly /usr/local/k/images', 'readOnly /usr/local/bin/node'],
    ],
  ] as const;
  for (const [nodePath, imageDirectory, expected] of cases) {
    const machine = { npmFolder: undefined, libraries: ['/usr/lib/libc.so.6'], hasLocalFolder: true };
    const parts = planInstallationParts({ nodePath, imageDirectory, ...machine });
    t.strictSame(
      parts.map(({ exposure, path }) => `${exposure} ${path}`),
      ['empty /usr/local', ...expected],
    );
  }
});

t.test('each node has distinct interface and cgroup names', async (t) => {
  const { bridge, cgroup } = nodeResourceNames('/data/node-1');
  t.ok(bridge.length <= 15 && bridge !== nodeResourceNames('/data/node-2').bridge);
  t.match(cgroup, /^kubelab-[0-9a-f]{8}$/);
});

t.test('the user of a container is resolved from passwd and group in its image', async (t) => {
  const rootfs = t.testdir({
    etc: {
      passwd: 'root:x:0:0::/root:/bin/sh\nnginx:x:101:102::/var/www:/bin/false\n',
      group: 'nginx:x:102:\nssl:x:103:postgres,nginx\nlogs:x:104:nginx\n',
    },
  });
  const resolveUser = (securityContext: object, imageUser = 'nginx') => {
    const { securityContext: context } = toLinuxContainerConfig(
      shellPod('p', 'true', { securityContext }),
      container,
    );
    return resolveIdentity(world, { context, imageUser, rootfs, container: 'main' });
  };
  t.match(await resolveUser({ supplementalGroups: [9, 103] }), {
    uid: 101,
    gid: 102,
    groups: [102, 9, 103, 104],
  });
  t.strictSame(
    (await resolveUser({ supplementalGroupsPolicy: 'Strict', supplementalGroups: [9] })).groups,
    [102, 9],
  );
  await t.rejects(
    resolveUser({ runAsNonRoot: true }),
    /non-numeric user \(nginx\), cannot verify user is non-root/,
  );
  t.match(await resolveUser({ runAsNonRoot: true }, '101'), { uid: 101 });
  t.match(await resolveUser({ runAsNonRoot: true, runAsUser: 5 }), { uid: 5, groups: [0] });
});

t.test('a user namespace with a single id is recognised', async (t) => {
  t.equal(mapsSingleId('         0       1001          1\n'), true);
  t.equal(mapsSingleId('         0       1001          1\n         1     100000      65536\n'), false);
  t.equal(mapsSingleId('         0          0 4294967295\n'), false);
  t.equal(mapsSingleId(''), false, 'not on Linux');
});

t.test('a user namespace needs 65,536 ids for each pod', async (t) => {
  const makePod = (overrides: object): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a' },
    spec: { hostUsers: false, containers: [], ...overrides },
  });
  const makeSandboxConfig = (overrides: object, hostNetwork = false) => ({
    name: 'a',
    namespace: 'default',
    uid: 'a',
    annotations: {},
    hostNetwork,
    linux: toLinuxSandboxConfig(makePod(overrides)),
  });
  const fullIdCount = 2 ** 32 - 1;
  t.equal(findUserNamespaceProblem(makeSandboxConfig({}), fullIdCount), undefined);
  t.match(findUserNamespaceProblem(makeSandboxConfig({}), 65_537), /needs 65536 user ids .* with 65537/);
  t.equal(findUserNamespaceProblem(makeSandboxConfig({ hostUsers: true }), 1), undefined);
  t.match(findUserNamespaceProblem(makeSandboxConfig({ hostPID: true }), fullIdCount), /cannot be combined/);
  t.match(findUserNamespaceProblem(makeSandboxConfig({}, true), fullIdCount), /cannot be combined/);
  t.equal(firstHostIdOf({ ...makeSandboxConfig({}), ip: '10.244.1.2', firstHostId: 65_536 }), 65_536);
  // In older records, the last two octets of the pod IP give the range number: 1 * 256 + 2 = 258.
  t.equal(firstHostIdOf({ ...makeSandboxConfig({}), ip: '10.244.1.2' }), 258 * 65_536);
  t.equal(firstHostIdOf({ ...makeSandboxConfig({ hostUsers: true }), ip: '10.244.1.2' }), undefined);
});

t.test('an ordinary user has a copy of /etc without its private files', async (t) => {
  const target = freshDirectory();
  mkdirSync(target);
  t.teardown(() => rmSync(target, { recursive: true, force: true }));
  const copyScript = readFileSync(scriptPath('copy-rootfs.sh'), 'utf8');
  const isRoot = process.getuid?.() === 0;
  if (isRoot) chownSync(target, 65_534, 65_534);
  const runAsNobodyArgs = isRoot ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];
  const [program = '', ...args] = [
    ...runAsNobodyArgs,
    'unshare',
    '--user',
    '--map-root-user',
    '--',
    '/bin/sh',
    '-ec',
  ];
  const { status, stderr } = spawnSync(
    program,
    [...args, `echo made >&2\n${copyScript}`, 'copy', '/etc', target],
    {
      encoding: 'utf8',
    },
  );
  // The shell prints `made` only if the user namespace could be created.
  if (!stderr.includes('made'))
    return void t.pass(t.name, { skip: `needs user namespaces: ${stderr.trim()}` });
  t.equal(status, 0, stderr);
  t.equal(readFileSync(`${target}/passwd`, 'utf8'), readFileSync('/etc/passwd', 'utf8'));
  t.notOk(existsSync(`${target}/shadow`));
});
