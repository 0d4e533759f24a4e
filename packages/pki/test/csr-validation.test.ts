import { X509Certificate } from 'node:crypto';
import t from 'tap';
import { createAuthority } from '../src/authority.js';
import { csrProblem, parseCsr, signCsr } from '../src/sign-request.js';

// Made by `openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:CURVE -subj /CN=a`.
const p224Csr = `-----BEGIN CERTIFICATE REQUEST-----
MIGzMGMCAQAwDDEKMAgGA1UEAwwBYTBOMBAGByqGSM49AgEGBSuBBAAhAzoABL3g
fQOd6tUuSCXdsgpDkEXwZMLO4lykqEPuW9iMz/Zr03/n6XtmwV4hinmPMsBa6Q0/
XXYMFZSCoAAwCgYIKoZIzj0EAwIDQAAwPQIcBozcFTq5Cy2O1QKEzifwBYUuJd4E
4HyTyQXsnQIdAIKp0FOhEIY0hg6n7kj9GJQDW8vd7l7NWdLY9jI=
-----END CERTIFICATE REQUEST-----`;
const p256Csr = `-----BEGIN CERTIFICATE REQUEST-----
MIHGMG4CAQAwDDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
BL4n0xele0XzLy4/v7ojAanYwZfMgJlDkAUzHBvOXWN7WuSoNimb5amg3xqM4XiN
iNS+j5OXhfCbPRMcmaJ0/fmgADAKBggqhkjOPQQDAgNIADBFAiBTiWD79ulx+Md5
g8VYJptXAZg5lb0ToZ0dnD93lUSPlgIhAJ0sazemoH+lvu+/Us6gNtNjw5udEPCl
s6AnwakkOCpy
-----END CERTIFICATE REQUEST-----`;

t.test('a CSR with a P-224 key is verified and signed', async (t) => {
  t.equal(await csrProblem(p224Csr), undefined);
  t.match(await parseCsr(p224Csr), { commonName: 'a' });
  const options = { nowMs: Date.now(), days: 1, serialNumber: Uint8Array.of(1) };
  const authority = await createAuthority('ca', options);
  const pem = await signCsr(authority, p224Csr, { ...options, usages: ['client auth'], durationMs: 600_000 });
  t.equal(new X509Certificate(pem).publicKey.asymmetricKeyDetails?.namedCurve, 'secp224r1');

  // Changes the common name from `a` to `b`.
  const alteredCsr = p224Csr.replace('AwwBYTBO', 'AwwBYjBO');
  t.equal(await csrProblem(alteredCsr), 'x509: ECDSA verification failure');
  t.equal(await parseCsr(alteredCsr), undefined);
});

t.test('a CSR whose signature is not DER is invalid', async (t) => {
  t.equal(await csrProblem(p256Csr), undefined);
  const der = Buffer.from(p256Csr.replace(/-----[^-]+-----/g, ''), 'base64');
  // The signature follows the identifier of ecdsa-with-SHA256 and the three header bytes of a bit string.
  const algorithm = Buffer.from('2a8648ce3d040302', 'hex');
  der.fill(0xff, der.lastIndexOf(algorithm) + algorithm.length + 3);
  const pem = `-----BEGIN CERTIFICATE REQUEST-----\n${der.toString('base64')}\n-----END CERTIFICATE REQUEST-----`;
  t.type(await csrProblem(pem), 'string');
});
