import {
  chmodSync,
  chownSync,
  constants,
  lchownSync,
  lutimesSync,
  readlinkSync,
  statfsSync,
  utimesSync,
} from 'node:fs';
import type { Inode, InodeTable } from './inodes.adapter.js';
import {
  encodeGetattr,
  encodeStruct,
  errno,
  type Handlers,
  readUint64,
  rootId,
  setattrBits,
  systemError,
} from './protocol.js';
import type { UndoLog } from './undo-log.js';

const FOPEN_KEEP_CACHE = 2;
const FUSE_FSYNC_FDATASYNC = 1;
const FALLOC_FL_KEEP_SIZE = 1;

export function openFile(inode: Inode): Buffer {
  inode.open();
  return encodeStruct([0], [FOPEN_KEEP_CACHE, 0]);
}

/** The operations on the content and attributes of files. The kernel has already checked the permissions. */
export function fileHandlers(inodes: InodeTable, log: UndoLog): Handlers {
  return {
    open: ({ nodeId }) => openFile(inodes.get(nodeId)),
    release: ({ nodeId }) => {
      const inode = inodes.get(nodeId);
      forgetIfDeleted(inode, log);
      inode.close();
    },
    read: ({ nodeId, body }) => inodes.get(nodeId).read(readUint64(body, 8), body.readUInt32LE(16)),
    write: ({ nodeId, body }) => {
      const inode = inodes.get(nodeId);
      const offset = readUint64(body, 8);
      const openFlags = body.readUInt32LE(32);
      const bytes = body.subarray(40);
      log.write(inode, offset, bytes);
      // O_SYNC includes this bit.
      if (openFlags & constants.O_DSYNC) {
        // The kernel sends an fsync after a buffered write, but not after an asynchronous direct write.
        if (openFlags & constants.O_DIRECT) inode.flush('data');
        log.sync(inode);
      }
      return encodeStruct([], [bytes.length, 0]);
    },
    fsync: ({ nodeId, body }) => {
      const inode = inodes.get(nodeId);
      inode.flush(body.readUInt32LE(8) & FUSE_FSYNC_FDATASYNC ? 'data' : 'all');
      log.sync(inode);
    },
    fallocate: ({ nodeId, body }) => {
      const inode = inodes.get(nodeId);
      const end = readUint64(body, 8) + readUint64(body, 16);
      const mode = body.readUInt32LE(24);
      if (mode & ~FALLOC_FL_KEEP_SIZE) throw systemError(errno.EOPNOTSUPP);
      if (mode === 0 && end > inode.size()) log.resize(inode, end);
    },
    getattr: ({ nodeId }) => encodeGetattr(inodes.get(nodeId).attributes()),
    setattr: ({ nodeId, body }) => {
      const inode = inodes.get(nodeId);
      if (body.readUInt32LE(0) & setattrBits.size) log.resize(inode, readUint64(body, 16));
      setMetadata(inode, body);
      return encodeGetattr(inode.attributes());
    },
    readlink: ({ nodeId }) => readlinkSync(requireNamedPath(inodes.get(nodeId)), 'buffer'),
    statfs: () => {
      const { blocks, bfree, bavail, files, ffree, bsize } = statfsSync(inodes.get(rootId).path());
      return Buffer.concat([encodeStruct([blocks, bfree, bavail, files, ffree], [bsize, 255, bsize])], 80);
    },
  };
}

/** A deleted file has nothing to lose, and its undo records would keep its disk space in use. */
export function forgetIfDeleted(inode: Inode, log: UndoLog): void {
  if (!inode.hasName && inode.attributes().nlink === 0n) log.sync(inode);
}

/** For calls that cannot use a descriptor. ESTALE makes the kernel look up another name, and retry. */
export function requireNamedPath(inode: Inode): Buffer {
  if (!inode.hasName) throw systemError(errno.ESTALE);
  return inode.path();
}

/** Applies the owner, mode and times of a `fuse_setattr_in`. */
function setMetadata(inode: Inode, body: Buffer): void {
  const has = (field: keyof typeof setattrBits): boolean => (body.readUInt32LE(0) & setattrBits[field]) !== 0;
  const path = inode.path();
  const { mode, atimeNs, mtimeNs } = inode.attributes();
  if (has('uid') || has('gid')) {
    const chown = inode.hasName ? lchownSync : chownSync;
    chown(path, has('uid') ? body.readUInt32LE(76) : -1, has('gid') ? body.readUInt32LE(80) : -1);
  }
  if (has('mode')) {
    // chmod would follow a symlink out of the volume.
    if ((Number(mode) & constants.S_IFMT) === constants.S_IFLNK) throw systemError(errno.EOPNOTSUPP);
    chmodSync(path, body.readUInt32LE(68) & 0o7777);
  }
  if (has('atime') || has('mtime')) {
    const atime = has('atime')
      ? Number(body.readBigInt64LE(32)) + body.readUInt32LE(56) / 1e9
      : Number(atimeNs) / 1e9;
    const mtime = has('mtime')
      ? Number(body.readBigInt64LE(40)) + body.readUInt32LE(60) / 1e9
      : Number(mtimeNs) / 1e9;
    // Node.js replaces a negative number, but not a string, with the current time.
    (inode.hasName ? lutimesSync : utimesSync)(path, String(atime), String(mtime));
  }
}
