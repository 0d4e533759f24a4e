import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureCached, fetchFromCondaForge } from '../src/foreign-clients.js';
import { mustRun } from '../src/run.js';
import type { System } from './table.js';

const debootstrapTimeoutMs = 1_800_000;
const commonPackages = ['libstdc++6', 'iproute2', 'nftables', 'uidmap', 'crun', 'runc'];
const releases = {
  12: { suite: 'bookworm', packages: commonPackages },
  13: { suite: 'trixie', packages: [...commonPackages, 'rust-coreutils', 'git'] },
};

/** Returns the path of a cached, minimal Debian root file system. Callers must not modify its files. */
export async function fetchDebian(version: System['debian']): Promise<string> {
  const { suite, packages } = releases[version];
  const cachePath = await ensureCached([suite, ...packages].join('-'), async (directory) => {
    const root = join(directory, 'root');
    const dpkgConfigFolder = join(root, 'etc/dpkg/dpkg.cfg.d');
    mkdirSync(dpkgConfigFolder, { recursive: true });
    // Turns off dpkg's fsync, which would take longer than the rest of the installation.
    writeFileSync(join(dpkgConfigFolder, 'kubelab'), 'force-unsafe-io\n');
    const debootstrapCommand = [
      'debootstrap',
      '--variant=minbase',
      `--include=${packages.join(',')}`,
      suite,
      root,
    ];
    // debootstrap runs in a new mount namespace, so that it leaves no mounts behind if it is killed.
    await mustRun('unshare', ['--mount', ...debootstrapCommand], { timeoutMs: debootstrapTimeoutMs });
    // Keep the downloaded packages, because scripts/build-base.sh needs almost the same set.
    renameSync(join(root, 'var/cache/apt/archives'), join(directory, 'archives'));
    for (const folder of [
      'var/cache/apt',
      'var/lib/apt',
      'usr/share/doc',
      'usr/share/locale',
      'usr/share/man',
    ])
      rmSync(join(root, folder), { recursive: true, force: true });
  });
  return join(cachePath, 'root');
}

/**
 * Returns a folder with `bin/node`. Uses the running Node.js if its major version matches, and otherwise
 * downloads conda-forge's build.
 */
export async function fetchNode(major: number): Promise<string> {
  if (!process.version.startsWith(`v${major}.`)) return fetchFromCondaForge(`nodejs=${major}`);
  return ensureCached(`node-${process.version}`, async (directory) =>
    cpSync(process.execPath, join(directory, 'bin/node')),
  );
}
