import { ensurePki } from '@kubelab/pki';
import { loadTls } from '@kubelab/pki/load';
import { connectEtcd } from '@kubelab/store/etcd';
import { startEtcd } from '@kubelab/store/etcd-process';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld, identityOf, type TlsMaterial } from '@kubelab/world';
import { missingPrograms } from '@kubelab/world/needs';
import t from 'tap';
import { startApiserver } from '../../src/start.js';
import { readStoreFlags, type StoreFlags } from '../../src/store-config.js';
import { eventually } from '../harness.js';

const world = createRealWorld({ host: 'apiserver-0' });
const defaultFlags = { store: 'kubelab', servers: ['a:1'], caFile: '', certFile: '', keyFile: '' };

async function createCertificateFiles(directory: string, name: string) {
  const hosts = ['127.0.0.1'];
  await ensurePki(world, directory, [
    { name, commonName: name, organizations: ['kubelab:apiservers'], hosts },
  ]);
  const pathOf = (file: string) => `${directory}/${file}`;
  return { caFile: pathOf('ca.crt'), certFile: pathOf(`${name}.crt`), keyFile: pathOf(`${name}.key`) };
}

t.test('readStoreFlags parses the etcd flags', async (t) => {
  const componentTls = await loadTls(world, await createCertificateFiles(t.testdir(), 'apiserver-0'));
  const readConfig = (flags: Partial<StoreFlags>) =>
    readStoreFlags(world, { ...defaultFlags, ...flags }, componentTls);
  const defaultServer = { host: 'a', port: 1 };

  t.test("the built-in store is used with the apiserver's certificate", async (t) => {
    t.strictSame(await readConfig({}), { type: 'kubelab', servers: [defaultServer], tls: componentTls });
  });

  t.test('an external etcd can be given by URL, with separate client certificates', async (t) => {
    const certificateFiles = await createCertificateFiles(t.testdir(), 'etcd-client');
    const servers = ['https://a:1', '[::1]:2379', 'https://127.0.0.1:2379/'];
    const tls: TlsMaterial = await loadTls(world, certificateFiles);
    t.strictSame(await readConfig({ store: 'etcd', servers, ...certificateFiles }), {
      type: 'etcd',
      servers: [defaultServer, { host: '::1', port: 2379 }, { host: '127.0.0.1', port: 2379 }],
      tls,
    });
    t.equal(tls.identity.commonName, identityOf(tls.certPem).commonName);
    const { caFile } = certificateFiles;
    const caOnlyConfig = await readConfig({ store: 'etcd', caFile });
    t.match(caOnlyConfig, { tls: { caPem: tls.caPem, certPem: componentTls.certPem } });
  });

  t.test('an http:// URL connects to etcd without TLS', async (t) => {
    const config = await readConfig({ store: 'etcd', servers: ['http://a:1'] });
    t.strictSame(config, { type: 'etcd', servers: [defaultServer], plain: true });
  });

  t.test('invalid values are refused', async (t) => {
    const invalidCases: [Partial<StoreFlags>, RegExp][] = [
      [{ store: 'mysql' }, /--store must be kubelab or etcd, not 'mysql'/],
      [{ servers: [] }, /must list at least one server/],
      [{ servers: ['a'] }, /must be HOST:PORT or https:\/\/HOST:PORT, not 'a'/],
      [{ servers: ['ftp://a:1'] }, /not 'ftp:\/\/a:1'/],
      [{ servers: ['a:70000'] }, /not 'a:70000'/],
      [{ servers: ['http://a:1'] }, /require mutual TLS/],
      [{ store: 'etcd', servers: ['http://a:1', 'https://a:1'] }, /all http/],
      [{ certFile: 'x' }, /must be set together/],
    ];
    for (const [flags, message] of invalidCases)
      await t.rejects(readConfig(flags), { name: 'FlagError', message });
    await t.rejects(readConfig({ caFile: '/absent' }), { code: 'notFound' });
  });
});

t.test('an apiserver can use an external etcd that has its own CA', async (t) => {
  const skip = missingPrograms('etcd');
  if (skip !== undefined) return void t.pass(t.name, { skip });
  const directory = t.testdir();
  const clientFiles = await createCertificateFiles(`${directory}/etcd`, 'client');
  const etcd = await startEtcd({ tls: await createCertificateFiles(`${directory}/etcd`, 'server') });
  t.teardown(() => etcd.stop());
  const tls = await loadTls(world, await createCertificateFiles(`${directory}/kubelab`, 'apiserver-0'));
  const servers = etcd.endpoints.map(({ host, port }) => `https://${host}:${port}`);
  const store = await readStoreFlags(world, { store: 'etcd', servers, ...clientFiles }, tls);
  const anyPort = { host: '127.0.0.1', port: 0 };
  const apiserver = await startApiserver(world, {
    name: 'apiserver-0',
    listen: anyPort,
    secureListen: anyPort,
    advertise: { host: '127.0.0.1', port: 6443 },
    tls,
    telemetry: silentTelemetry(world, 'apiserver', 'apiserver-0'),
    links: createLinks(),
    debug: {},
    serviceCidr: '127.96.0.0/16',
    defaultTolerationSeconds: 5,
    store,
  });
  await eventually('ready', () => apiserver.ready());
  const etcdClient = connectEtcd(
    { world },
    { endpoints: etcd.endpoints, tls: await loadTls(world, clientFiles) },
  );
  const { kvs } = await etcdClient.range({ key: Buffer.from('/registry/core/namespaces/kube-system') });
  t.match(Buffer.from(kvs[0]?.value ?? []).toString(), /"kind":"Namespace"/);
  await etcdClient.close();
  await apiserver.stop();
});
