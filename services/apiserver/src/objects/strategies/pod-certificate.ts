import { createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import { type FieldError, fieldErrors, type PodCertificateRequest, parsePemBlocks } from '@kubelab/api';
import { csrProblem, csrPublicKey } from '@kubelab/pki';
import { keyPairError } from './key-pair.js';

const minuteMs = 60_000;
const omittedValue = '<value omitted>';
/** The allowed key types: Ed25519, named curves, and RSA key sizes in bits. */
const allowedKeyTypes = ['ed25519', 'prime256v1', 'secp384r1', 'secp521r1', 3072, 4096];

/**
 * Validates the public key of a new PodCertificateRequest, and the certificate that a signer issues for it.
 */
export async function requestErrors(
  request: PodCertificateRequest,
  old: PodCertificateRequest | undefined,
  nowMs: number,
): Promise<FieldError[]> {
  const { stubPKCS10Request: stubCsr } = request.spec;
  const readPublicKey = async () => createPublicKey(await csrPublicKey(stubCsr));
  if (old === undefined) {
    const problem = (await csrProblem(stubCsr)) ?? keyTypeError(await readPublicKey());
    return problem === undefined
      ? []
      : [fieldErrors.invalid('spec.stubPKCS10Request', omittedValue, problem)];
  }
  if (old.status?.conditions !== undefined || request.status?.conditions?.[0]?.type !== 'Issued') return [];
  const blocks = parsePemBlocks(Buffer.from(request.status.certificateChain ?? '').toString('base64'));
  const chainErrors = (problem: string) => [
    fieldErrors.invalid('status.certificateChain', omittedValue, problem),
  ];
  if (blocks[0] === undefined)
    return chainErrors('issued certificate chain must contain at least one certificate');
  if (blocks.some((block) => keyPairError(block)))
    return chainErrors('issued certificate chain must consist entirely of CERTIFICATE PEM blocks');
  const leaf = new X509Certificate(blocks[0].text);
  if (!leaf.publicKey.equals(await readPublicKey()))
    return chainErrors('leaf certificate was not issued to the requested public key');
  return timeErrors(request, leaf, nowMs);
}

function keyTypeError({ asymmetricKeyType, asymmetricKeyDetails: details }: KeyObject): string | undefined {
  const type = details?.namedCurve ?? details?.modulusLength ?? asymmetricKeyType ?? '';
  return allowedKeyTypes.includes(type)
    ? undefined
    : 'the key must be Ed25519, P256, P384, P521, RSA3072 or RSA4096';
}

function timeErrors(
  { spec, status = {} }: PodCertificateRequest,
  leaf: X509Certificate,
  nowMs: number,
): FieldError[] {
  const [validFromMs, validUntilMs] = [Date.parse(leaf.validFrom), Date.parse(leaf.validTo)];
  const { notBefore = '', notAfter = '', beginRefreshAt = '' } = status;
  const { maxExpirationSeconds: lifetimeSecondsMax = 0 } = spec;
  // Each rule has a status field, the condition that must hold, and the error message.
  const rules = [
    [
      'notBefore',
      Date.parse(notBefore) === validFromMs,
      'must be set to the NotBefore time encoded in the leaf certificate',
    ],
    [
      'notBefore',
      Math.abs(validFromMs - nowMs) < 5 * minuteMs,
      "must be set to within 5 minutes of kube-apiserver's current time",
    ],
    [
      'notAfter',
      Date.parse(notAfter) === validUntilMs,
      'must be set to the NotAfter time encoded in the leaf certificate',
    ],
    ['notAfter', validUntilMs - validFromMs >= 60 * minuteMs, 'leaf certificate lifetime must be >= 1 hour'],
    [
      'notAfter',
      validUntilMs - validFromMs <= lifetimeSecondsMax * 1000,
      `leaf certificate lifetime must be <= spec.maxExpirationSeconds (${lifetimeSecondsMax})`,
    ],
    [
      'beginRefreshAt',
      Date.parse(beginRefreshAt) >= validFromMs + 10 * minuteMs,
      'must be at least 10 minutes after status.notBefore',
    ],
    [
      'beginRefreshAt',
      Date.parse(beginRefreshAt) <= validUntilMs - 10 * minuteMs,
      'must be at least 10 minutes before status.notAfter',
    ],
  ] as const;
  return rules.flatMap(([field, isSatisfied, detail]) =>
    isSatisfied ? [] : fieldErrors.invalid(`status.${field}`, status[field] ?? null, detail),
  );
}
