import type { NetworkPolicy, Node, Pod } from '@kubelab/api';
import { PolicyIndex } from '@kubelab/network-policy';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, type World } from '@kubelab/world';
import t from 'tap';
import { PacketFilter } from '../src/policy/packet-filter.js';

const realWorld = createRealWorld({ host: 'kube-proxy-test' });
const { log } = silentTelemetry(realWorld, 'kube-proxy', 'test');

/** Returns a Node whose NetworkPolicies condition says whether it can filter packets. */
const createNode = (status: 'True' | 'False'): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1' },
  spec: { podCIDR: '10.244.1.0/24' },
  status: {
    addresses: [{ type: 'InternalIP', address: '192.0.2.1' }],
    conditions: [{ type: 'NetworkPolicies', status }],
  },
});
const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'db', namespace: 'default' },
  spec: { nodeName: 'node-1', containers: [] },
  status: { podIP: '10.244.1.2' },
};
const denyAllIngress: NetworkPolicy = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny', namespace: 'default' },
  spec: { podSelector: {}, policyTypes: ['Ingress'] },
};

/**
 * A filter with the given policies, which records the commands that it runs. Each command exits with the next
 * of `exitCodes`, or 0.
 */
function createFilter(policies: NetworkPolicy[], localNode: Node, exitCodes: number[] = []) {
  const commands: string[] = [];
  const world: World = {
    ...realWorld,
    processes: {
      ...realWorld.processes,
      run: async ({ command, stdin }) => {
        commands.push(`${command} ${new TextDecoder().decode(stdin).trim()}`);
        const noOutput = new Uint8Array();
        return {
          exitCode: exitCodes.shift() ?? 0,
          signal: null,
          stdout: noOutput,
          stderr: noOutput,
          timedOut: false,
        };
      },
    },
  };
  const filter = new PacketFilter({
    world,
    log,
    nodeName: 'node-1',
    nodes: { get: () => localNode, addHandlers: () => undefined },
    policies: {
      synced: true,
      nodes: () => [localNode],
      onChange: () => undefined,
      currentIndex: () =>
        policies.length === 0 ? undefined : new PolicyIndex({ policies, pods: [pod], namespaces: [] }),
    },
  });
  /** Syncs the policies, waits for `expectedCount` commands, and returns the commands since the last call. */
  const apply = async (expectedCount: number) => {
    filter.scheduleSync();
    for (let turn = 0; turn < 1_000 && commands.length < expectedCount; turn += 1)
      await realWorld.timers.sleep(5);
    await realWorld.timers.sleep(60);
    return commands.splice(0);
  };
  return { filter, apply };
}

t.test('the nftables table exists only while there are NetworkPolicies', async (t) => {
  const policies = [denyAllIngress];
  const { filter, apply } = createFilter(policies, createNode('True'));
  t.teardown(() => filter.stop());
  const [firstCommand = '', ...otherCommands] = await apply(1);
  t.match(firstCommand, /^nft add table ip kubelab_10\.244\.1\.0\ndelete table [\s\S]* drop\n/);
  t.strictSame(otherCommands, []);
  t.strictSame(await apply(0), [], 'nothing has changed');
  policies.pop();
  t.strictSame(await apply(1), ['nft add table ip kubelab_10.244.1.0\ndelete table ip kubelab_10.244.1.0']);
  t.strictSame(await apply(0), [], 'the table is not deleted again');
});

t.test('after a failure, the whole table is written again', async (t) => {
  const { filter, apply } = createFilter([denyAllIngress], createNode('True'), [1]);
  t.teardown(() => filter.stop());
  const [failedCommand, retriedCommand] = await apply(2);
  t.ok(failedCommand);
  t.equal(retriedCommand, failedCommand);
});

t.test('policies are not written on a node that cannot filter packets', async (t) => {
  const { filter, apply } = createFilter([denyAllIngress], createNode('False'));
  t.teardown(() => filter.stop());
  t.strictSame(await apply(0), []);
});
