// Tests how the namespace runtime sets up and removes pod network addresses and firewall rules.

import { silentTelemetry } from '@kubelab/telemetry';
import t from 'tap';
import { MasqueradeReconciler } from '../../src/node/masquerade.js';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { findPacketFilterProblem } from '../../src/runtime/namespace/network/packet-filter.js';
import { removePodNetwork, setUpPodNetwork } from '../../src/runtime/namespace/network/pod-network.js';
import { world } from '../cluster.js';
import { killHosts, networkOf, startMachine } from './network-lab.js';
import { runScript } from './run-script.js';

/** Lists the addresses, routes and firewall rules of a machine. */
const listNetworkScript = `ip -o addr show scope global; ip route show table all; nft list ruleset
  iptables -S 2>/dev/null; iptables -t nat -S 2>/dev/null; :`;

const skipReason =
  (await findNamespaceRuntimeProblems(world)).at(0) ?? (await findPacketFilterProblem(world));
if (skipReason !== undefined) t.pass(t.name, { skip: `needs namespaces and nftables: ${skipReason}` });
else {
  t.test('stopping an old cluster does not affect a new one with the same addresses', async (t) => {
    t.teardown(killHosts);
    const machine = await startMachine('machine');
    // Ignore link-local addresses, because Linux adds them asynchronously.
    const linkLocalLines = /^.*\bfe80::.*\n?/gm;
    const dumpNetwork = async () =>
      (await runScript(machine.world, listNetworkScript)).replace(linkLocalLines, '');
    // `networkOf` returns the pod network of node 1, named kl-00000001, with pod CIDR 10.94.1.0/24 and the
    // given Service CIDR.
    const network = { ...networkOf(1, '10.95.0.0/16'), ipv6Cidr: 'fd00:0:0:1::/64' };
    await setUpPodNetwork(machine.world, network);
    for (const table of ['ip kubelab_10.94.1.0', 'ip6 kubelab_10.94.1.0', 'ip kube-proxy_10.94.1.1'])
      await runScript(machine.world, `nft add table ${table}`);
    const initialDump = await dumpNetwork();
    t.match(initialDump, /kl-00000001-out/);
    // Remove the network of an old cluster, which has the same addresses but another name. Its data folder
    // has survived a crash of the machine.
    await removePodNetwork(machine.world, { ...network, name: 'kl-0000000f' });
    t.equal(await dumpNetwork(), initialDump);
    await removePodNetwork(machine.world, network);
    t.notMatch(await dumpNetwork(), /kl-|10\.94|10\.95|fd00/);
  });

  t.test('the masquerade rule is restored after nft flush ruleset', async (t) => {
    t.teardown(killHosts);
    const machine = await startMachine('machine');
    const { log } = silentTelemetry(world, 'kubelet', 'test');
    const reconciler = new MasqueradeReconciler({
      world: machine.world,
      log,
      network: networkOf(1, '10.95.0.0/16'),
    });
    const waitForMasqueradeRule = async () => {
      for (;;) {
        const rules = await runScript(machine.world, 'nft list ruleset');
        if (rules.includes('masquerade')) return rules;
        await world.timers.sleep(20);
      }
    };
    reconciler.start();
    const initialRules = await waitForMasqueradeRule();
    await runScript(machine.world, 'nft flush ruleset');
    t.equal(await waitForMasqueradeRule(), initialRules);
    await reconciler.stop();
    t.equal(
      await runScript(machine.world, 'nft list ruleset'),
      initialRules,
      'the rule remains after the reconciler stops',
    );
  });
}
