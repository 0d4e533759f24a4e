// Serves one volume that can lose its unsynced writes (power-loss/contract.ts). It is a separate process, so
// that pods keep their volumes while the kubelet is down.

import { writeSync } from 'node:fs';
import { messageOf } from '@kubelab/world/helpers';
import { serveVolume } from './power-loss/server/serve.adapter.js';

const noticeDescriptor = 3;
const [source, directory] = process.argv.slice(2);
if (source === undefined || directory === undefined) {
  process.stderr.write('usage: volume-server-main.js VOLUME_FOLDER SERVER_FOLDER\n');
  process.exit(2);
}
// The kernel has already applied the caller's umask to the modes in requests.
process.umask(0);
try {
  await serveVolume({ source, directory, onReady: (pid) => writeSync(noticeDescriptor, String(pid)) });
  process.exit(0);
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exit(1);
}
