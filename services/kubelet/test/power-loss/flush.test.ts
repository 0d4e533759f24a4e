import { constants } from 'node:fs';
import t, { type Test } from 'tap';
import { writebackLimits } from '../../src/power-loss/contract.js';
import { fileHandlers } from '../../src/power-loss/server/files.adapter.js';
import { InodeTable } from '../../src/power-loss/server/inodes.adapter.js';
import { decodeRequest, type Request, rootId } from '../../src/power-loss/server/protocol.js';
import { SyncDetector } from '../../src/power-loss/server/sync-detector.js';
import { UndoLog } from '../../src/power-loss/server/undo-log.js';

function writeByte(t: Test, openFlags: number) {
  const inodes = new InodeTable(t.testdir({ file: '' }));
  const inode = inodes.lookUp({ parent: inodes.get(rootId), name: 'file' });
  const body = Buffer.alloc(41);
  body.writeUInt32LE(openFlags, 32);
  const request: Request = { ...decodeRequest(Buffer.alloc(40)), nodeId: inode.id, body };
  fileHandlers(inodes, new UndoLog(writebackLimits, () => 0)).write?.(request);
  return { inodes, inode, request };
}

t.test('a buffered O_DSYNC write leaves the sync to the fsync that follows', async (t) => {
  t.ok(writeByte(t, constants.O_DSYNC).inode.isDirty);
});

t.test(
  'a direct O_DSYNC write is synced once',
  { skip: process.platform !== 'linux' && 'needs Linux' },
  async (t) => {
    const { inode } = writeByte(t, constants.O_DSYNC | constants.O_DIRECT);
    t.notOk(inode.isDirty);
    inode.withDescriptor = () => {
      throw new Error('synced again');
    };
    t.doesNotThrow(() => inode.flush('data'));
  },
);

t.test('syncfs syncs the backing files', async (t) => {
  const { inodes, inode, request } = writeByte(t, 0);
  const detector = new SyncDetector(
    1,
    () => undefined,
    () => inodes.flushDirtyFiles(),
  );
  detector.handlers.write?.(request);
  t.notOk(inode.isDirty);
});
