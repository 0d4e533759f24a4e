import { X509Certificate } from 'node:crypto';
import { checkServerIdentity, type TLSSocket } from 'node:tls';
import { isIP, isObject, timestamp } from '@kubelab/api';

/* Translates connection errors to Go's wording, because people search for Kubernetes' messages. */

const dialMessages = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['EHOSTUNREACH', 'no route to host'],
  ['ENETUNREACH', 'network is unreachable'],
  ['ETIMEDOUT', 'connection timed out'],
  ['EPERM', 'operation not permitted'],
]);

const otherMessages = new Map([
  ['ECONNRESET', 'EOF'],
  ['EPIPE', 'write: broken pipe'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', 'http: server gave HTTP response to HTTPS client'],
  ['ERR_SSL_PACKET_LENGTH_TOO_LONG', 'http: server gave HTTP response to HTTPS client'],
  ['HPE_INVALID_CONSTANT', 'net/http: HTTP/1.x transport connection broken: malformed HTTP response'],
]);

export function networkErrorText(error: unknown): string {
  if (error instanceof AggregateError) return networkErrorText(error.errors[0]);
  if (!isObject(error)) return String(error);
  const { name, message, syscall, address, port, hostname } = error;
  const code = String(error.code);
  if (name === 'TimeoutError') return 'context deadline exceeded';
  if (syscall === 'getaddrinfo')
    return `dial tcp: lookup ${hostname}: ${code === 'ENOTFOUND' ? 'no such host' : 'server misbehaving'}`;
  if (syscall === 'connect') {
    const host = String(address).includes(':') ? `[${address}]` : address;
    return `dial tcp ${host}:${port}: connect: ${dialMessages.get(code) ?? code}`;
  }
  if (syscall === 'read' && code === 'ECONNRESET') return 'read: connection reset by peer';
  const [, alert] = /^ERR_SSL_.*_ALERT_(.*)/.exec(code) ?? [];
  if (alert !== undefined) return `remote error: tls: ${alert.toLowerCase().replaceAll('_', ' ')}`;
  return otherMessages.get(code) ?? String(message);
}

const keyUsageText = 'certificate specifies an incompatible key usage';
const serverAuthOid = '1.3.6.1.5.5.7.3.1';
/** 2.5.29.30 */
const nameConstraintsOidDer = Buffer.from('0603551d1e', 'hex');

interface ExpectedServer {
  /** A host name or an address. */
  readonly name: string;
  readonly caPem: string | undefined;
}

/**
 * Returns undefined only if the server can be trusted. The socket needs `rejectUnauthorized: false`, because
 * Node.js otherwise drops the certificate that the message describes.
 */
export function certificateErrorText(socket: TLSSocket, { name, caPem }: ExpectedServer): string | undefined {
  const { raw } = socket.getPeerCertificate();
  if (raw === undefined) return 'tls: received empty certificates message';
  const leaf = new X509Certificate(raw);
  const problem =
    validityError(leaf) ??
    hostnameError(leaf, name) ??
    (socket.authorized ? undefined : chainError(String(socket.authorizationError), leaf, caPem));
  return problem && `tls: failed to verify certificate: x509: ${problem}`;
}

function validityError({ validFrom, validTo }: X509Certificate): string | undefined {
  const [nowMs, fromMs, toMs] = [Date.now(), Date.parse(validFrom), Date.parse(validTo)];
  if (nowMs >= fromMs && nowMs <= toMs) return undefined;
  const violatedBound = nowMs < fromMs ? `before ${timestamp(fromMs)}` : `after ${timestamp(toMs)}`;
  return `certificate has expired or is not yet valid: current time ${timestamp(nowMs)} is ${violatedBound}`;
}

function hostnameError(leaf: X509Certificate, name: string): string | undefined {
  const prefix = isIP(name) ? 'IP Address:' : 'DNS:';
  const altNames = (leaf.subjectAltName ?? '')
    .split(', ')
    .filter((entry) => entry.startsWith(prefix))
    .map((entry) => entry.slice(prefix.length));
  const matchesName = checkServerIdentity(name, leaf.toLegacyObject()) === undefined;
  if (altNames.length > 0)
    return matchesName ? undefined : `certificate is valid for ${altNames.join(', ')}, not ${name}`;
  if (matchesName) return 'certificate relies on legacy Common Name field, use SANs instead';
  return isIP(name)
    ? `cannot validate certificate for ${name} because it doesn't contain any IP SANs`
    : `certificate is not valid for any names, but wanted to match ${name}`;
}

/**
 * Translates OpenSSL's verification `code` to Go's message. If the bundle has a CA with the issuer's name,
 * the message names that CA, which was probably regenerated with a new key. Returns undefined if Go trusts
 * the chain.
 */
function chainError(code: string, leaf: X509Certificate, caPem = ''): string | undefined {
  if (code === 'INVALID_PURPOSE') return keyUsageText;
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return 'certificate has expired or is not yet valid';
  const unknownAuthorityText = 'certificate signed by unknown authority';
  const candidateCas = parseCertificates(caPem).filter(({ subject }) => subject === leaf.issuer);
  // OpenSSL assumes that a certificate is self-signed if it has its CA's subject and no key identifiers. Go
  // checks the signature. Knative's library, which Tekton uses, issues such certificates.
  if (code === 'DEPTH_ZERO_SELF_SIGNED_CERT') {
    const issuerErrors = candidateCas.filter((ca) => ca.ca && leaf.verify(ca.publicKey)).map(issuerError);
    if (issuerErrors.length > 0) return issuerErrors.includes(undefined) ? undefined : issuerErrors[0];
  }
  const [candidateCa] = candidateCas;
  if (candidateCa === undefined) return unknownAuthorityText;
  const wrongKeyText =
    candidateCa.publicKey.asymmetricKeyType === 'rsa'
      ? 'crypto/rsa: verification error'
      : 'x509: ECDSA verification failure';
  const reason = candidateCa.ca
    ? wrongKeyText
    : 'x509: invalid signature: parent certificate cannot sign this kind of certificate';
  const name = /^CN=(.*)/m.exec(candidateCa.subject)?.[1] ?? '';
  return `${unknownAuthorityText} (possibly because of "${reason}" while trying to verify candidate authority certificate "${name}")`;
}

/** Checks a CA that OpenSSL left out of the chain. Name constraints are not evaluated, so they fail it. */
function issuerError(ca: X509Certificate): string | undefined {
  if (ca.keyUsage?.includes(serverAuthOid) === false) return keyUsageText;
  if (ca.raw.includes(nameConstraintsOidDer))
    return 'a root or intermediate certificate is not authorized to sign for this name';
  return validityError(ca);
}

function parseCertificates(pem: string): X509Certificate[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return []; // Skip malformed PEM blocks.
    }
  });
}
