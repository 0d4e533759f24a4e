// Tests `StartupNotices`, which collects the progress messages that a starting process writes to file
// descriptor 3, one per line. The constructor takes the final message, after which the pipe is closed.

import assert from 'node:assert/strict';
import t from 'tap';
import { StartupNotices } from '../../src/runtime/namespace/startup-notices.js';
import { world } from '../cluster.js';

const spawnShell = (script: string, notices: StartupNotices) =>
  world.processes.spawn({
    command: '/bin/sh',
    args: ['-c', script],
    env: { PATH: '/usr/bin:/bin' },
    workingDirectory: '/',
    notice: notices.onData,
  });

t.test('messages arrive in order, and the pipe is closed after the final message', async () => {
  const notices = new StartupNotices(world, 'ready');
  const script = 'echo first >&3; sleep 0.05; echo ready >&3; sleep 0.2; echo late >&3 || exit 7';
  const child = await spawnShell(`trap '' PIPE; ${script}`, notices);
  while (!notices.has('first')) await notices.waitFor('first', child);
  assert.equal(notices.has('ready'), false);
  while (!notices.has('ready')) await notices.waitFor('ready', child);
  assert.equal((await child.exited).exitCode, 7, 'a write to the closed pipe fails');
});

t.test('waitFor() resolves if the process exits without sending the message', async () => {
  const notices = new StartupNotices(world, 'ready');
  const child = await spawnShell('exit 3', notices);
  await notices.waitFor('ready', child);
  assert.equal(notices.has('ready'), false);
  assert.equal((await child.exited).exitCode, 3);
});
