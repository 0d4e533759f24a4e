import {
  chmodSync,
  closeSync,
  constants,
  fsyncSync,
  lchownSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs';
import { callWithPaths } from '@kubelab/launcher/fuse';
import { forgetIfDeleted, openFile, requireNamedPath } from './files.adapter.js';
import { attributesAt, type Inode, type InodeTable, type Location, pathOf } from './inodes.adapter.js';
import type { LastRename } from './last-rename.adapter.js';
import {
  encodeDirent,
  encodeEntry,
  encodeStruct,
  type Handlers,
  type Request,
  readNames,
  readUint64,
  systemError,
} from './protocol.js';
import type { UndoLog } from './undo-log.js';

const S_ISUID = 0o4000;
const S_ISGID = 0o2000;
const RENAME_NOREPLACE = 1;
const RENAME_EXCHANGE = 2;

/** The operations on names. They go straight to the volume's folder. Only a rename can be undone. */
export function directoryHandlers(inodes: InodeTable, log: UndoLog, lastRename: LastRename): Handlers {
  return {
    ...lookupHandlers(inodes),
    ...creationHandlers(inodes),
    ...removalHandlers(inodes, log, lastRename),
    ...listingHandlers(inodes),
  };
}

function locate(inodes: InodeTable, { nodeId, body }: Request, nameOffset: number): Location {
  return { parent: inodes.get(nodeId), name: readNames(body, nameOffset)[0] };
}

const entryOf = (inode: Inode): Buffer => encodeEntry(inode.id, inode.attributes());

function throwIfFailed(errorNumber: number): void {
  if (errorNumber !== 0) throw systemError(errorNumber);
}

function lookupHandlers(inodes: InodeTable): Handlers {
  return {
    lookup: (request) => entryOf(inodes.lookUp(locate(inodes, request, 0))),
    forget: ({ nodeId, body }) => void inodes.forget(nodeId, readUint64(body, 0)),
    batchForget: ({ body }) => {
      for (let offset = 8; offset < body.length; offset += 16) {
        inodes.forget(readUint64(body, offset), readUint64(body, offset + 8));
      }
    },
  };
}

function creationHandlers(inodes: InodeTable): Handlers {
  const createAsCaller = (request: Request, nameOffset: number, make: (path: Buffer) => void): Inode => {
    const location = locate(inodes, request, nameOffset);
    const inheritsGroup = Number(inodes.get(request.nodeId).attributes().mode) & S_ISGID;
    make(pathOf(location));
    lchownSync(pathOf(location), request.uid, inheritsGroup ? -1 : request.gid);
    return inodes.lookUp(location);
  };
  return {
    create: (request) => {
      const mode = request.body.readUInt32LE(4) & 0o7777;
      const inode = createAsCaller(request, 16, (path) => closeSync(openSync(path, 'wx', mode & 0o1777)));
      // These bits are set last, because changing the owner clears them.
      if (mode & (S_ISUID | S_ISGID)) chmodSync(inode.path(), mode);
      return Buffer.concat([entryOf(inode), openFile(inode)]);
    },
    mkdir: (request) => {
      const mode = request.body.readUInt32LE(0);
      return entryOf(createAsCaller(request, 8, (path) => mkdirSync(path, mode)));
    },
    mknod: (request) => {
      const mode = request.body.readUInt32LE(0);
      const device = request.body.readUInt32LE(4);
      const make = (path: Buffer): void => throwIfFailed(callWithPaths('mknodat', path, mode, device));
      return entryOf(createAsCaller(request, 16, make));
    },
    symlink: (request) => {
      const target = Buffer.from(readNames(request.body, 0)[1], 'latin1');
      return entryOf(createAsCaller(request, 0, (path) => symlinkSync(target, path)));
    },
    link: (request) => {
      const location = locate(inodes, request, 8);
      linkSync(requireNamedPath(inodes.get(readUint64(request.body, 0))), pathOf(location));
      return entryOf(inodes.lookUp(location));
    },
  };
}

function removalHandlers(inodes: InodeTable, log: UndoLog, lastRename: LastRename): Handlers {
  const removeName = (location: Location, remove: (path: Buffer) => void): undefined => {
    const inode = inodes.find(location);
    if (inode === undefined) return void remove(pathOf(location));
    inode.losingName(location, () => remove(pathOf(location)));
    forgetIfDeleted(inode, log);
  };
  const rename = (request: Request, nameOffset: number, flags: number): undefined => {
    const from = locate(inodes, request, nameOffset);
    const to = {
      parent: inodes.get(readUint64(request.body, 0)),
      name: readNames(request.body, nameOffset)[1],
    };
    const move = (path: Buffer): void => {
      // The kernel has already checked RENAME_NOREPLACE.
      if (flags & ~RENAME_NOREPLACE) throwIfFailed(callWithPaths('renameat2', pathOf(from), path, flags));
      else renameSync(pathOf(from), path);
    };
    const file = inodes.find(from);
    // The kernel looks up both names before a rename, so the table has the files that exist.
    const replaced = inodes.find(to);
    if (flags & RENAME_EXCHANGE) move(pathOf(to));
    else removeName(to, move);
    for (const location of [from, to]) inodes.find(location)?.moveTo(location);
    // The rename of a file with unsynced writes is kept, because losing only those writes is the worse case.
    if (file === undefined || log.hasUnsyncedWrites(file) || flags & ~RENAME_NOREPLACE) return;
    lastRename.remember({ from, to, file, replaced });
  };
  return {
    unlink: (request) => removeName(locate(inodes, request, 0), unlinkSync),
    rmdir: (request) => removeName(locate(inodes, request, 0), rmdirSync),
    rename: (request) => rename(request, 8, 0),
    rename2: (request) => rename(request, 16, request.body.readUInt32LE(8)),
  };
}

function listingHandlers(inodes: InodeTable): Handlers {
  /** The names in each open directory. Offsets refer to this snapshot, so deletions do not shift them. */
  const listings = new Map<number, readonly string[]>();
  let nextHandle = 1;
  return {
    opendir: () => encodeStruct([nextHandle++], [0, 0]),
    releasedir: ({ body }) => void listings.delete(readUint64(body, 0)),
    readdir: ({ nodeId, body }) => {
      const parent = inodes.get(nodeId);
      const handle = readUint64(body, 0);
      const start = readUint64(body, 8);
      if (start === 0) listings.delete(handle);
      const names = listings.get(handle) ?? ['.', '..', ...readdirSync(parent.path(), 'latin1')];
      listings.set(handle, names);
      const entries: Buffer[] = [];
      let freeBytes = body.readUInt32LE(16);
      for (let index = start; index < names.length; index += 1) {
        const name = names[index] ?? '';
        const attributes = attributesAt({ parent, name });
        if (attributes === undefined) continue;
        const entry = encodeDirent(name, attributes, index + 1);
        freeBytes -= entry.length;
        if (freeBytes < 0) break;
        entries.push(entry);
      }
      return Buffer.concat(entries);
    },
    fsyncdir: ({ nodeId }) => {
      const descriptor = openSync(inodes.get(nodeId).path(), constants.O_DIRECTORY);
      try {
        fsyncSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
    },
  };
}
