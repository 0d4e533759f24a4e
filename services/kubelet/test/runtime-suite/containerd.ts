import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { missingPrograms } from '@kubelab/world/missing-programs';
import { writeAppImage } from './app-image.js';
import { writeOciLayout } from './oci-layout.js';

const startTimeoutMs = 30_000;
const cniPluginDirectory = '/usr/lib/cni';
const busyboxPath = '/bin/busybox';
/** Programs that the test needs, with their Debian packages. */
const requiredPackages = {
  '/usr/bin/containerd': 'containerd',
  [`${cniPluginDirectory}/ptp`]: 'containernetworking-plugins',
  [busyboxPath]: 'busybox-static',
};

/** Lists the prerequisites of the containerd tests that this machine lacks: root and Debian packages. */
export function missingContainerdPrerequisites(): string[] {
  const missingPackages = Object.entries(requiredPackages).flatMap(([path, name]) =>
    existsSync(path) ? [] : [name],
  );
  if (missingPrograms('runc') !== undefined) missingPackages.push('runc');
  return process.getuid?.() === 0 ? missingPackages : ['root', ...missingPackages];
}

/** Whether the installed containerd has at least this version, such as `2.2`. */
export function hasContainerd(version: string): boolean {
  const [installedVersion = ''] =
    /\d+\.\d+/.exec(execFileSync('containerd', ['--version'], { encoding: 'utf8' })) ?? [];
  return installedVersion.localeCompare(version, 'en', { numeric: true }) >= 0;
}

export interface Containerd {
  readonly socket: string;
  stop(): Promise<void>;
}

/**
 * Starts a dedicated containerd for the runtime test suite and imports the test images. Pod IPs are allocated
 * from `podCidr`.
 */
export async function startContainerd(directory: string, podCidr: string): Promise<Containerd> {
  const pathTo = (name: string) => join(directory, name);
  const socket = pathTo('containerd.sock');
  mkdirSync(pathTo('cni'), { recursive: true });
  const ipam = { type: 'host-local', dataDir: pathTo('ipam'), ranges: [[{ subnet: podCidr }]] };
  const ptpPlugin = { type: 'ptp', ipam: { ...ipam, routes: [{ dst: '0.0.0.0/0' }] } };
  // A host with Docker drops forwarded packets by default. The `firewall` CNI plugin lets pod traffic
  // through.
  const cniConfig = { cniVersion: '0.4.0', name: 'kubelab', plugins: [ptpPlugin, { type: 'firewall' }] };
  writeFileSync(pathTo('cni/10-kubelab.conflist'), JSON.stringify(cniConfig));
  const criSection = 'plugins."io.containerd.grpc.v1.cri"';
  const config = [
    `version = 2\nroot = "${pathTo('root')}"\nstate = "${pathTo('state')}"`,
    `[grpc]\naddress = "${socket}"`,
    `[${criSection}]\nsandbox_image = "docker.io/library/pause:latest"\nrestrict_oom_score_adj = true\ndisable_apparmor = true`,
    // Make older versions match the defaults of containerd 2.
    'enable_unprivileged_ports = true\nenable_unprivileged_icmp = true',
    `[${criSection}.cni]\nbin_dir = "${cniPluginDirectory}"\nconf_dir = "${pathTo('cni')}"`,
  ];
  writeFileSync(pathTo('config.toml'), `${config.join('\n')}\n`);
  const daemon = spawn('containerd', ['--config', pathTo('config.toml'), '--log-level', 'warn'], {
    stdio: 'ignore',
  });
  const daemonExit = new Promise((resolve) => daemon.once('exit', resolve));
  for (let waitedMs = 0; !existsSync(socket); waitedMs += 50) {
    if (waitedMs > startTimeoutMs || daemon.exitCode !== null) throw new Error('containerd did not start');
    await sleep(50);
  }
  try {
    importImages(directory, socket);
  } catch (error) {
    daemon.kill();
    throw error;
  }
  return {
    socket,
    stop: async () => {
      daemon.kill();
      await daemonExit;
    },
  };
}

function importImages(directory: string, socket: string): void {
  const applets = execFileSync(busyboxPath, ['--list'], { encoding: 'utf8' }).trim().split('\n');
  // busybox lacks these programs, or has only limited versions.
  const hostBinaries = ['/usr/bin/perl', '/usr/bin/pgrep', '/usr/bin/ps', '/usr/bin/stty', '/usr/bin/tar'];
  const appletPaths = applets
    .map((name) => `usr/bin/${name}`)
    .filter((path) => !hostBinaries.includes(`/${path}`));
  const baseLayer = {
    programs: [busyboxPath, ...hostBinaries],
    symlinks: Object.fromEntries(appletPaths.map((path) => [path, busyboxPath])),
    files: {
      'etc/passwd': 'root:x:0:0:root:/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n',
      'etc/group': 'root:x:0:\n',
    },
  };
  const env = ['PATH=/usr/local/bin:/usr/bin:/bin'];
  const imageConfigs = {
    busybox: { Env: env, Cmd: ['sh'] },
    pause: { Env: env, Entrypoint: ['sh', '-c', 'while :; do sleep 3600 & wait; done'] },
    node: { Env: env, Entrypoint: [process.execPath] },
    greeting: { Env: [...env, 'GREETING=hello'], Entrypoint: ['sh', '-c', 'echo "image: $GREETING $0 $*"'] },
  };
  for (const [name, config] of Object.entries(imageConfigs)) {
    const layers = [baseLayer, ...(name === 'node' ? [{ programs: [process.execPath] }] : [])];
    writeOciLayout(join(directory, 'images', name), { tag: 'latest', config, layers });
  }
  writeAppImage(join(directory, 'images', 'app'));
  for (const name of [...Object.keys(imageConfigs), 'app']) {
    const layoutDirectory = join(directory, 'images', name);
    execFileSync('tar', ['-cf', `${layoutDirectory}.tar`, '-C', layoutDirectory, '.']);
    const baseNameArgs = ['--base-name', `docker.io/library/${name}`];
    execFileSync('ctr', [
      '-a',
      socket,
      '-n',
      'k8s.io',
      'images',
      'import',
      ...baseNameArgs,
      `${layoutDirectory}.tar`,
    ]);
  }
}
