import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { createSimulation, type World } from '@kubelab/world';
import t from 'tap';
import { createAuthority, isCertificateUsable, issueCertificate } from '../src/authority.js';
import { authorityExtensions, signCertificate, subjectOf } from '../src/certificate.js';
import {
  type CertificateSpec,
  componentCertificates,
  ensurePki,
  kubeconfig,
  loadTls,
  reissueCertificate,
} from '../src/index.js';
import { findDamagedFile, needsRenewal, validityOf } from '../src/load.js';

const dayMs = 86_400_000;
const directory = '/pki';
const request: CertificateSpec = {
  name: 'node-1',
  commonName: 'system:node:node-1',
  organizations: ['system:nodes'],
  hosts: ['node-1', '127.32.0.1'],
};

/**
 * Runs a test with a simulated disk and clock. The loop also yields to the real event loop, because
 * certificates are issued in real time.
 */
async function withSimulatedWorld(
  body: (world: World, skewClock: (ms: number) => void) => Promise<void>,
): Promise<void> {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('host');
  let isDone = false;
  const result = body(world, (ms) => simulation.skewClock('host', ms)).finally(() => {
    isDone = true;
  });
  result.catch(() => undefined);
  while (!isDone) {
    await simulation.run({ untilMs: simulation.nowMs + 1_000, until: () => isDone });
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  await result;
}

async function readPkiFile(world: World, name: string): Promise<string> {
  return Buffer.from(await world.disk.readFile(`${directory}/${name}`)).toString();
}

t.test('a certificate contains its owner, groups and hosts, and works for servers and clients', async (t) => {
  await withSimulatedWorld(async (world) => {
    await ensurePki(world, directory, [request]);
    const certificate = new X509Certificate(await readPkiFile(world, 'node-1.crt'));
    const authority = new X509Certificate(await readPkiFile(world, 'ca.crt'));
    t.ok(certificate.verify(authority.publicKey));
    t.match(certificate.subject, /CN=system:node:node-1/);
    t.match(certificate.subject, /O=system:nodes/);
    t.equal(certificate.subjectAltName, 'DNS:node-1, IP Address:127.32.0.1');
    // These are the object identifiers of serverAuth and clientAuth.
    t.strictSame(certificate.keyUsage, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
    t.equal(certificate.ca, false);
    const tls = await loadTls(world, {
      caFile: `${directory}/ca.crt`,
      certFile: `${directory}/node-1.crt`,
      keyFile: `${directory}/node-1.key`,
    });
    t.strictSame(tls.identity, { commonName: 'system:node:node-1', organizations: ['system:nodes'] });
  });
});

t.test('a certificate is reissued only if its subject or hosts change, or it expires soon', async (t) => {
  await withSimulatedWorld(async (world, skewClock) => {
    const ensureCertificate = async (overrides: Partial<CertificateSpec> = {}) => {
      await ensurePki(world, directory, [{ ...request, ...overrides }]);
      return readPkiFile(world, 'node-1.crt');
    };
    const originalPem = await ensureCertificate();
    t.equal(await ensureCertificate(), originalPem, 'an unchanged request keeps the certificate');
    const withOtherName = await ensureCertificate({ commonName: 'system:node:node-2' });
    t.not(withOtherName, originalPem, 'another name');
    const withExtraGroup = await ensureCertificate({ organizations: ['system:nodes', 'more'] });
    t.not(withExtraGroup, withOtherName, 'another group');
    const withFewerHosts = await ensureCertificate({ hosts: ['node-1'] });
    t.not(withFewerHosts, await ensureCertificate({ hosts: ['node-1', 'node-9'] }), 'other hosts');
    const latestPem = await ensureCertificate();
    // A certificate is valid for 365 days, and is renewed in the last 30.
    skewClock(330 * dayMs);
    t.equal(await ensureCertificate(), latestPem, 'old, but not about to expire');
    skewClock(340 * dayMs);
    t.not(await ensureCertificate(), latestPem, 'about to expire');
  });
});

t.test('certificates and keys that do not match, or are not PEM, are replaced', async (t) => {
  await withSimulatedWorld(async (world) => {
    await ensurePki(world, directory, [request, { ...request, name: 'node-2' }]);
    const originalPem = await readPkiFile(world, 'node-1.crt');
    await world.disk.writeFileAtomic(`${directory}/node-1.key`, await readPkiFile(world, 'node-2.key'));
    await ensurePki(world, directory, [request]);
    t.not(await readPkiFile(world, 'node-1.crt'), originalPem);
    await world.disk.writeFileAtomic(`${directory}/node-1.crt`, 'garbage');
    await ensurePki(world, directory, [request]);
    t.match(await readPkiFile(world, 'node-1.crt'), /BEGIN CERTIFICATE/);
  });
});

/** Whether the stored certificate of node-1 is valid now, for a client that trusts `caPem`. */
async function isTrusted(world: World, caPem: string): Promise<boolean> {
  const [certPem, keyPem] = [await readPkiFile(world, 'node-1.crt'), await readPkiFile(world, 'node-1.key')];
  const validity = validityOf(await readPkiFile(world, 'ca.crt'), certPem);
  return (
    new X509Certificate(certPem).checkIssued(new X509Certificate(caPem)) &&
    findDamagedFile({ caPem, certPem, keyPem }) === undefined &&
    !needsRenewal(validity, world.clock.nowMs())
  );
}

t.test('a CA that expires or is not valid yet is renewed with its key', async (t) => {
  // The CA is valid for 3,650 days.
  for (const skewMs of [3_640 * dayMs, 4_000 * dayMs, -dayMs / 12])
    await withSimulatedWorld(async (world, skewClock) => {
      await ensurePki(world, directory, [request]);
      const originalCa = await readPkiFile(world, 'ca.crt');
      skewClock(skewMs);
      await ensurePki(world, directory, [request], (note) => t.fail(note));
      t.ok(await isTrusted(world, originalCa), `after ${skewMs / dayMs} days`);
    });
});

t.test(
  'each damaged, empty or missing file is repaired, and only a lost CA key changes the trust',
  async (t) => {
    // Changes one digit of the key, or of the certificate's signature.
    const flip = (text: string) => {
      const index = text.includes('PRIVATE') ? 95 : text.lastIndexOf('\n-----END') - 12;
      const position = text[index] === '\n' ? index - 1 : index;
      return `${text.slice(0, position)}${text[position] === 'A' ? 'B' : 'A'}${text.slice(position + 1)}`;
    };
    const damages = [() => '', (text: string) => text.slice(0, 90), flip, () => undefined];
    await withSimulatedWorld(async (world) => {
      await ensurePki(world, directory, [request]);
      for (const name of await world.disk.list(directory))
        for (const damage of damages) {
          const [caPem, text] = [await readPkiFile(world, 'ca.crt'), damage(await readPkiFile(world, name))];
          const path = `${directory}/${name}`;
          await (text === undefined ? world.disk.remove(path) : world.disk.writeFileAtomic(path, text));
          const notes: string[] = [];
          await ensurePki(world, directory, [request], (note) => notes.push(note));
          t.not(await readPkiFile(world, name), text, `${name} is rewritten`);
          t.ok(await isTrusted(world, await readPkiFile(world, 'ca.crt')));
          t.equal(await isTrusted(world, caPem), name !== 'ca.key');
          if (name.includes('ca.')) t.match(notes, { length: 1, 0: path });
          if (name === 'ca.key' && text) t.equal(await readPkiFile(world, 'ca.key.replaced'), text);
        }
    });
  },
);

t.test('a CA that another CA has issued is never replaced, and its expiry is announced', async (t) => {
  for (const isChain of [false, true])
    await withSimulatedWorld(async (world, skewClock) => {
      const options = { nowMs: world.clock.nowMs(), days: 100, serialNumber: Uint8Array.of(1) };
      const [root, own] = [await createAuthority('root', options), await createAuthority('team', options)];
      const subject = subjectOf(new X509Certificate(own.certPem));
      const fields = {
        subject,
        issuer: subjectOf(new X509Certificate(root.certPem)),
        extensions: authorityExtensions(subject),
        serialNumber: '41',
        notBefore: new Date(options.nowMs - dayMs),
        notAfter: new Date(options.nowMs + 100 * dayMs),
      };
      const caPem = signCertificate(fields, createPrivateKey(root.keyPem)) + (isChain ? root.certPem : '');
      await world.disk.writeFileAtomic(`${directory}/ca.crt`, caPem);
      await world.disk.writeFileAtomic(`${directory}/ca.key`, own.keyPem);
      const notes: string[] = [];
      await ensurePki(world, directory, [request], (note) => notes.push(note));
      t.match(notes.splice(0).join(), isChain ? /^$/ : /Append the chain up to the root/);
      t.ok(await isTrusted(world, caPem));
      skewClock(80 * dayMs);
      await ensurePki(world, directory, [request], (note) => notes.push(note));
      t.match(notes.at(-1), /ca\.crt is valid only from .* issued by another CA/);
      t.equal(await readPkiFile(world, 'ca.crt'), caPem);
    });
});

t.test('a CA with a damaged name is not mistaken for an intermediate CA', async (t) => {
  for (const search of ['indexOf', 'lastIndexOf'] as const)
    await withSimulatedWorld(async (world) => {
      await ensurePki(world, directory, [request]);
      const caPem = await readPkiFile(world, 'ca.crt');
      const raw = Buffer.from(new X509Certificate(caPem).raw);
      raw.write('j', raw[search]('kubelab-ca'));
      await world.disk.writeFileAtomic(`${directory}/ca.crt`, new X509Certificate(raw).toString());
      const notes: string[] = [];
      await ensurePki(world, directory, [request], (note) => notes.push(note));
      t.match(notes, { length: 1, 0: 'has been issued again' });
      t.ok(await isTrusted(world, caPem));
    });
});

t.test('the renewal of a CA keeps the other certificates in its file', async (t) => {
  await withSimulatedWorld(async (world, skewClock) => {
    await ensurePki(world, directory, [request]);
    const [caPem, otherPem] = [
      await readPkiFile(world, 'ca.crt'),
      await readPkiFile(world, 'front-proxy-ca.crt'),
    ];
    await world.disk.writeFileAtomic(`${directory}/ca.crt`, caPem + otherPem);
    skewClock(3_640 * dayMs);
    await ensurePki(world, directory, [request]);
    t.ok(await isTrusted(world, caPem));
    t.ok((await readPkiFile(world, 'ca.crt')).endsWith(otherPem));
  });
});

t.test('every component has its Kubernetes identity', async (t) => {
  // `electedInstances` is the number of replicas of each component that uses leader election.
  const requests = componentCertificates({
    etcdMembers: 1,
    apiservers: 1,
    electedInstances: 1,
    nodes: 1,
    addressesOf: () => [],
    kubernetesServiceAddress: '127.96.0.1',
  });
  const identities = Object.fromEntries(
    requests.map(({ name, commonName, organizations }) => [name, [commonName, ...organizations].join(' ')]),
  );
  t.strictSame(identities, {
    'etcd-raft-0': 'etcd-raft-0 kubelab:etcd-members',
    'apiserver-0': 'apiserver-0 kubelab:apiservers',
    'controller-manager-0': 'system:kube-controller-manager',
    'cloud-controller-manager-0': 'system:cloud-controller-manager',
    'scheduler-0': 'system:kube-scheduler',
    'endpoint-0': 'endpoint-0',
    'node-1': 'system:node:node-1 system:nodes',
    'kube-proxy-1': 'system:kube-proxy',
    'dashboard-0': 'dashboard-0 kubelab:operators',
    'chaos-0': 'kubelab:chaos-0 kubelab:operators',
    'history-0': 'kubelab:history kubelab:operators',
    prometheus: 'prometheus kubelab:monitoring',
    admin: 'kubernetes-admin system:masters kubelab:operators',
  });
});

t.test('a kubeconfig contains its certificates', async (t) => {
  const text = kubeconfig({
    server: 'https://127.0.0.1:6443',
    caPem: 'CA',
    certPem: 'CERT',
    keyPem: 'KEY',
    clusterName: 'kubelab',
    userName: 'admin',
  });
  t.match(text, /certificate-authority-data: Q0E=/);
  t.match(text, /client-certificate-data: Q0VSVA==/);
  t.match(text, /client-key-data: S0VZ/);
  t.match(text, /current-context: admin@kubelab/);
});

t.test('a certificate can be replaced by an expired one, and the next start renews it', async (t) => {
  await withSimulatedWorld(async (world) => {
    await ensurePki(world, directory, [request]);
    await reissueCertificate(world, directory, request, { expired: true });
    const nowMs = world.clock.nowMs();
    const expiredCertificate = new X509Certificate(await readPkiFile(world, 'node-1.crt'));
    t.ok(
      Date.parse(expiredCertificate.validTo) < nowMs &&
        Date.parse(expiredCertificate.validTo) > nowMs - 120_000,
    );
    t.ok(
      expiredCertificate.verify(new X509Certificate(await readPkiFile(world, 'ca.crt')).publicKey),
      'signed by the same CA',
    );
    await ensurePki(world, directory, [request]);
    t.ok(
      Date.parse(new X509Certificate(await readPkiFile(world, 'node-1.crt')).validTo) > nowMs + 300 * dayMs,
    );
    const previousPem = await readPkiFile(world, 'node-1.crt');
    await reissueCertificate(world, directory, request);
    t.not(await readPkiFile(world, 'node-1.crt'), previousPem, 'a valid certificate is replaced too');
  });
});

t.test('OpenSSL reads unusual names, addresses and dates as they were given', async (t) => {
  // X.509 encodes dates from 2050 on in a different format.
  const options = { nowMs: Date.UTC(2049, 11, 31), days: 40, serialNumber: new Uint8Array(16).fill(0xff) };
  const authority = await createAuthority('ça', options);
  const addresses = ['::', '::1', 'fd00::', 'FD00:0:a::1:20', '1:2:3:4:5:6:7:8', '::ffff:1.2.3.4'];
  const dnsNames = Array.from({ length: 40 }, (_, index) => `*.name-${index}.example`);
  const subject = {
    commonName: 'zoë, O=a',
    organizations: ['b+c', '#d'],
    hosts: [...addresses, ...dnsNames],
  };
  const pair = await issueCertificate(authority, subject, options);
  const certificate = new X509Certificate(pair.certPem);
  t.strictSame(
    addresses.map((address) => certificate.checkIP(address)),
    addresses,
  );
  t.equal(certificate.checkHost('a.name-39.example'), dnsNames[39]);
  t.equal(certificate.validFrom, 'Dec 30 23:00:00 2049 GMT');
  t.equal(certificate.validTo, 'Feb  9 00:00:00 2050 GMT');
  t.ok(
    isCertificateUsable(authority, pair, { ...subject, nowMs: options.nowMs }),
    'subject and signature are right',
  );
  const { privateKey } = generateKeyPairSync('ed25519');
  const keyPem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
  await t.rejects(issueCertificate({ ...authority, keyPem }, subject, options), /must be ECDSA/);
});
