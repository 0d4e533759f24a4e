import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import type { ExtraMount } from '@kubelab/topology';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { openNodeMounts } from '../../src/node-mounts.js';
import { findNodeFile, prepareMounts } from '../../src/pod/volumes/node-files.adapter.js';
import type { PodSandbox } from '../../src/runtime/cri.js';

const world = createRealWorld({ host: 'node-files-test' });

async function openNode(
  dataDirectory: string,
  { extraMounts = [] as ExtraMount[], isInContainer = false } = {},
) {
  mkdirSync(dataDirectory, { recursive: true });
  const nodeMounts = await openNodeMounts(world, { dataDirectory, extraMounts, isInContainer });
  const sandbox = { directory: `${dataDirectory}/pods/u` } as PodSandbox;
  const find = (path: string) => findNodeFile(path, { sandbox, nodeMounts });
  return { sandbox, nodeMounts, find, pathOf: async (path: string) => (await find(path)).realPath };
}

t.test('a hostPath belongs to its node, even if the machine has that path', async (t) => {
  const root = t.testdir({ photos: { 'a.jpg': '' } });
  for (const name of ['node-1', 'node-2']) {
    const { pathOf } = await openNode(`${root}/${name}`);
    const nodeRoot = `${root}/${name}/host-paths`;
    t.equal(await pathOf(`${root}/photos`), `${nodeRoot}${root}/photos`);
    t.equal(await pathOf('/../..//'), nodeRoot);
    t.equal(await pathOf('/var/run/docker.sock'), `${nodeRoot}/run/docker.sock`);
    t.equal(await pathOf('/dev/shm/cache'), `${nodeRoot}/dev/shm/cache`);
    t.equal(await pathOf('/var/log/syslog'), `${root}/${name}/var/log/syslog`);
    t.equal(await pathOf(`${root}/${name}/plugins_registry`), `${root}/${name}/plugins_registry`);
    t.equal(readFileSync(await pathOf('/etc/hostname'), 'utf8'), `${name}\n`);
  }
});

t.test('a link does not lead to the machine', async (t) => {
  const root = t.testdir({ photos: {}, shared: {} });
  const extraMounts = [{ hostPath: `${root}/shared`, containerPath: '/shared' }];
  const { pathOf } = await openNode(`${root}/node`, { extraMounts });
  for (const folder of ['/tmp', '/var/log', '/shared'])
    for (const [index, target] of ['/', `${root}/photos`, '../../../../photos'].entries()) {
      symlinkSync(target, `${await pathOf(folder)}/${index}`);
      t.match(
        await pathOf(`${folder}/${index}`),
        new RegExp(`^${root}/(node/|shared)`),
        `${folder} ${target}`,
      );
    }
  t.notOk(existsSync(await pathOf(`/proc/self/root${root}/photos`)));
  symlinkSync('loop', `${await pathOf('/tmp')}/loop`);
  await t.rejects(pathOf('/tmp/loop'), { name: 'ConfigError', message: /too many levels/ });
});

t.test('extraMounts share a folder, and the kernel’s folders are read-only', async (t) => {
  const root = t.testdir({ site: {} });
  const { find } = await openNode(`${root}/node`, {
    extraMounts: [
      { hostPath: `${root}/site`, containerPath: '/srv/site', readOnly: true },
      { hostPath: `${root}/uploads`, containerPath: '/srv/site/uploads' },
      { hostPath: `${root}/run`, containerPath: '/run' },
    ],
  });
  for (const [path, realPath, isReadOnly] of [
    ['/srv/site/é.html', `${root}/site/é.html`, true],
    ['/srv/site/uploads/', `${root}/uploads`, false],
    ['/srv/site2', `${root}/node/host-paths/srv/site2`, false],
    ['/var/run/a', `${root}/run/a`, false],
    ['/dev/null', '/dev/null', true],
  ] as const)
    t.strictSame(await find(path), { realPath, isReadOnly }, path);
});

t.test(
  'in a container, the data directory is not a hostPath, but the folders of CSI drivers are',
  async (t) => {
    const data = `${t.testdir()}/data`;
    await openNode(data, { isInContainer: true });
    mkdirSync(`${data}/pods`);
    const { pathOf } = await openNode(data, { isInContainer: true });
    t.equal(await pathOf(data), `${data}/host-paths${data}`);
    t.equal(await pathOf(`${data}/plugins/a`), `${data}/plugins/a`);
  },
);

t.test('an older node in a container keeps the files that pods wrote to its data directory', async (t) => {
  const data = t.testdir({ pods: {}, volumes: { 'pvc-1': {} }, 'namespace.json': '', pg: { table: 'rows' } });
  const { pathOf } = await openNode(data, { isInContainer: true });
  t.equal(await pathOf(`${data}/pg`), `${data}/host-paths${data}/pg`);
  t.equal(readFileSync(await pathOf(`${data}/pg/table`), 'utf8'), 'rows');
  t.strictSame(readdirSync(await pathOf(data)), ['pg'], 'the kubelet’s own files are out of reach');
});

t.test('a subPath follows the node’s mounts, and creates nothing in a read-only one', async (t) => {
  const root = t.testdir({ site: { css: {} } });
  const extraMounts = [{ hostPath: `${root}/site`, containerPath: '/srv/site', readOnly: true as const }];
  const node = await openNode(`${root}/node`, { extraMounts });
  const mountSubPath = async (path: string, subPath: string) => {
    const directory = await node.pathOf(path);
    return prepareMounts([{ containerPath: '/m', hostPath: `${directory}/${subPath}` }], {
      ...node,
      container: { name: 'main', volumeMounts: [{ name: 'v', mountPath: '/m', subPath }] },
      volumes: [{ name: 'v', hostPath: { path } }],
      directories: new Map([['v', directory]]),
      hasRecursiveReadOnly: false,
    });
  };
  t.strictSame(await mountSubPath('/srv', 'site/css'), [
    { containerPath: '/m', hostPath: `${root}/site/css`, readonly: true },
  ]);
  await t.rejects(mountSubPath('/srv/site', 'new'), { name: 'ConfigError', message: /read-only/ });
  t.strictSame(readdirSync(`${root}/site`), ['css']);
  symlinkSync('/etc', `${await node.pathOf('/tmp')}/link`);
  await t.rejects(mountSubPath('/tmp', 'link'), { message: /outside the volume/ });
});
