import { scrypt, scryptSync, timingSafeEqual } from 'node:crypto';
import { storeError } from '@kubelab/store';

/** Cost parameters from OWASP's cheat sheet for scrypt; a hash takes about 50 ms of one core. */
const scryptCost = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 } as const;
const hashBytes = 32;
/** Number of hashes computed at the same time, since each needs 32 MiB. Others wait. */
const concurrencyMax = 2;
/**
 * At most this many hashes may be queued, which is a few seconds of work. Further requests are refused with
 * `tooManyRequests`.
 */
const waitingMax = 100;

/**
 * Hashes the passwords of etcd users, so that the Raft log contains only hashes: `scrypt$N$r$p$salt$hash`,
 * with salt and hash in base64url.
 */
export interface PasswordHasher {
  hash(password: string, salt: Uint8Array): Promise<string>;
  /**
   * If `hash` is not a valid hash ('' for a missing password or user), it takes the same time and returns
   * false. Rejects if `signal` aborts while the check is queued.
   */
  matches(password: string, hash: string, signal?: AbortSignal): Promise<boolean>;
}

interface Parameters {
  readonly N: number;
  readonly r: number;
  readonly p: number;
}

type DeriveKey = (
  password: string,
  salt: Uint8Array,
  parameters: Parameters,
  signal?: AbortSignal,
) => Promise<Buffer>;

/** Uses Node's thread pool, so hashing does not block the event loop. */
export function createPasswordHasher(): PasswordHasher {
  let activeCount = 0;
  const waiters: (() => void)[] = [];
  return createHasher(scryptCost, async (password, salt, { N, r, p }, signal) => {
    if (activeCount < concurrencyMax) activeCount += 1;
    else if (waiters.length >= waitingMax) throw storeError('tooManyRequests');
    else await new Promise<void>((resolve) => waiters.push(resolve));
    try {
      signal?.throwIfAborted();
      return await new Promise<Buffer>((resolve, reject) => {
        scrypt(password, salt, hashBytes, { N, r, p, maxmem: scryptCost.maxmem }, (error, derivedKey) =>
          error === null ? resolve(derivedKey) : reject(error),
        );
      });
    } finally {
      // A waiting request takes over this slot, so the count only drops if none waits.
      const wakeNext = waiters.shift();
      if (wakeNext === undefined) activeCount -= 1;
      else wakeNext();
    }
  });
}

/** For simulations: synchronous and cheap, so that no time passes. */
export function createCheapPasswordHasher(): PasswordHasher {
  return createHasher({ N: 2, r: 1, p: 1 }, async (password, salt, { N, r, p }) =>
    scryptSync(password, salt, hashBytes, { N, r, p }),
  );
}

function createHasher(parameters: Parameters, derive: DeriveKey): PasswordHasher {
  const hashAndEncode = async (password: string, salt: Uint8Array, signal?: AbortSignal) => {
    const { N, r, p } = parameters;
    const derivedKey = await derive(password, salt, parameters, signal);
    return `scrypt$${N}$${r}$${p}$${Buffer.from(salt).toString('base64url')}$${derivedKey.toString('base64url')}`;
  };
  return {
    hash: (password, salt) => hashAndEncode(password, salt),
    matches: async (password, hash, signal) => {
      const [kind, N, r, p, salt, encodedKey] = hash.split('$');
      if (kind !== 'scrypt' || salt === undefined || encodedKey === undefined) {
        await hashAndEncode(password, new Uint8Array(16), signal);
        return false;
      }
      const storedParameters = { N: Number(N), r: Number(r), p: Number(p) };
      const derivedKey = await derive(password, Buffer.from(salt, 'base64url'), storedParameters, signal);
      const expectedKey = Buffer.from(encodedKey, 'base64url');
      return expectedKey.byteLength === derivedKey.byteLength && timingSafeEqual(expectedKey, derivedKey);
    },
  };
}
