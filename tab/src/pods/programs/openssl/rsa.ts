// RSA key generation and signing (RFC 8017) for the simulated `openssl` command. Keys come from the
// simulation's seeded random numbers, because WebCrypto keys would differ in each replay.

import type { Random } from '@kubelab/world';

export const publicExponent = 65_537n;
/** A multiple of all small primes, which rules out most candidates cheaply. */
const smallPrimesMultiple = Array.from({ length: 2_000 }, (_, at) => BigInt(at + 1)).reduce((a, b) => a * b);

export interface RsaKey {
  readonly modulus: bigint;
  readonly privateExponent: bigint;
  /** The numbers of an RSAPrivateKey, in order. */
  readonly fields: readonly bigint[];
}

export function generateKey(random: Random, bits: number): RsaKey {
  const [p, q] = [randomPrime(random, bits / 2), randomPrime(random, bits / 2)];
  const d = extendedGcd(publicExponent, (p - 1n) * (q - 1n)).inverse;
  const fields = [0n, p * q, publicExponent, d, p, q, d % (p - 1n), d % (q - 1n), extendedGcd(q, p).inverse];
  return { modulus: p * q, privateExponent: d, fields };
}

/** Signs with the padding of PKCS #1 v1.5. Both the DigestInfo and the signature are hexadecimal. */
export function sign({ modulus, privateExponent }: RsaKey, digestInfo: string): string {
  const hexLength = modulus.toString(16).length;
  const paddedDigest = BigInt(`0x0001${`00${digestInfo}`.padStart(hexLength - 4, 'f')}`);
  return modPow(paddedDigest, privateExponent, modulus).toString(16).padStart(hexLength, '0');
}

/**
 * Returns a probable prime whose two highest bits are set. Fermat's test is enough for random numbers of this
 * size.
 */
function randomPrime(random: Random, bits: number): bigint {
  const randomStart = BigInt(`0x${Buffer.from(random.bytes(bits / 8)).toString('hex')}`);
  for (let candidate = randomStart | (3n << BigInt(bits - 2)) | 1n; ; candidate += 2n) {
    if (candidate % publicExponent === 1n || extendedGcd(smallPrimesMultiple, candidate).divisor !== 1n)
      continue;
    if (modPow(2n, candidate - 1n, candidate) === 1n) return candidate;
  }
}

function modPow(base: bigint, exponent: bigint, modulus: bigint): bigint {
  let result = 1n;
  for (const bit of exponent.toString(2)) result = (result * result * (bit === '1' ? base : 1n)) % modulus;
  return result;
}

/**
 * Returns the greatest common divisor and the modular inverse of `value`. The inverse is valid only if the
 * divisor is 1.
 */
function extendedGcd(value: bigint, modulus: bigint): { divisor: bigint; inverse: bigint } {
  let [a, b, x, y] = [value % modulus, modulus, 1n, 0n];
  while (b !== 0n) [a, b, x, y] = [b, a % b, y, x - (a / b) * y];
  return { divisor: a, inverse: (x + modulus) % modulus };
}
