import { createHash } from 'node:crypto';
import { ByteWriter, type ClusterId, type StoreError } from '@kubelab/store';
import type { DiskFile, Timers } from '@kubelab/world';
import type { BackendState } from '../mvcc/backend.js';
import { MemoryBackend } from '../mvcc/memory-backend.js';
import { MvccStore } from '../mvcc/mvcc-store.js';
import type { Version } from '../mvcc/version.js';
import { isValidRange } from '../state/permissions.js';
import { StoreState } from '../state/state-machine.js';
import {
  alarmCodec,
  authKeys,
  bucketNames,
  leaseCodec,
  metaKeys,
  roleCodec,
  userCodec,
} from './etcd-buckets.js';
import { BoltError } from './format.js';
import { readRevisionKey, readVersion } from './key-value.js';
import { type BoltReader, openBolt } from './reader.js';
import { hashBytes } from './with-hash.js';

/**
 * A snapshot file is a bbolt database followed by its SHA-256 hash. Pages are a multiple of 512 bytes, so the
 * length of the file shows whether there is a hash.
 */
const pageAlignment = 512;
const readChunkBytes = 1 << 20;
/** Password hashes that this store can check; see passwords.adapter.ts. */
const supportedHashPattern = /^(scrypt\$|$)/;

export type SnapshotSource = Pick<DiskFile, 'path' | 'size' | 'read'>;

export interface LoadOptions {
  /** Set this for a copy of a member's database, which has no hash at its end. */
  readonly skipHashCheck: boolean;
  /** Id of the new cluster. */
  readonly clusterId: ClusterId;
  readonly timers: Pick<Timers, 'setImmediate'>;
  readonly nowMs: () => number;
  /**
   * Maps the snapshot's revision to a higher revision, at which the restored store starts. All earlier
   * revisions count as compacted.
   */
  readonly bumpRevision?: ((revision: number) => number) | undefined;
}

export interface LoadedState {
  readonly state: StoreState;
  /**
   * Users whose passwords are hashed with an unsupported algorithm, such as etcd's bcrypt. These users need
   * new passwords.
   */
  readonly usersNeedingPassword: readonly string[];
}

/**
 * Loads the state from a file of saveState(), from `etcdctl snapshot save`, or from an etcd member's data
 * directory. The state is in memory and has no members. Rejects with BoltError if the file is damaged.
 */
export async function loadState(file: SnapshotSource, options: LoadOptions): Promise<LoadedState> {
  const { bytes, digest } = await checkHash(file, options.skipHashCheck);
  const database = await openBolt(file, bytes);
  if (!(await database.bucketNames()).includes(bucketNames.keys))
    throw new BoltError(`${file.path} is a bbolt database, but contains no etcd data`);
  const backend = await readVersions(database, options.bumpRevision);
  const state = new StoreState({
    openStore: (leases) =>
      new MvccStore({
        backend,
        leases,
        timers: options.timers,
        header: (revision) => ({ clusterId: options.clusterId, memberId: '', revision, raftTerm: 0 }),
      }),
    nowMs: options.nowMs,
  });
  const entriesOf = (name: string) => readBucket(database, name);
  for (const [, value] of await entriesOf(bucketNames.leases)) {
    const { id, ttl, remainingTtl } = leaseCodec.decode(value);
    throwIfRefused(state.lessor.grant(id, ttl, options.nowMs()), `lease ${id.toString(16)}`);
    if (remainingTtl > 0) state.lessor.checkpoint([{ id, remainingTtl }], options.nowMs());
  }
  for (const [key] of await entriesOf(bucketNames.alarms)) {
    const { memberId, alarm } = alarmCodec.decode(key);
    state.alarms.activate(memberId, alarm);
  }
  const usersNeedingPassword = loadAuth(state, {
    auth: new Map((await entriesOf(bucketNames.auth)).map(([key, value]) => [key.toString(), value])),
    roles: await entriesOf(bucketNames.roles),
    users: await entriesOf(bucketNames.users),
    tokenKey: deriveTokenKey(options.clusterId, digest),
  });
  return { state, usersNeedingPassword };
}

/** Checks the hash. Returns the length of the database and its SHA-256. */
async function checkHash(
  file: SnapshotSource,
  skipCheck: boolean,
): Promise<{ readonly bytes: number; readonly digest: Buffer }> {
  const size = await file.size();
  const hasHash = size % pageAlignment === hashBytes;
  if (!hasHash && !skipCheck)
    throw new BoltError(
      `${file.path} has no hash at its end, so it may be truncated. If it is a copy of a member's database, use --skip-hash-check`,
    );
  const bytes = hasHash ? size - hashBytes : size;
  const hash = createHash('sha256');
  for (let offset = 0; offset < bytes; ) {
    const chunk = await file.read(offset, Math.min(readChunkBytes, bytes - offset));
    if (chunk.byteLength === 0) throw new BoltError(`${file.path} became shorter while it was read`);
    hash.update(chunk);
    offset += chunk.byteLength;
  }
  const digest = hash.digest();
  if (hasHash && !skipCheck && !digest.equals(await file.read(bytes, hashBytes)))
    throw new BoltError(`${file.path} is damaged: its contents do not match its hash`);
  return { bytes, digest };
}

async function readVersions(
  database: BoltReader,
  bumpRevision: LoadOptions['bumpRevision'],
): Promise<LoadedBackend> {
  const meta = new Map(
    (await readBucket(database, bucketNames.meta)).map(([key, value]) => [key.toString(), value]),
  );
  const compactRevisions = [metaKeys.scheduledCompaction, metaKeys.finishedCompaction].map((key) => {
    const encodedRevision = meta.get(key);
    return encodedRevision === undefined ? 0 : readRevisionKey(encodedRevision).main;
  });
  const compactRevision = Math.max(0, ...compactRevisions);
  const backend = new LoadedBackend();
  for await (const entries of database.entries(bucketNames.keys))
    for (const { key, value } of entries) {
      const { version, parts } = readVersion(key, value);
      backend.addLoaded(version, parts);
    }
  backend.setRevisions(compactRevision, bumpRevision);
  return backend;
}

/** A MemoryBackend that already has content when the store opens it. */
class LoadedBackend extends MemoryBackend {
  #versions: Version[] = [];
  #state: BackendState = super.load().state;

  addLoaded(version: Version, parts: readonly Uint8Array[]): void {
    this.add(version, parts);
    this.#versions.push(version);
  }

  /** Sets the revisions that load() reports. An empty store is at revision 1. */
  setRevisions(compactRevision: number, bumpRevision: LoadOptions['bumpRevision']): void {
    const revision = Math.max(1, compactRevision, this.#versions.at(-1)?.main ?? 0);
    const bumpedRevision = bumpRevision?.(revision);
    if (bumpedRevision !== undefined && !Number.isSafeInteger(bumpedRevision))
      throw new BoltError(`the revision would be ${bumpedRevision}, but must stay below 2^53`);
    this.#state = {
      revision: bumpedRevision ?? revision,
      compactRevision: bumpedRevision ?? compactRevision,
      appliedIndex: 0,
    };
  }

  override load(): { readonly state: BackendState; readonly versions: Iterable<Version> } {
    const versions = this.#versions;
    this.#versions = [];
    return { state: this.#state, versions };
  }
}

type Entries = readonly (readonly [Buffer, Buffer])[];

async function readBucket(database: BoltReader, bucket: string): Promise<Entries> {
  const bucketEntries: (readonly [Buffer, Buffer])[] = [];
  for await (const entries of database.entries(bucket))
    for (const { key, value } of entries) bucketEntries.push([key, value]);
  return bucketEntries;
}

/** Loads users and roles. Returns the users whose passwords cannot be checked here. */
function loadAuth(
  { auth }: StoreState,
  authData: {
    readonly auth: ReadonlyMap<string, Buffer>;
    readonly roles: Entries;
    readonly users: Entries;
    readonly tokenKey: Uint8Array;
  },
): readonly string[] {
  const unsupportedUsers: string[] = [];
  for (const [, value] of authData.roles) {
    const { name, permissions } = roleCodec.decode(value);
    throwIfRefused(auth.apply({ type: 'roleAdd', role: name }), `role ${name}`);
    for (const { rangeEnd, ...keyPermission } of permissions) {
      const permission = rangeEnd === undefined ? keyPermission : { ...keyPermission, rangeEnd };
      // etcd 3.4 accepts empty ranges, which permit nothing.
      if (!isValidRange(permission)) continue;
      throwIfRefused(auth.apply({ type: 'roleGrantPermission', role: name, permission }), `role ${name}`);
    }
  }
  for (const [, value] of authData.users) {
    const { name, password, roles } = userCodec.decode(value);
    throwIfRefused(auth.apply({ type: 'userAdd', user: name, passwordHash: password }), `user ${name}`);
    for (const roleName of roles)
      throwIfRefused(auth.apply({ type: 'userGrantRole', user: name, role: roleName }), `user ${name}`);
    if (!supportedHashPattern.test(password)) unsupportedUsers.push(name);
  }
  const revision = authData.auth.get(authKeys.revision);
  auth.restoreSettings({
    enabled: authData.auth.get(authKeys.enabled)?.[0] === 1,
    revision: revision?.byteLength === 8 ? Number(revision.readBigUInt64BE()) : auth.revision,
    tokenKey: authData.tokenKey,
  });
  return unsupportedUsers;
}

/**
 * Derives the key that signs tokens from the file. Every member computes the same key, the key cannot be
 * computed without the file, and tokens of the previous cluster are invalid.
 */
function deriveTokenKey(clusterId: ClusterId, digest: Buffer): Uint8Array {
  const writer = new ByteWriter().text('kubelab token key').text(clusterId).bytes(digest);
  return createHash('sha256').update(writer.finish()).digest();
}

function throwIfRefused(error: StoreError | undefined, subject: string): void {
  if (error !== undefined) throw new BoltError(`${subject} of the snapshot is refused: ${error.message}`);
}
