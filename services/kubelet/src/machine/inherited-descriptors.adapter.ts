import { closeSync, readdirSync, readFileSync } from 'node:fs';
import { codeOf } from '@kubelab/world/helpers';

/** O_CLOEXEC of Linux. */
const closeOnExec = 0o2000000;

/**
 * Closes inherited file descriptors, which would otherwise leak into containers. They are recognized by a
 * missing O_CLOEXEC: Node.js sets that flag on every descriptor that it opens, but only on the first 16
 * inherited descriptors.
 */
export function closeInheritedDescriptors(): void {
  if (process.platform !== 'linux') return;
  for (const descriptor of readdirSync('/proc/self/fdinfo').map(Number)) {
    const flags = descriptor > 2 ? readDescriptorFlags(descriptor) : undefined;
    if (flags !== undefined && (flags & closeOnExec) === 0) closeSync(descriptor);
  }
}

/** Returns undefined if the descriptor is already closed, like the one that readdirSync() used. */
function readDescriptorFlags(descriptor: number): number | undefined {
  try {
    const [, octalFlags = ''] =
      /^flags:\s+(\d+)$/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')) ?? [];
    return Number.parseInt(octalFlags, 8);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}
