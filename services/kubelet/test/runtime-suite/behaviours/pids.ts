import { readFile } from 'node:fs/promises';
import { nodeResourceNames } from '../../../src/runtime/namespace/records.js';

/** Reads the PID limit of a pod from its cgroup, on cgroup v1 or v2. */
export async function readPodPidsMax(dataDirectory: string, uid: string): Promise<string> {
  const { cgroup } = nodeResourceNames(dataDirectory);
  const read = (root: string) => readFile(`${root}/${cgroup}/${uid}/pids.max`, 'utf8');
  const text = await read('/sys/fs/cgroup/pids').catch(() => read('/sys/fs/cgroup'));
  return text.trim();
}
