import assert from 'node:assert/strict';
import type { World } from '@kubelab/world';
import { systemPath } from '../../src/runtime/namespace/shell.js';

/** Runs the text of a shell script with `args` as $1, $2, ..., and returns its output. */
export async function runScript(world: World, script: string, args: readonly string[] = []): Promise<string> {
  const { exitCode, stdout, stderr } = await world.processes.run({
    command: '/bin/sh',
    args: ['-c', script, 'kubelab', ...args],
    env: { PATH: systemPath, LC_ALL: 'C' },
    workingDirectory: '/',
    timeoutMs: 60_000,
    outputBytesMax: 64 * 1024,
  });
  assert.equal(exitCode, 0, `${script}: ${Buffer.from(stderr)}`);
  return Buffer.from(stdout).toString();
}
