// Verifies the expected effects of a fault (a row of table.ts) on plain Linux, without kubelab. It uses a
// client, a router and a server in three network namespaces.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mustRun } from '../run.js';
import { observeFault, peerArgs, startPeer } from './peer.js';
import type { ConnectionOutcomes, ContractRow, HostFailure } from './table.js';

const subnets = { client: '192.0.2', server: '198.51.100' };
const nftRuleCommand = (rule: string) =>
  `nft 'table ip fault { chain c { type filter hook forward priority 0; ${rule}; }; }'`;

const routerCommands: Readonly<Record<NonNullable<HostFailure['router']>, string>> = {
  dropsAll: nftRuleCommand('drop'),
  dropsReplies: nftRuleCommand('iifname server drop'),
  dropsSome: nftRuleCommand('numgen random mod 50 == 0 drop'),
  resets: nftRuleCommand('tcp flags & psh != 0 reject with tcp reset'),
  hasNoRoute: `ip route add unreachable ${subnets.server}.2`,
};

const netnsFlag = ({ pid }: ChildProcess) => `--net=/proc/${pid}/ns/net`;
const runOnHost = (host: ChildProcess, script: string) =>
  mustRun('nsenter', [netnsFlag(host), 'sh', '-ec', script]);

export async function observeOnHosts(row: ContractRow): Promise<ConnectionOutcomes | undefined> {
  const childProcesses: ChildProcess[] = [];
  const startProcess = async (...command: string[]) => {
    const { child, readLine } = startPeer(command);
    childProcesses.push(child);
    await readLine();
    return child;
  };
  // A host is an idle process that keeps a network namespace alive. It prints one line when it is ready.
  const createHost = () =>
    startProcess('unshare', '--net', 'sh', '-c', 'ip link set lo up; echo 0; exec cat');
  /**
   * Connects a new host to the router, and returns the command that runs the test client or server on that
   * host.
   */
  const attachHost = async (router: ChildProcess, side: keyof typeof subnets) => {
    const host = await createHost();
    await runOnHost(
      router,
      `ip link add name ${side} up type veth peer name eth0 netns ${host.pid}; ip addr add ${subnets[side]}.1/24 dev ${side}`,
    );
    await runOnHost(
      host,
      `ip link set eth0 up; ip addr add ${subnets[side]}.2/24 dev eth0; ip route add default via ${subnets[side]}.1 onlink dev eth0`,
    );
    return ['nsenter', netnsFlag(host), process.execPath, ...peerArgs, side];
  };
  try {
    const router = await createHost();
    await runOnHost(router, 'echo 1 >/proc/sys/net/ipv4/ip_forward');
    const server = await startProcess(...(await attachHost(router, 'server')));
    const { router: routerAction, server: signal, reboots } = row.linuxEquivalent;
    const applyRouterFault = () =>
      runOnHost(router, routerAction === undefined ? ':' : routerCommands[routerAction]);
    const [view] = await observeFault(row, {
      clientCommand: [...(await attachHost(router, 'client')), `${subnets.server}.2`],
      inject: async () => {
        // For a power loss, the router drops packets first, so that the client never sees the server's
        // sockets close.
        if (reboots) await applyRouterFault();
        if (signal !== undefined) server.kill(signal);
        if (signal === 'SIGKILL') await once(server, 'exit');
        if (!reboots) await applyRouterFault();
      },
      heal: async () => {
        server.kill('SIGCONT');
        if (reboots) await runOnHost(router, 'ip link del server').then(() => attachHost(router, 'server'));
        await runOnHost(router, 'nft flush ruleset');
      },
    });
    return view;
  } finally {
    for (const child of childProcesses) child.kill('SIGKILL');
  }
}
