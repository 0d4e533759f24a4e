import 'reflect-metadata';
import { KeyObject, webcrypto } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createRealWorld } from '@kubelab/world';
import * as x509 from '@peculiar/x509';
import t from 'tap';
import { WebhookConnections } from '../../src/webhook/webhook-caller.adapter.js';

const host = 'hook.default.svc';
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const dayMs = 86_400_000;
const isCa = new x509.BasicConstraintsExtension(true, undefined, true);
const altName = (value: string) => new x509.SubjectAlternativeNameExtension([{ type: 'dns', value }]);
const clientsOnly = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]);

interface Certificate {
  readonly pem: string;
  readonly key: webcrypto.CryptoKey;
}

interface Fields {
  readonly extensions?: x509.Extension[];
  readonly daysLeft?: number;
}

/** As with Knative's webhooks, all certificates have the same subject, and no authority key identifier. */
async function issue({ extensions, daysLeft = 1 }: Fields, ca?: Certificate): Promise<Certificate> {
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${host}`,
    issuer: `CN=${host}`,
    notBefore: new Date(Date.now() - 2 * dayMs),
    notAfter: new Date(Date.now() + daysLeft * dayMs),
    publicKey,
    signingKey: ca?.key ?? privateKey,
    signingAlgorithm: algorithm,
    extensions: extensions ?? [ca === undefined ? isCa : altName(host)],
  });
  return { pem: certificate.toString(), key: privateKey };
}

async function callWebhook(leaf: Certificate, bundle: readonly Certificate[]): Promise<number> {
  const key = KeyObject.from(leaf.key).export({ type: 'pkcs8', format: 'pem' });
  const server = createServer({ key, cert: leaf.pem }, (_request, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const connections = new WebhookConnections(createRealWorld({ host: 'apiserver' }).timers);
  const target = {
    url: `https://${host}/`,
    connectTo: { host: '127.0.0.1', port: (server.address() as AddressInfo).port },
    caPem: bundle.map(({ pem }) => pem).join('\n'),
    timeoutMs: 10_000,
  };
  try {
    return (await connections.call(target, '{}')).code;
  } finally {
    connections.close();
    server.close().closeAllConnections();
  }
}

t.test("a certificate with its CA's subject is trusted if a CA of the bundle signed it", async (t) => {
  const [ca, otherCa] = [await issue({}), await issue({})];
  const leaf = await issue({}, ca);
  t.equal(await callWebhook(leaf, [ca]), 200);
  t.equal(await callWebhook(leaf, [otherCa, ca]), 200, 'during a rotation');
  await t.rejects(callWebhook(leaf, [otherCa]), /unknown authority/);
  const selfSigned = await issue({ extensions: [altName(host)] });
  await t.rejects(callWebhook(selfSigned, [ca]), /unknown authority/);
});

t.test("a certificate with its CA's subject must pass the other checks", async (t) => {
  const cannotSign = new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature);
  const onlyDotOrg = new x509.Extension('2.5.29.30', true, Buffer.from('3009a007300582036f7267', 'hex'));
  const unknownCritical = new x509.Extension('1.2.3.4', true, Buffer.from('0500', 'hex'));
  const cases: { ca?: Fields; leaf?: Fields; error: RegExp }[] = [
    { ca: { daysLeft: -1 }, error: /has expired/ },
    { ca: { extensions: [altName(host)] }, error: /parent certificate cannot sign/ },
    { ca: { extensions: [isCa, cannotSign] }, error: /parent certificate cannot sign/ },
    { ca: { extensions: [isCa, clientsOnly] }, error: /incompatible key usage/ },
    { ca: { extensions: [isCa, onlyDotOrg] }, error: /not authorized to sign for this name/ },
    { leaf: { daysLeft: -1 }, error: /has expired/ },
    { leaf: { extensions: [altName('other')] }, error: /is valid for other, not/ },
    { leaf: { extensions: [altName(host), clientsOnly] }, error: /incompatible key usage/ },
    { leaf: { extensions: [altName(host), unknownCritical] }, error: /failed to verify certificate/ },
  ];
  for (const { ca = {}, leaf = {}, error } of cases) {
    const issuer = await issue(ca);
    await t.rejects(callWebhook(await issue(leaf, issuer), [issuer]), error, error.source);
  }
});
