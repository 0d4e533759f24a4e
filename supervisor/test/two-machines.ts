import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Test } from 'tap';

/** The script that makes the pod and Service ranges unreachable in a container. */
export const blockRangesScript = fileURLToPath(new URL('../../../deploy/close-ranges.sh', import.meta.url));

export async function createNetworkNamespace(t: Test) {
  const namespaceProcess = spawn('unshare', [
    '--net',
    'sh',
    '-c',
    'echo 1 >/proc/sys/net/ipv4/ip_forward; echo; read _',
  ]);
  t.teardown(() => namespaceProcess.kill());
  await once(namespaceProcess.stdout, 'data');
  const nsenterFlag = `--net=/proc/${namespaceProcess.pid}/ns/net`;
  const run = (commands: string) =>
    execFileSync('nsenter', [nsenterFlag, 'bash', '-ec', commands], { encoding: 'utf8', stdio: 'pipe' });
  return { pid: namespaceProcess.pid, nsenterFlag, run };
}

/**
 * Creates two network namespaces that act as machines. Their default route leads to a router that counts and
 * drops every outbound packet.
 */
export async function createTwoMachines(t: Test) {
  const [router, firstMachine, secondMachine] = await Promise.all([
    createNetworkNamespace(t),
    createNetworkNamespace(t),
    createNetworkNamespace(t),
  ]);
  router.run(`ip link add lan up type bridge; ip addr add 192.0.2.254/24 dev lan
    ip link add out up type bridge; ip route add default dev out
    nft 'table ip test { chain out { type filter hook forward priority 0; oifname "out" counter drop; }; }'`);
  for (const [at, { pid, run }] of [firstMachine, secondMachine].entries()) {
    router.run(`ip link add port${at} up master lan type veth peer name eth0 netns ${pid}`);
    run(`ip link set lo up; ip link set eth0 up; ip addr add 192.0.2.${at + 1}/24 dev eth0
      ip route add default via 192.0.2.254`);
  }
  const readPacketCount = () => Number(/packets (\d+)/.exec(router.run('nft list table ip test'))?.[1]);
  /** Sends a datagram to each address, and returns how many leaked to the router's external interface. */
  const countLeaksFrom = ({ run }: typeof firstMachine, addresses: readonly string[]) => {
    const countBefore = readPacketCount();
    run(addresses.map((address) => `echo >/dev/udp/${address}/9 || :`).join('\n'));
    return readPacketCount() - countBefore;
  };
  // The bridge's ports need a moment before they start forwarding. Each connection attempt waits for that,
  // and is then refused.
  for (const [{ run }, lastOctet] of [
    [firstMachine, 2],
    [firstMachine, 254],
    [secondMachine, 254],
  ] as const)
    run(`echo >/dev/tcp/192.0.2.${lastOctet}/9 || :`);
  const countLeaks = (...addresses: readonly string[]) => countLeaksFrom(firstMachine, addresses);
  return { router, firstMachine, secondMachine, countLeaks, countLeaksFrom };
}

/**
 * Changes the router's counter to count only packets for 10.0.0.0/8, including the ICMP errors that the
 * router itself sends.
 */
export function includeIcmpErrorsInLeaks(router: { run(commands: string): string }): void {
  router.run(`nft 'delete table ip test; table ip test { chain out {
    type filter hook postrouting priority 0; oifname "out" ip daddr 10.0.0.0/8 counter drop; }; }'`);
}

export const readProjectFile = (path: string) =>
  readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

/** Returns commands that apply the sysctls of a compose file. */
export function sysctlCommandsOf(path: string): string {
  const settings = [...readProjectFile(path).matchAll(/net\.ipv4\.(\w+): "(\d+)"/g)];
  return settings.map(([, name, value]) => `echo ${value} >/proc/sys/net/ipv4/${name}`).join('\n');
}
