import { DiskError, type World } from '@kubelab/world';
import {
  authorityProblem,
  type CertificateKeyPair,
  type CertificateSubject,
  createAuthority,
  isCertificateUsable,
  issueCertificate,
} from './authority.js';
import { acceptedKeysPem, generateSigningKeyPem, parseServiceAccountKeys } from './service-account-keys.js';

const minuteMs = 60_000;
const dayMs = 86_400_000;
const authorityDays = 3_650;
const certificateDays = 365;
/** A certificate that expires sooner than this is replaced. */
const renewBeforeMs = 30 * dayMs;

/** A certificate that a component needs. It is stored in `NAME.crt` and `NAME.key`. */
export interface CertificateSpec extends CertificateSubject {
  readonly name: string;
}

interface AuthorityFile {
  readonly baseName: string;
  readonly commonName: string;
}

const clusterAuthority: AuthorityFile = { baseName: 'ca', commonName: 'kubelab-ca' };
/**
 * Extension servers trust the X-Remote-User header of any client with a certificate of this authority. It
 * must therefore be separate from the CA that signs user certificates.
 */
const frontProxyAuthority: AuthorityFile = { baseName: 'front-proxy-ca', commonName: 'front-proxy-ca' };
const frontProxyClient: CertificateSpec = {
  name: 'front-proxy-client',
  commonName: 'front-proxy-client',
  organizations: [],
  hosts: [],
};

/**
 * Ensures that the directory has all of a cluster's certificates and keys, and leaves valid files unchanged.
 * The files are `ca.crt` and `ca.key`, `NAME.crt` and `NAME.key` for each request, `sa.key` and `sa.pub` for
 * service-account tokens, and `front-proxy-ca` and `front-proxy-client` (both `.crt` and `.key`) for requests
 * to aggregated APIs. Only the owner can read the private keys.
 */
export async function ensurePki(
  world: Pick<World, 'disk' | 'clock' | 'random'>,
  directory: string,
  requests: readonly CertificateSpec[],
): Promise<void> {
  await world.disk.makeDirectory(directory);
  await ensureServiceAccountKeys(world, directory);
  const authority = await ensureAuthority(world, directory, clusterAuthority);
  const frontProxyCa = await ensureAuthority(world, directory, frontProxyAuthority);
  await Promise.all([
    ...requests.map((request) => ensureCertificate(world, directory, authority, request)),
    ensureCertificate(world, directory, frontProxyCa, frontProxyClient),
  ]);
}

/**
 * Issues a new certificate and key for a component, even if the present ones are valid. With `expired`, the
 * certificate was valid for a year, until a minute ago.
 */
export async function reissueCertificate(
  world: PkiWorld,
  directory: string,
  request: CertificateSpec,
  { expired = false }: { readonly expired?: boolean } = {},
): Promise<void> {
  const authority = await ensureAuthority(world, directory, clusterAuthority);
  const validity = issueOptions(world, certificateDays);
  const nowMs = expired ? validity.nowMs - certificateDays * dayMs - minuteMs : validity.nowMs;
  await writePair(
    world,
    directory,
    request.name,
    await issueCertificate(authority, request, { ...validity, nowMs }),
  );
}

type PkiWorld = Parameters<typeof ensurePki>[0];

async function ensureAuthority(
  world: PkiWorld,
  directory: string,
  { baseName, commonName }: AuthorityFile,
): Promise<CertificateKeyPair> {
  const [certPem, keyPem] = await readPair(world, directory, baseName);
  if (certPem !== undefined && keyPem !== undefined) {
    const problem = authorityProblem({ certPem, keyPem }, world.clock.nowMs() + renewBeforeMs);
    if (problem === undefined) return { certPem, keyPem };
    throw new Error(
      `the certificate authority in ${directory} cannot be used: ${problem}. Stop the cluster and remove ${directory}: ` +
        'the next start creates a new CA, and no data is lost',
    );
  }
  if (certPem !== undefined)
    throw new Error(
      `${directory} has the CA certificate, but not its key: restore ${baseName}.key, or remove the folder`,
    );
  const authority = await createAuthority(commonName, issueOptions(world, authorityDays));
  await writePair(world, directory, baseName, authority);
  return authority;
}

async function ensureCertificate(
  world: PkiWorld,
  directory: string,
  authority: CertificateKeyPair,
  request: CertificateSpec,
): Promise<void> {
  const [certPem, keyPem] = await readPair(world, directory, request.name);
  const validUntilMs = world.clock.nowMs() + renewBeforeMs;
  if (certPem !== undefined && keyPem !== undefined) {
    if (isCertificateUsable(authority, { certPem, keyPem }, { ...request, untilMs: validUntilMs })) return;
  }
  await writePair(
    world,
    directory,
    request.name,
    await issueCertificate(authority, request, issueOptions(world, certificateDays)),
  );
}

/**
 * To rotate the signing key, replace or remove `sa.key`. The next start puts its public half first in
 * `sa.pub`. Former keys stay accepted until somebody removes them from that file.
 */
async function ensureServiceAccountKeys(world: PkiWorld, directory: string): Promise<void> {
  const existingKeyPem = await readText(world, `${directory}/sa.key`);
  const keyPem = existingKeyPem ?? generateSigningKeyPem();
  if (existingKeyPem === undefined)
    await world.disk.writeFileAtomic(`${directory}/sa.key`, keyPem, { mode: 0o600 });
  const existingPublicKeys = (await readText(world, `${directory}/sa.pub`)) ?? '';
  const updatedPublicKeys = acceptedKeysPem(parseServiceAccountKeys(keyPem, existingPublicKeys));
  if (updatedPublicKeys !== existingPublicKeys)
    await world.disk.writeFileAtomic(`${directory}/sa.pub`, updatedPublicKeys, { mode: 0o644 });
}

function issueOptions(world: PkiWorld, days: number) {
  return { nowMs: world.clock.nowMs(), days, serialNumber: world.random.bytes(16) };
}

async function readPair(world: PkiWorld, directory: string, name: string): Promise<(string | undefined)[]> {
  return Promise.all([
    readText(world, `${directory}/${name}.crt`),
    readText(world, `${directory}/${name}.key`),
  ]);
}

async function readText(world: PkiWorld, path: string): Promise<string | undefined> {
  try {
    return new TextDecoder().decode(await world.disk.readFile(path));
  } catch (error) {
    if (error instanceof DiskError && error.code === 'notFound') return undefined;
    throw error;
  }
}

/**
 * Writes the key first. If a crash leaves a new key without its certificate, the next start creates a new
 * pair. This also holds for the authority.
 */
async function writePair(
  world: PkiWorld,
  directory: string,
  name: string,
  pair: CertificateKeyPair,
): Promise<void> {
  await world.disk.writeFileAtomic(`${directory}/${name}.key`, pair.keyPem, { mode: 0o600 });
  await world.disk.writeFileAtomic(`${directory}/${name}.crt`, pair.certPem, { mode: 0o644 });
}
