import type { TLSSocket } from 'node:tls';

type PeerCertificate = Partial<Pick<ReturnType<TLSSocket['getPeerCertificate']>, 'subject'>> & {
  readonly fingerprint256: string;
};

const certificatesBySocket = new WeakMap<TLSSocket, PeerCertificate>();

/**
 * Returns the client's certificate. It is read once per connection, because reading it is
 * as expensive as a small request.
 */
export function peerCertificate(socket: TLSSocket): PeerCertificate {
  const certificate = certificatesBySocket.get(socket) ?? subjectAndFingerprint(socket.getPeerCertificate());
  certificatesBySocket.set(socket, certificate);
  return certificate;
}

/** Without a client certificate, Node.js returns an object without these fields, contrary to its type. */
function subjectAndFingerprint({
  subject,
  fingerprint256,
}: Partial<ReturnType<TLSSocket['getPeerCertificate']>>): PeerCertificate {
  return { ...(subject === undefined ? {} : { subject }), fingerprint256: fingerprint256 ?? '' };
}
