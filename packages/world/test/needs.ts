import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import t from 'tap';

const debianPackages = {
  etcd: 'etcd-server',
  etcdctl: 'etcd-client',
  ip: 'iproute2',
  nft: 'nftables',
  openssl: 'openssl',
  runc: 'runc',
  sysctl: 'procps',
};

/** Returns a reason to skip a test, with the packages to install, or undefined if all programs exist. */
export function missingPrograms(...programs: (keyof typeof debianPackages)[]): string | undefined {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/sbin'];
  const missing = programs.filter((name) => !folders.some((folder) => existsSync(join(folder, name))));
  if (missing.length === 0) return undefined;
  const packages = missing.map((name) => debianPackages[name]);
  return `needs ${missing.join(', ')} (sudo apt install ${packages.join(' ')})`;
}

/** Exits if there is a reason to skip. Call it before any test, in a file that has its own process. */
export function skipFileIf(reason: string | undefined): void {
  if (reason === undefined) return;
  t.plan(0, `SKIP ${reason}`);
  process.exit(0);
}
