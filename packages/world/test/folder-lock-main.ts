import { createRealWorld } from '../src/index.js';

/**
 * The child process of folder-lock.test.ts. It locks the given folder, prints "locked", and holds the lock
 * until the process is terminated.
 */
const [, , directory = ''] = process.argv;
await createRealWorld({ host: 'holder' }).disk.lock(directory, { holder: 'the holder', waitMs: 0 });
process.stdout.write('locked\n');
setInterval(() => undefined, 60_000);
