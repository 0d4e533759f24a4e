import { existsSync, openSync, readSync, writeFileSync, writevSync } from 'node:fs';
import { startMountKeeper } from '@kubelab/launcher/fuse';
import { codeOf, propertiesOf } from '@kubelab/world/helpers';
import { serverFiles, writebackLimits } from '../contract.js';
import { directoryHandlers } from './directories.adapter.js';
import { fileHandlers } from './files.adapter.js';
import { InodeTable } from './inodes.adapter.js';
import { LastRename } from './last-rename.adapter.js';
import {
  decodeRequest,
  emptyBody,
  encodeInit,
  encodeResponse,
  errno,
  expectsResponse,
  type Handlers,
  type Request,
  writeBytesMax,
} from './protocol.js';
import { SyncDetector } from './sync-detector.js';
import { UndoLog } from './undo-log.js';

interface ServeOptions {
  /** The volume's folder, or a link to it that disappears when the disk is detached. */
  readonly source: string;
  /** See serverFiles(). */
  readonly directory: string;
  readonly onReady: (keeperPid: number) => void;
}

/**
 * Mounts a tracked volume, and serves it until the process should exit. It blocks the thread, because a
 * detour through the thread pool would add two context switches to each request.
 */
export async function serveVolume({ source, directory, onReady }: ServeOptions): Promise<void> {
  const files = serverFiles(directory);
  const inodes = new InodeTable(source);
  const log = new UndoLog(writebackLimits, () => performance.now());
  const lastRename = new LastRename(writebackLimits, () => performance.now());
  const handlers = {
    init: encodeInit,
    ...fileHandlers(inodes, log),
    ...directoryHandlers(inodes, log, lastRename),
  };
  const device = openSync('/dev/fuse', 'r+');
  const keeper = startMountKeeper(device, files.mount);
  await new Promise((resolve, reject) => {
    keeper.stdout?.once('data', resolve);
    keeper.once('error', reject).once('exit', () => reject(new Error('the volume was not mounted')));
  });
  const { pid: keeperPid = -1 } = keeper;
  const detector = new SyncDetector(
    keeperPid,
    () => keeper.stdin?.write('.'),
    () => inodes.flushDirtyFiles(),
  );
  let isReady = false;
  let lastSyncAtMs = Number.NEGATIVE_INFINITY;
  for (const request of readRequests(device)) {
    const { operation } = request;
    if (operation === 'statfs') {
      if (!existsSync(files.log)) return;
      if (existsSync(files.powerOff)) {
        const syncAgeMs = Math.round(performance.now() - lastSyncAtMs);
        if (syncAgeMs < writebackLimits.ageMs) writeFileSync(files.synced, String(syncAgeMs));
        return writeFileSync(files.dropped, String(log.rollBack() + lastRename.rollBack()));
      }
      log.expire();
      lastRename.expire();
    }
    // A container that starts while its disk is being detached must not reach the data.
    const isFenced = (operation === 'open' || operation === 'create') && !existsSync(source);
    if (detector.accepts(request)) {
      respond(device, request, handle(detector.handlers, request));
    } else {
      lastRename.commitBefore(request);
      respond(device, request, isFenced ? -errno.EIO : handle(handlers, request));
    }
    if (!detector.isArmed) {
      if (isReady) lastSyncAtMs = performance.now();
      log.syncAll();
      lastRename.commit();
    } else if (!isReady) {
      onReady(keeperPid);
      isReady = true;
    }
  }
}

/** Ends when the file system is unmounted. */
function* readRequests(device: number): Generator<Request> {
  const buffer = Buffer.alloc(writeBytesMax + 4096);
  for (;;) {
    try {
      readSync(device, buffer, 0, buffer.length, null);
      yield decodeRequest(buffer);
    } catch (error) {
      if (codeOf(error) === 'ENODEV') return;
      if (codeOf(error) !== 'EINTR' && codeOf(error) !== 'ENOENT') throw error;
    }
  }
}

function handle(handlers: Handlers, request: Request): Uint8Array | number {
  const handler = request.operation && handlers[request.operation];
  if (handler === undefined) return -errno.ENOSYS;
  try {
    return handler(request) ?? emptyBody;
  } catch (error) {
    const { errno: result } = propertiesOf(error);
    if (typeof result !== 'number') throw error;
    return result;
  }
}

function respond(device: number, request: Request, result: Uint8Array | number): void {
  if (!expectsResponse(request)) return;
  try {
    writevSync(device, encodeResponse(request, result));
  } catch (error) {
    // ENOENT means that the request was aborted.
    if (codeOf(error) !== 'ENOENT') throw error;
  }
}
