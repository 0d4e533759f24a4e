import { sentinelBytes, sentinelName } from '@kubelab/launcher/fuse';
import {
  type Attributes,
  emptyBody,
  encodeEntry,
  encodeGetattr,
  encodeStruct,
  type Handlers,
  type Request,
  readNames,
  rootId,
  setattrBits,
} from './protocol.js';

/** Higher than the node id of any real file. */
const firstSentinelId = 2 ** 52;

/**
 * Detects sync(2) and syncfs(2), which Linux does not pass on to a FUSE server. Both calls write back all
 * dirty pages, so the mount keeper (`startMountKeeper`) holds one in a hidden file, the sentinel.
 *
 *     armed ── a sentinel is written ──▶ flushing ── the keeper's syncfs returns ──▶ arming
 *       ▲                                                                              │
 *       └───────────────────────────── a new sentinel is dirty ────────────────────────┘
 *
 * The keeper's own syncfs ensures that all mapped pages of the pods arrive before the detector is armed.
 */
export class SyncDetector {
  readonly #keeperPid: number;
  readonly #wakeKeeper: () => void;
  readonly #flushFiles: () => void;
  #state: 'armed' | 'flushing' | 'arming' = 'arming';
  #nextId = firstSentinelId;

  /** `flushFiles` is called when a sync is detected, and again when the mapped pages have arrived. */
  constructor(keeperPid: number, wakeKeeper: () => void, flushFiles: () => void) {
    this.#keeperPid = keeperPid;
    this.#wakeKeeper = wakeKeeper;
    this.#flushFiles = flushFiles;
  }

  /** While this is false, a sync has just happened or could be missed, so all writes count as durable. */
  get isArmed(): boolean {
    return this.#state === 'armed';
  }

  /** Whether the request is for `handlers` instead of the volume. */
  accepts({ nodeId, pid, operation, body }: Request): boolean {
    if (nodeId >= firstSentinelId) return true;
    if (pid !== this.#keeperPid) return false;
    return operation === 'statfs' || (operation === 'lookup' && readNames(body, 0)[0] === sentinelName);
  }

  readonly handlers: Handlers = {
    // Each sentinel is a new inode, because the kernel's periodic writeback goes by an inode's first change.
    lookup: () => encodeEntry(this.#nextId++, sentinelAttributes(sentinelBytes), 0),
    getattr: () => encodeGetattr(sentinelAttributes(sentinelBytes)),
    setattr: ({ body }) =>
      encodeGetattr(sentinelAttributes(body.readUInt32LE(0) & setattrBits.size ? 0 : sentinelBytes)),
    open: () => encodeStruct([0], [0, 0]),
    release: () => emptyBody,
    // ENOSYS would make the kernel stop sending fsync for all files.
    fsync: () => emptyBody,
    read: () => Buffer.alloc(sentinelBytes),
    write: ({ body }) => {
      if (this.#state !== 'flushing') this.#wakeKeeper();
      this.#state = 'flushing';
      this.#flushFiles();
      return encodeStruct([], [body.readUInt32LE(16), 0]);
    },
    statfs: ({ nodeId }) => {
      if (nodeId === rootId) {
        this.#state = 'arming';
        this.#flushFiles();
      } else if (this.#state === 'arming') this.#state = 'armed';
      return Buffer.alloc(80);
    },
  };
}

function sentinelAttributes(size: number): Attributes {
  const times = { atimeNs: 0n, mtimeNs: 0n, ctimeNs: 0n };
  return {
    ino: 1n,
    size: BigInt(size),
    blocks: 0n,
    mode: 0o100600n,
    nlink: 1n,
    uid: 0n,
    gid: 0n,
    rdev: 0n,
    ...times,
  };
}
