import { spawn } from 'node:child_process';
import type { Duplex } from 'node:stream';
import type { Placement } from '../cluster/placement.js';
import { assetPath } from './assets.js';
import { systemPath } from './contract.js';

/** A program that still runs after this time is assumed to work. slirp4netns reports readiness sooner. */
const assumeReadyAfterMs = 2_000;
const outputBytesMax = 2_000;

/**
 * User-mode networking programs that give a network namespace outbound access, in order of preference. Both
 * name the interface tap0, as assets/init.sh does. Neither gives the cluster access to this machine's
 * loopback addresses, where the user's other programs listen.
 */
const commandBuilders: Readonly<Record<string, (pid: string, placement: Placement) => string[]>> = {
  slirp4netns: (pid) => [
    'slirp4netns',
    '--configure',
    '--mtu=65520',
    '--disable-host-loopback',
    '--ready-fd=3',
    pid,
    'tap0',
  ],
  pasta: (pid, placement) => {
    const pastaCommand = [
      ...'pasta --foreground --quiet --config-net --ns-ifname tap0 --no-map-gw'.split(' '),
      ...'--address 10.0.2.100 --netmask 24 --gateway 10.0.2.2 -t none -u none -T none -U none'.split(' '),
      // Otherwise root's pasta becomes the user nobody, who may not enter the namespaces.
      ...(process.getuid?.() === 0 ? ['--runas', '0'] : []),
    ];
    if (placement === 'user-namespace') return [...pastaCommand, pid];
    const namespaceFileWrapper = ['unshare', '--mount', '/bin/sh', assetPath('with-network-file.sh'), pid];
    // The wrapper provides the network namespace as the file /tmp/net. AppArmor does not let pasta watch that
    // file's directory to know when to quit, so the launcher script way-out.sh stops pasta.
    return [
      ...namespaceFileWrapper,
      ...pastaCommand,
      '--netns-only',
      '--no-netns-quit',
      '--netns',
      '/tmp/net',
    ];
  },
};

/**
 * Connects the network namespace of a process with other networks, until this process exits. Returns
 * undefined, or the reason if that is not possible. The reason is '' if no such program is installed.
 */
export async function startOutboundNetwork(pid: number, placement: Placement): Promise<string | undefined> {
  const failureReasons: string[] = [];
  for (const [name, buildCommand] of Object.entries(commandBuilders)) {
    const failure = await startProgram(buildCommand(String(pid), placement));
    if (failure === undefined) return undefined;
    if (!/not found/.test(failure)) failureReasons.push(`${name}: ${failure}`);
  }
  return failureReasons.join('; ');
}

/** Resolves to undefined once the program is ready, or to the reason why it failed. */
function startProgram(command: readonly string[]): Promise<string | undefined> {
  return new Promise((resolve) => {
    const child = spawn('/bin/sh', [assetPath('way-out.sh'), ...command], {
      env: { PATH: systemPath, LC_ALL: 'C' },
      cwd: '/',
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe', 'pipe', 'pipe'],
    });
    let output = '';
    child.stderr?.on('data', (chunk: Buffer) => {
      output = `${output}${chunk.toString('utf8')}`.slice(-outputBytesMax);
    });
    const onReady = () => resolve(undefined);
    const readyTimer = setTimeout(onReady, assumeReadyAfterMs);
    (child.stdio[3] as Duplex).once('data', onReady);
    child.once('error', (error) => resolve(error.message));
    child.once('close', (code) => resolve(output.trim().split('\n').at(-1) || `exit code ${code}`));
    child.once('exit', () => clearTimeout(readyTimer));
  });
}
