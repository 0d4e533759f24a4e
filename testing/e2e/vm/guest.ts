import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../src/cluster.js';
import { ensureCached } from '../src/foreign-clients.js';
import { writeOciLayout } from '../src/machine-images.js';
import { mustRun, runInBackground, until } from '../src/run.js';

const scriptsFolder = join(root, 'testing/e2e/vm');
const waitOptions = { timeoutMs: 900_000 };
const guestCheckout = '/home/ann/kubelab';
export const smallClusterConfig = ({ members }: { members: number }) => `apiVersion: kubelab.dev/v1
kind: Cluster
members: ${members}
apiservers: 1
schedulers: 1
controllerManagers: 1
nodes: 1
without: [dns, chaos, history, dashboard, cloud-controller-manager]
`;

/** Runs a bash script in the guest's checkout. Returns stdout and stderr, and rejects if a command fails. */
export type Shell = (script: string) => Promise<string>;

/**
 * A running Debian 13 virtual machine with cgroup v2, systemd and AppArmor. "ann" is its unprivileged user.
 */
export interface Guest {
  /** `prelude` runs before each script. */
  shell(user: 'root' | 'ann', prelude?: string): Shell;
  stop(): Promise<void>;
}

const readIfExists = (path: string) => (existsSync(path) ? readFileSync(path, 'utf8') : '');

export function readConsoleTail(workDirectory: string): string {
  return readIfExists(join(workDirectory, 'console.log')).slice(-3_000);
}

/** Returns the cached result of the suite's build-guest.sh. Callers must not modify its files. */
export async function ensureGuestRootFilesystem(suite: 'vm' | 'arm64'): Promise<string> {
  const buildScript = join(root, 'testing/e2e', suite, 'build-guest.sh');
  const hash = createHash('sha256').update(readFileSync(buildScript)).digest('hex').slice(0, 12);
  const cacheDirectory = await ensureCached(`${suite}-guest-${hash}`, async (directory) => {
    await mustRun('unshare', ['--mount', 'bash', buildScript, join(directory, 'root')], waitOptions);
  });
  return join(cacheDirectory, 'root');
}

/** Writes the files that the guest gets besides Debian: Node.js, kubelab with its image, and a pod image. */
async function writeFiles(overlayFolder: string, image: string): Promise<void> {
  const checkoutCopy = join(overlayFolder, guestCheckout);
  mkdirSync(checkoutCopy, { recursive: true });
  cpSync(process.execPath, join(overlayFolder, 'usr/local/bin/node'));
  const containerId = (await mustRun('docker', ['create', '--pull=never', image], waitOptions)).trim();
  await mustRun('docker', ['cp', `${containerId}:/kubelab/.`, checkoutCopy], waitOptions).finally(() =>
    mustRun('docker', ['rm', containerId]),
  );
  for (const path of ['kubelab', 'docker-compose.yml', 'deploy/compose/rights.yml']) {
    cpSync(join(root, path), join(checkoutCopy, path));
  }
  await mustRun('docker', ['save', '--output', join(checkoutCopy, 'image.tar'), image], waitOptions);
  writeFileSync(join(checkoutCopy, '.env'), `KUBELAB_IMAGE=${image}\nKUBELAB_TIMINGS=kubernetes\n`);
  writeFileSync(join(checkoutCopy, 'small.yaml'), smallClusterConfig({ members: 1 }));
  const applets = ['sh', 'cat', 'cp', 'httpd', 'mkdir', 'sleep', 'tail'];
  const links = Object.fromEntries(applets.map((name) => [`bin/${name}`, 'busybox']));
  const webFiles = { 'www/index.html': 'hello\n' };
  writeOciLayout(join(checkoutCopy, 'pod-image'), {
    'tools:1': { programs: ['/bin/busybox'], links, files: webFiles, config: {} },
  });
}

/**
 * Boots the VM. `workDirectory` is an empty directory on the same file system as the download cache. `image`
 * names the kubelab image in the host's Docker engine.
 */
export async function bootGuest({
  workDirectory,
  image,
}: {
  workDirectory: string;
  image: string;
}): Promise<Guest> {
  const [debianRoot] = await Promise.all([
    ensureGuestRootFilesystem('vm'),
    writeFiles(join(workDirectory, 'files'), image),
  ]);
  mkdirSync(join(workDirectory, 'shared'));
  const consoleLog = join(workDirectory, 'console.log');
  const bootScript = 'exec bash "$0" "$1" "$2" >"$3" 2>&1';
  const vmProcess = runInBackground('sh', [
    '-c',
    bootScript,
    join(scriptsFolder, 'boot.sh'),
    debianRoot,
    workDirectory,
    consoleLog,
  ]);
  let jobCount = 0;
  return {
    stop: vmProcess.stop,
    shell:
      (user, prelude = '') =>
      async (script) => {
        jobCount += 1;
        // Scripts reach the VM through a shared folder: the guest runs each .job file, and writes .out and
        // .code files.
        const jobPath = join(workDirectory, `shared/${jobCount}.${user}`);
        writeFileSync(jobPath, ['set -e -o pipefail', `cd ${guestCheckout}`, prelude, script].join('\n'));
        renameSync(jobPath, `${jobPath}.job`);
        const readExitCode = async () => readIfExists(`${jobPath}.code`).trim() || undefined;
        const code = await until('the script exits', readExitCode, waitOptions).catch(
          () => `a timeout. The console shows:\n${readConsoleTail(workDirectory)}`,
        );
        if (code !== '0')
          throw new Error(`${script}\nfailed with ${code}\n${readIfExists(`${jobPath}.out`)}`);
        return readIfExists(`${jobPath}.out`);
      },
  };
}
