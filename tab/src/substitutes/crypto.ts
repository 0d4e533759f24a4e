import { hmac } from '@noble/hashes/hmac.js';
import { sha1 } from '@noble/hashes/legacy.js';
import { sha256, sha512 } from '@noble/hashes/sha2.js';
import type { CHash } from '@noble/hashes/utils.js';

/*
 * Replaces the hash functions of node:crypto in the browser bundle. WebCrypto is asynchronous, which would
 * make the simulation nondeterministic.
 */

const algorithms = new Map<string, CHash>(Object.entries({ sha1, sha256, sha512 }));

interface Hash {
  update(data: string | Uint8Array): Hash;
  digest(encoding?: BufferEncoding): string | Buffer;
}

export function createHash(name: string): Hash {
  return toNodeHash(requireAlgorithm(name).create());
}

export function createHmac(name: string, key: string | Uint8Array): Hash {
  return toNodeHash(hmac.create(requireAlgorithm(name), Buffer.from(key)));
}

function requireAlgorithm(name: string): CHash {
  const algorithm = algorithms.get(name);
  if (algorithm === undefined) throw new Error(`the hash ${name} is not available in a browser tab`);
  return algorithm;
}

function toNodeHash(hasher: { update(data: Uint8Array): unknown; digest(): Uint8Array }): Hash {
  const hash: Hash = {
    update: (data) => {
      hasher.update(typeof data === 'string' ? Buffer.from(data) : data);
      return hash;
    },
    digest: (encoding) => {
      const bytes = Buffer.from(hasher.digest());
      return encoding === undefined ? bytes : bytes.toString(encoding);
    },
  };
  return hash;
}
