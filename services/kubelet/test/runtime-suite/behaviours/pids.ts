import { readFile } from 'node:fs/promises';
import { nodeNames } from '../../../src/runtime/namespace/records.js';

/** Reads the limit from the kernel, for both versions of cgroups. */
export async function readPodPidsMax(dataDirectory: string, uid: string): Promise<string> {
  const { cgroup } = nodeNames(dataDirectory);
  const read = (root: string) => readFile(`${root}/${cgroup}/${uid}/pids.max`, 'utf8');
  const text = await read('/sys/fs/cgroup/pids').catch(() => read('/sys/fs/cgroup'));
  return text.trim();
}
