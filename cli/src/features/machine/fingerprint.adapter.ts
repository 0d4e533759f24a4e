import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { arch, release, version } from 'node:os';
import { neededPrograms } from '@kubelab/kubelet';
import { bundledUnsharePath, currentUser, systemPath } from '@kubelab/supervisor/rootless';
import type { CommandHost } from '../../host/command-host.js';

const programs = [...neededPrograms, 'sh', 'crun', 'runc', 'newuidmap', 'newgidmap', 'nft', 'iptables'];
/** kubelab's programs that are involved in starting a container. Each file contains a hash of its bundle. */
const kubelabPrograms = ['dist/kubelab.mjs', 'dist/kubelet.mjs'];
const kubelabScripts = ['supervisor/assets', 'services/kubelet/assets'];
const settingFiles = [
  '/etc/subuid',
  '/etc/subgid',
  '/proc/self/uid_map',
  '/proc/self/gid_map',
  '/proc/self/attr/current',
  '/proc/sys/user/max_user_namespaces',
  '/proc/sys/user/max_net_namespaces',
  '/proc/sys/kernel/unprivileged_userns_clone',
  '/proc/sys/kernel/apparmor_restrict_unprivileged_userns',
  '/sys/fs/selinux/enforce',
];
const privilegeFields = /^(Uid|Gid|CapEff|CapBnd|NoNewPrivs|Seccomp):/;
/** Host directories that are visible inside containers. */
const sharedFolderPattern = /^\/(usr|etc|opt|proc|sys)(\/|$)/;

/**
 * Returns the cache key for container self-test results. The key is a hash of everything that determines
 * whether containers work in the folder: the programs, the kernel and its settings, the user's ids and
 * privileges, the mounts, and the build of kubelab.
 */
export function computeFingerprint(
  host: Pick<CommandHost, 'root' | 'node' | 'version'>,
  folder: string,
): string {
  const inRoot = (path: string) => `${host.root}/${path}`;
  const files = [
    ...systemPath.split(':').flatMap((bin) => programs.map((name) => `${bin}/${name}`)),
    ...kubelabPrograms.map(inRoot),
    ...kubelabScripts
      .map(inRoot)
      .flatMap((scriptFolder) => readdirSync(scriptFolder).map((name) => `${scriptFolder}/${name}`)),
    bundledUnsharePath,
    host.node,
    `/var/lib/systemd/linger/${currentUser().name}`,
  ];
  const realFolder = realpathSync(folder);
  const mounts = readLines('/proc/self/mounts').filter((line) => {
    const [, target = ''] = line.split(' ');
    return target === '/' || sharedFolderPattern.test(target) || `${realFolder}/`.startsWith(`${target}/`);
  });
  const facts = [
    [host.version, release(), version(), arch(), realFolder],
    files.map((path) => [path, readFileStamp(path)]),
    settingFiles.map(readLines),
    readLines('/proc/self/status').filter((line) => privilegeFields.test(line)),
    mounts,
  ];
  return createHash('sha256').update(JSON.stringify(facts)).digest('hex');
}

/** Package managers preserve a file's mtime, so its ctime is included too. */
function readFileStamp(path: string): number[] {
  try {
    const { size, mtimeMs, ctimeMs } = statSync(path);
    return [size, mtimeMs, ctimeMs];
  } catch {
    return []; // The file does not exist.
  }
}

function readLines(path: string): string[] {
  try {
    return readFileSync(path, 'utf8').split('\n');
  } catch {
    return []; // This system has no such setting.
  }
}
