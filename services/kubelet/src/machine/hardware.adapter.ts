import { readFile, realpath, statfs } from 'node:fs/promises';
import { isWithin, readMountTable } from './mount-table.adapter.js';

/**
 * The facts about this machine that cAdvisor reports. A field is undefined if the system does not provide it.
 */
export interface Hardware {
  readonly ids: { readonly boot_id: string; readonly machine_id: string; readonly system_uuid: string };
  readonly physicalCores: number | undefined;
  readonly sockets: number | undefined;
  readonly swapBytes: number | undefined;
  /** The file system that holds the containers' files. */
  readonly disk: { readonly device: string; readonly sizeBytes: number };
}

/** A file may be missing, or readable only by root. */
const readOrEmpty = (path: string) => readFile(path, 'utf8').catch(() => '');

export async function readHardware(dataDirectory: string): Promise<Hardware> {
  const readId = async (path: string) => (await readOrEmpty(path)).trim();
  const cores = [
    ...(await readOrEmpty('/proc/cpuinfo')).matchAll(/^physical id\s*: (\d+)$.*?^core id\s*: (\d+)$/gms),
  ];
  const swapKib = /^SwapTotal: +(\d+) kB$/m.exec(await readOrEmpty('/proc/meminfo'))?.[1];
  const [directory, { blocks, bsize }] = await Promise.all([realpath(dataDirectory), statfs(dataDirectory)]);
  const mounts = process.platform === 'linux' ? await readMountTable() : [];
  const enclosingMounts = mounts.filter(({ path }) => isWithin(directory, path));
  const device = enclosingMounts.sort((a, b) => a.path.length - b.path.length).at(-1)?.source ?? '';
  return {
    ids: {
      boot_id: await readId('/proc/sys/kernel/random/boot_id'),
      machine_id: await readId('/etc/machine-id'),
      system_uuid: await readId('/sys/class/dmi/id/product_uuid'),
    },
    physicalCores: new Set(cores.map(([, socket, core]) => `${socket} ${core}`)).size || undefined,
    sockets: new Set(cores.map(([, socket]) => socket)).size || undefined,
    swapBytes: swapKib === undefined ? undefined : Number(swapKib) * 1_024,
    disk: { device, sizeBytes: blocks * bsize },
  };
}
