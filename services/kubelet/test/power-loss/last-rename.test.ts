import { execFileSync } from 'node:child_process';
import { constants } from 'node:fs';
import t, { type Test } from 'tap';
import { directoryHandlers } from '../../src/power-loss/server/directories.adapter.js';
import { InodeTable } from '../../src/power-loss/server/inodes.adapter.js';
import { LastRename } from '../../src/power-loss/server/last-rename.adapter.js';
import { decodeRequest, type Request, rootId } from '../../src/power-loss/server/protocol.js';
import { UndoLog } from '../../src/power-loss/server/undo-log.js';

const limits = { ageMs: 30_000, memoryBytes: 10 };

function requestOf(operation: Request['operation'], body = Buffer.alloc(40)): Request {
  return { ...decodeRequest(Buffer.alloc(40)), operation, nodeId: rootId, body };
}

/** Runs the script in a new folder, and renames `a` to `b` as the kernel would request it. */
function renameAfter(t: Test, script: string) {
  const cwd = t.testdir();
  const shell = (text: string) => execFileSync('sh', ['-ec', text], { cwd, encoding: 'utf8' });
  shell(script);
  const clock = { nowMs: 0 };
  const inodes = new InodeTable(cwd);
  const lastRename = new LastRename(limits, () => clock.nowMs);
  const handlers = directoryHandlers(inodes, new UndoLog(limits, () => 0), lastRename);
  const names = shell('ls').trim().split('\n');
  const lookedUp = names.map((name) => inodes.lookUp({ parent: inodes.get(rootId), name }));
  const body = Buffer.from('........a\0b\0');
  body.writeBigUInt64LE(BigInt(rootId));
  handlers.rename?.(requestOf('rename', body));
  for (const { id } of lookedUp) inodes.forget(id, 1);
  const cutPower = () => {
    lastRename.rollBack();
    return shell('grep -r "" | sort').trim().split('\n');
  };
  return { lastRename, clock, cutPower };
}

for (const [name, script, expected] of [
  ['a rename to a new name is undone', 'echo new >a', ['a:new']],
  ['a replaced file is restored after the kernel forgot it', 'echo new >a; echo old >b', ['a:new', 'b:old']],
  ['the rename of a directory is kept', 'mkdir a; echo new >a/f', ['b/f:new']],
  ['a rename over a hard link is kept', 'echo new >a; echo old >b; ln b c', ['b:new', 'c:old']],
  ['a rename over a symlink is kept', 'echo new >a; ln -s a b', ['b:new']],
  ['a rename over a large file is kept', 'echo new >a; seq 10 >b', ['b:new']],
] as const)
  t.test(name, async (t) => t.strictSame(renameAfter(t, script).cutPower(), expected));

const syncedWrite = Buffer.alloc(40);
syncedWrite.writeUInt32LE(constants.O_DSYNC, 32);

for (const [name, request, expected] of [
  ['an unsynced write does not commit a rename', requestOf('write'), 'a:new'],
  ['a write with O_DSYNC commits a rename', requestOf('write', syncedWrite), 'b:new'],
  ['the fsync of any file commits a rename', requestOf('fsync'), 'b:new'],
  ['a later change of a name commits a rename', requestOf('create'), 'b:new'],
] as const)
  t.test(name, async (t) => {
    const { lastRename, cutPower } = renameAfter(t, 'echo new >a');
    lastRename.commitBefore(request);
    t.strictSame(cutPower(), [expected]);
  });

t.test('an old rename is kept', async (t) => {
  const { clock, cutPower } = renameAfter(t, 'echo new >a');
  clock.nowMs = limits.ageMs;
  t.strictSame(cutPower(), ['b:new']);
});
