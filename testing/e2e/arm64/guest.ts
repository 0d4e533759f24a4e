import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { root } from '../src/cluster.js';
import { packKubelab } from '../src/package.js';
import { ensureGuestRootFilesystem, readConsoleTail, type Shell } from '../vm/guest.js';

/** A running Debian 13 on an emulated ARM64 machine. */
export interface Arm64Guest {
  /** Runs scripts as an ordinary user, one at a time. */
  readonly shell: Shell;
  stop(): Promise<void>;
}

/** Boots the VM. `workDirectory` is an empty directory on the same file system as the download cache. */
export async function bootArm64Guest(workDirectory: string): Promise<Arm64Guest> {
  const [debianRoot] = await Promise.all([
    ensureGuestRootFilesystem('arm64'),
    packKubelab(join(workDirectory, 'kubelab.tgz')),
  ]);
  const qemu = spawn('bash', [join(root, 'testing/e2e/arm64/boot.sh'), debianRoot, workDirectory], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const closed = once(qemu, 'close');
  // `shell` reports the exit of QEMU when the response is missing.
  qemu.stdin.on('error', () => undefined);
  const responses = createInterface(qemu.stdout)[Symbol.asyncIterator]();
  return {
    shell: async (script) => {
      qemu.stdin.write(`${Buffer.from(script).toString('base64')}\n`);
      const response = await responses.next();
      if (response.done)
        throw new Error(`QEMU exited. The console shows:\n${readConsoleTail(workDirectory)}`);
      const [code, encodedOutput = ''] = response.value.split(' ');
      const output = Buffer.from(encodedOutput, 'base64').toString();
      if (code !== '0') throw new Error(`${script}\nfailed with ${code}\n${output}`);
      return output;
    },
    stop: async () => {
      qemu.kill('SIGKILL');
      await closed;
    },
  };
}
