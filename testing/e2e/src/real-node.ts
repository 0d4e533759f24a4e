import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from './cluster.js';
import { writeOciLayout } from './machine-images.js';
import { type BackgroundCommand, mustRun, runInBackground, until } from './run.js';

const timeoutMs = 120_000;
const busyboxPath = '/bin/busybox';
const cniPluginFolder = '/usr/lib/cni';
/** Files that the node needs, with the Debian package or the feature that provides each file. */
const requiredFiles = {
  '/usr/bin/containerd': 'containerd',
  '/usr/sbin/iptables': 'iptables',
  [`${cniPluginFolder}/ptp`]: 'containernetworking-plugins',
  [busyboxPath]: 'busybox-static',
  '/sys/fs/cgroup/memory/tasks': 'cgroup v1',
};

/** The only container image on the node. It also serves as the pause image, because no registry is used. */
export const nodeImage = 'kubelab.test/busybox:1';

/** Lists the prerequisites of `startRealNode` that this machine lacks. */
export function missingNodePrerequisites(): string[] {
  const missing = Object.entries(requiredFiles).flatMap(([path, name]) => (existsSync(path) ? [] : [name]));
  // Both folders are on the node's PATH.
  return ['/usr/sbin/runc', '/usr/bin/runc'].some(existsSync) ? missing : [...missing, 'runc'];
}

/**
 * A sandboxed node with containerd and upstream Kubernetes binaries. The sandbox (see testing/e2e/real-node)
 * prevents changes to the host.
 */
export interface RealNode {
  /** The id of a process in the node's network namespace. */
  readonly pid: number;
  /** Runs a shell command as root, and returns its output. */
  shell(command: string): Promise<string>;
  /**
   * Starts a program that keeps running. Its output is in /var/log/NAME.log, and its PID in /run/NAME.pid.
   */
  startDaemon(name: string, command: string): void;
  /** Replaces the systemd unit: starts the kubelet as soon as kubeadm has configured it. */
  startKubelet(): void;
  /** Returns the last lines of each daemon's log. */
  logs(): Promise<string>;
  remove(): Promise<void>;
}

/**
 * Starts the sandbox and containerd. `programFolders` contain the Kubernetes binaries. The node has no
 * network yet.
 */
export async function startRealNode(name: string, programFolders: readonly string[]): Promise<RealNode> {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-real-node-'));
  const sandboxProcess = spawn(join(root, 'testing/e2e/real-node/start.sh'), [folder, name], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const exited = once(sandboxProcess, 'exit');
  await Promise.race([once(sandboxProcess.stdout, 'data'), exited]);
  if (sandboxProcess.exitCode !== null) throw new Error('the namespaces of the node could not be made');
  const pid = childPidOf(childPidOf(sandboxProcess.pid ?? 0));
  const nsenterArgs = (command: string) => [
    '--target',
    String(pid),
    '--mount',
    '--net',
    '--uts',
    '--ipc',
    '--cgroup',
    '--pid',
    '--',
    'env',
    '-i',
    `PATH=${programFolders.join(':')}:/usr/sbin:/usr/bin:/sbin:/bin`,
    'TMPDIR=/run',
    'sh',
    '-ec',
    `for file in /sys/fs/cgroup/*/cgroup.procs; do echo 0 >$file; done; ${command}`,
  ];
  const daemons: BackgroundCommand[] = [];
  const shell = (command: string) => mustRun('nsenter', nsenterArgs(command), { timeoutMs });
  const startDaemon = (daemonName: string, command: string) =>
    void daemons.push(
      runInBackground(
        'nsenter',
        nsenterArgs(`exec >/var/log/${daemonName}.log 2>&1; echo $$ >/run/${daemonName}.pid; ${command}`),
      ),
    );
  const node: RealNode = {
    pid,
    shell,
    startDaemon,
    startKubelet: () => startDaemon('kubelet', kubeletScript),
    logs: () => shell('tail -n 30 /var/log/*.log'),
    remove: async () => {
      sandboxProcess.stdin.end();
      await exited;
      await Promise.all(daemons.map((daemonProcess) => daemonProcess.stop()));
      rmSync(folder, { recursive: true, force: true });
    },
  };
  await startContainerd(node, folder);
  return node;
}

const childPidOf = (pid: number) => Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));

/** A kubelet needs these flags on a `RealNode`, which has no systemd and shares this machine's disk. */
export const kubeletFlags = `--cgroup-driver cgroupfs --volume-plugin-dir /var/lib/kubelet/volume-plugins \\
  --fail-swap-on=false --eviction-hard 'memory.available<1Mi' --image-gc-high-threshold 100`;

const kubeletScript = `
  until [ -s /var/lib/kubelet/config.yaml ] && [ -s /var/lib/kubelet/kubeadm-flags.env ]; do sleep 0.2; done
  . /var/lib/kubelet/kubeadm-flags.env
  exec kubelet $KUBELET_KUBEADM_ARGS --config /var/lib/kubelet/config.yaml \\
    --bootstrap-kubeconfig /etc/kubernetes/bootstrap-kubelet.conf --kubeconfig /etc/kubernetes/kubelet.conf \\
    ${kubeletFlags}`;

async function startContainerd(node: RealNode, folder: string): Promise<void> {
  const criSection = 'plugins."io.containerd.grpc.v1.cri"';
  const configSections = [
    'version = 2\n[plugins."io.containerd.internal.v1.opt"]\npath = "/var/lib/containerd-opt"',
    `[${criSection}]\nsandbox_image = "${nodeImage}"\nrestrict_oom_score_adj = true\ndisable_apparmor = true`,
    `[${criSection}.cni]\nbin_dir = "${cniPluginFolder}"\nconf_template = "${join(root, 'examples/real-kubelet/cni.template')}"`,
  ];
  writeFileSync(join(folder, 'containerd.toml'), `${configSections.join('\n')}\n`);
  node.startDaemon('containerd', `rm -rf /etc/cni; exec containerd --config ${folder}/containerd.toml`);
  await writeBusyboxImage(join(folder, 'image'));
  await until('containerd answers', () => node.shell('ctr version'), { timeoutMs });
  await node.shell(`tar -cC ${folder}/image . | ctr -n k8s.io images import -`);
}

/** Writes `nodeImage` as an OCI layout. */
export async function writeBusyboxImage(folder: string): Promise<void> {
  const applets = (await mustRun(busyboxPath, ['--list'])).trim().split('\n');
  const links = Object.fromEntries(applets.map((applet) => [`sbin/${applet}`, busyboxPath]));
  const config = { Env: ['PATH=/sbin'], Cmd: ['sleep', '1000000'] };
  writeOciLayout(folder, { [nodeImage]: { programs: [busyboxPath], links, config } });
}
