// Tests that a fault which needs a missing kernel feature does not disable the others.
import type { Node, Pod } from '@kubelab/api';
import { packetFilterCondition } from '@kubelab/network-policy';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, type World } from '@kubelab/world';
import t, { type Test } from 'tap';
import { PodFaults } from '../src/index.js';

const realWorld = createRealWorld({ host: 'kube-proxy-test' });
const sides = { from: { namespace: 'default', name: 'app' }, to: { namespace: 'default', name: 'db' } };
const node: Node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1' },
  spec: { podCIDR: '10.64.1.0/24' },
  status: { conditions: [{ type: packetFilterCondition, status: 'True' }] },
};
const pods = [sides.from, sides.to].map(
  (metadata, index): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: { nodeName: 'node-1', containers: [] },
    status: { podIP: `10.64.1.${index + 2}` },
  }),
);
const faults = [
  { id: 'partition', fault: { kind: 'podPartition', ...sides } },
  { id: 'loss', fault: { kind: 'podLink', ...sides, lossRate: 0.25 } },
  { id: 'reset', fault: { kind: 'podLink', ...sides, reset: true } },
  { id: 'delay', fault: { kind: 'podDelay', ...sides, delayMs: 10 } },
] as const;

/** Injects the faults one by one, with an `nft` that rejects some expressions. */
async function injectWithout(t: Test, missingExpressions: RegExp) {
  const [checks, loadedRules]: [string[], string[]] = [[], []];
  const run: World['processes']['run'] = async ({ args, stdin }) => {
    const rules = Buffer.from(stdin ?? []).toString();
    const isRejected = missingExpressions.test(rules);
    if (args.includes('--check')) checks.push(rules);
    else if (!isRejected) loadedRules.push(rules);
    const stderr = Buffer.from(isRejected ? 'Error: Could not process rule: No such file or directory' : '');
    return { exitCode: Number(isRejected), signal: null, stdout: new Uint8Array(), stderr, timedOut: false };
  };
  const world = { ...realWorld, processes: { ...realWorld.processes, run } };
  const noop = () => undefined;
  const podSource = { start: noop, stop: noop, addHandlers: noop, list: () => pods, synced: true };
  const podFaults = new PodFaults({
    world,
    telemetry: silentTelemetry(world, 'kube-proxy', 'test'),
    nodeName: 'node-1',
    nodes: { get: () => node, addHandlers: noop },
    createPodInformer: () => ({ ...podSource, whenSynced: async () => undefined }),
    watch: undefined,
  });
  t.teardown(() => podFaults.stop());
  for (const index of faults.keys()) await podFaults.set(faults.toReversed().slice(0, index + 1));
  t.strictSame(checks, [...new Set(checks)], 'each feature is checked once');
  t.match(loadedRules.join(), `meta random < ${2 ** 30} counter drop`);
  t.match(loadedRules.join(), /@\w+to4 counter drop/, 'the partition is in effect');
  for (const { shortfall, warnings } of podFaults.list()) t.equal(shortfall, warnings[0]);
  return podFaults
    .list()
    .flatMap(({ id, warnings = [] }) => warnings.map((text) => `${id}: ${text.split(': ').at(-1)}`));
}

t.test('on LinuxKit, all faults work', async (t) => {
  t.strictSame(await injectWithout(t, /\b(numgen|fib) /), []);
});

t.test('only the fault that needs a missing feature has a warning', async (t) => {
  t.strictSame(await injectWithout(t, /\bfwd /), ['delay: the kernel lacks CONFIG_NFT_FWD_NETDEV']);
  t.strictSame(await injectWithout(t, /\b(fwd|reject) /), [
    'delay: the kernel lacks CONFIG_NFT_FWD_NETDEV',
    'reset: the kernel lacks CONFIG_NFT_REJECT_INET',
  ]);
});
