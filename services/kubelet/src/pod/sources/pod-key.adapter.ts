import { generateKeyPair, type KeyPairKeyObjectResult, sign } from 'node:crypto';
import { promisify } from 'node:util';

interface KeyType {
  readonly generate: () => Promise<KeyPairKeyObjectResult>;
  readonly hash: string | null;
  /** The signature's AlgorithmIdentifier, in DER. */
  readonly algorithmHex: string;
}

const rsaKeyType = (modulusLength: number): KeyType => ({
  generate: () => promisify(generateKeyPair)('rsa', { modulusLength }),
  hash: 'sha256',
  algorithmHex: '300d06092a864886f70d01010b0500', // sha256WithRSAEncryption
});
const ecdsaKeyType = (namedCurve: string): KeyType => ({
  generate: () => promisify(generateKeyPair)('ec', { namedCurve }),
  hash: 'sha256',
  algorithmHex: '300a06082a8648ce3d040302', // ecdsa-with-SHA256
});
const keyTypes: Readonly<Record<string, KeyType>> = {
  RSA3072: rsaKeyType(3072),
  RSA4096: rsaKeyType(4096),
  ECDSAP256: ecdsaKeyType('P-256'),
  ECDSAP384: ecdsaKeyType('P-384'),
  ECDSAP521: ecdsaKeyType('P-521'),
  ED25519: {
    generate: () => promisify(generateKeyPair)('ed25519'),
    hash: null,
    algorithmHex: '300506032b6570',
  },
};

const derTags = { integer: 0x02, bitString: 0x03, sequence: 0x30, attributes: 0xa0 };

export interface PodKey {
  /** PKCS #8, as PEM. */
  readonly key: string;
  /** A PKCS #10 request without a subject, which proves the possession of the key. DER in base64. */
  readonly stubRequest: string;
}

/**
 * Generates the private key and the PKCS #10 request for a PodCertificateRequest. The DER encoding (RFC 2986)
 * is done by hand, so that kubelets need not load an X.509 library.
 */
export async function generatePodKey(keyType: string): Promise<PodKey> {
  const keyAlgorithm = keyTypes[keyType];
  if (keyAlgorithm === undefined)
    throw new Error(`cannot create a key for a podCertificate: unsupported keyType ${keyType}`);
  const { publicKey, privateKey } = await keyAlgorithm.generate();
  const [version, subject] = [encodeDer(derTags.integer, Buffer.of(0)), encodeDer(derTags.sequence)];
  const keyInfo = publicKey.export({ type: 'spki', format: 'der' });
  const requestInfo = encodeDer(derTags.sequence, version, subject, keyInfo, encodeDer(derTags.attributes));
  const signature = encodeDer(
    derTags.bitString,
    Buffer.of(0),
    sign(keyAlgorithm.hash, requestInfo, privateKey),
  );
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    stubRequest: encodeDer(
      derTags.sequence,
      requestInfo,
      Buffer.from(keyAlgorithm.algorithmHex, 'hex'),
      signature,
    ).toString('base64'),
  };
}

/** Encodes a value of less than 64 KiB. */
function encodeDer(tag: number, ...parts: readonly Buffer[]): Buffer {
  const size = parts.reduce((sum, { length }) => sum + length, 0);
  const sizeOctets = size < 0x100 ? [size] : [size >> 8, size & 0xff];
  const length = size < 0x80 ? sizeOctets : [0x80 + sizeOctets.length, ...sizeOctets];
  return Buffer.concat([Buffer.of(tag, ...length), ...parts]);
}
