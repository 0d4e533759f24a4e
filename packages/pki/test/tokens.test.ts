import { createSimulation, type World } from '@kubelab/world';
import t from 'tap';
import { ensurePki } from '../src/index.js';
import {
  generateSigningKeyPem,
  parseServiceAccountKeys,
  readLegacyClaims,
  readSigningKey,
  readTokenClaims,
  signLegacyToken,
  signToken,
  type TokenClaims,
  verifyJwt,
} from '../src/tokens.js';

const claims: TokenClaims = {
  namespace: 'team',
  serviceAccount: { name: 'runner', uid: 'u' },
  pod: { name: 'p', uid: 'pu' },
  secret: undefined,
  node: { name: 'n', uid: 'nu' },
  audiences: ['api'],
  issuedAt: 1_000,
  expires: 4_600,
  warnAfter: 2_000,
  id: 'j',
};

/** Runs a test with a simulated disk and clock. The loop also yields to the real event loop. */
async function withSimulatedWorld(body: (world: World) => Promise<void>): Promise<void> {
  const simulation = createSimulation({ seed: 1 });
  let isDone = false;
  const result = body(simulation.world('host')).finally(() => {
    isDone = true;
  });
  result.catch(() => undefined);
  while (!isDone) {
    await simulation.run({ untilMs: simulation.nowMs + 1_000, until: () => isDone });
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  await result;
}

t.test('service account token claims survive signing and parsing, and invalid claims are rejected', (t) => {
  const key = readSigningKey(generateSigningKeyPem());
  const verifiedClaims = verifyJwt([key], signToken(key, 'https://issuer.example.com', claims));
  t.equal(verifiedClaims?.iss, 'https://issuer.example.com');
  t.strictSame(readTokenClaims(verifiedClaims ?? {}), claims);
  t.equal(readTokenClaims({ ...verifiedClaims, sub: 'system:serviceaccount:team:other' }), undefined);
  t.equal(readTokenClaims({ ...verifiedClaims, exp: 'never' }), undefined);
  t.equal(readTokenClaims({ ...verifiedClaims, 'kubernetes.io': {} }), undefined);
  const legacyClaims = { namespace: 'team', secretName: 's', serviceAccount: claims.serviceAccount };
  const verifiedLegacyClaims = verifyJwt([key], signLegacyToken(key, legacyClaims));
  t.strictSame(readLegacyClaims(verifiedLegacyClaims ?? {}), legacyClaims);
  t.equal(readLegacyClaims(verifiedClaims ?? {}), undefined);
  t.equal(
    verifyJwt([readSigningKey(generateSigningKeyPem())], signLegacyToken(key, legacyClaims)),
    undefined,
  );
  t.end();
});

t.test('after a key rotation, tokens of the previous key are still accepted', async (t) => {
  await withSimulatedWorld(async (world) => {
    const readPkiFile = async (name: string) =>
      Buffer.from(await world.disk.readFile(`/pki/${name}`)).toString();
    const loadKeys = async () =>
      parseServiceAccountKeys(await readPkiFile('sa.key'), await readPkiFile('sa.pub'));
    await ensurePki(world, '/pki', []);
    const originalKeys = await loadKeys();
    const token = signToken(originalKeys.signingKey, 'i', claims);
    await ensurePki(world, '/pki', []);
    t.strictSame(
      (await loadKeys()).publicKeys.map(({ kid }) => kid),
      [originalKeys.signingKey.kid],
      'a restart keeps the keys',
    );
    await world.disk.remove('/pki/sa.key');
    await ensurePki(world, '/pki', []);
    const rotatedKeys = await loadKeys();
    t.not(rotatedKeys.signingKey.kid, originalKeys.signingKey.kid);
    t.strictSame(
      rotatedKeys.publicKeys.map(({ kid }) => kid),
      [rotatedKeys.signingKey.kid, originalKeys.signingKey.kid],
    );
    t.ok(verifyJwt(rotatedKeys.publicKeys, token), 'a token of the previous key still verifies');
    t.match(await readPkiFile('sa.pub'), /^-----BEGIN PUBLIC KEY-----/);
  });
});

t.test('text that is not a private key is rejected as a signing key', (t) => {
  t.throws(() => readSigningKey('no key'));
  t.end();
});
