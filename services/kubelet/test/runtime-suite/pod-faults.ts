import assert from 'node:assert/strict';
import type { Node, Pod } from '@kubelab/api';
import { PodFaults } from '@kubelab/kube-proxy';
import { faultNames, packetFilterCondition } from '@kubelab/network-policy';
import { silentTelemetry } from '@kubelab/telemetry';
import type { Test } from 'tap';
import { world } from '../cluster.js';
import type { Probe } from './prober.js';
import { runScript } from './run-script.js';

const allowedTimeoutMs = 30_000;
const blockedTimeoutMs = 200;

/** The running pods and nodes that namespace-policies.test.ts provides to `testPodFaults`. */
export interface PodNetworks {
  /** The first four pods must be x/a, x/b, x/c and y/a (namespace/name), placed alternately on two nodes. */
  readonly pods: readonly Pod[];
  readonly nodes: readonly { readonly name: string; readonly podCidr: string }[];
  probe(from: Pod, probes: readonly Probe[]): Promise<readonly boolean[]>;
}

function createPodFaults({ name, podCidr }: PodNetworks['nodes'][number], pods: readonly Pod[]): PodFaults {
  const node: Node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    spec: { podCIDR: podCidr },
    status: { conditions: [{ type: packetFilterCondition, status: 'True' }] },
  };
  const noop = () => undefined;
  return new PodFaults({
    world,
    telemetry: silentTelemetry(world, 'kube-proxy', name),
    nodeName: name,
    nodes: { get: () => node, addHandlers: noop },
    createPodInformer: () => ({
      start: noop,
      stop: noop,
      addHandlers: noop,
      list: () => [...pods],
      synced: true,
      whenSynced: async () => undefined,
    }),
    watch: undefined,
  });
}

/**
 * Tests the delays and partitions that kube-proxy injects between pods, with real packets. Probes with
 * `isKept` reuse an established TCP connection.
 */
export async function testPodFaults(t: Test, { pods, nodes, probe }: PodNetworks): Promise<void> {
  const [podA, podB, podC, unaffectedPod] = pods;
  assert.ok(podA && podB && podC && unaffectedPod);
  const faultInjectors = nodes.map((node) => createPodFaults(node, pods));
  t.teardown(() => Promise.all(faultInjectors.map((proxy) => proxy.stop())));
  const setFaults = (...faults: Parameters<PodFaults['set']>[0]) =>
    Promise.all(faultInjectors.map((proxy) => proxy.set(faults)));
  const probePods = (from: Pod, targets: readonly Pod[], options: Partial<Probe>) =>
    probe(
      from,
      targets.map(({ status }) => ({
        address: status?.podIP ?? '',
        port: 80,
        protocol: 'TCP',
        waitMs: allowedTimeoutMs,
        ...options,
      })),
    );
  const selectors = { from: { namespace: 'x', name: 'a' }, to: { namespace: 'x' } };
  t.strictSame(await probePods(podA, [podB, podC], { isKept: true }), [true, true]);

  const delayMs = 150;
  // Three overlapping faults each add a third of the delay. A round trip is delayed in both directions.
  const thirdOfDelay = { ...selectors, delayMs: delayMs / 3 };
  await setFaults(
    { id: 'd1', fault: { kind: 'podDelay', ...thirdOfDelay } },
    { id: 'd2', fault: { kind: 'podDelay', ...thirdOfDelay } },
    { id: 'd3', fault: { kind: 'podLink', ...thirdOfDelay } },
  );
  t.strictSame(
    faultInjectors.flatMap((proxy) => proxy.list()[0]?.warnings),
    [],
  );
  for (const [target, options] of [
    [podB, { isKept: true }],
    [podC, {}],
    [podB, { protocol: 'UDP' }],
  ] as const) {
    const startedAtMs = performance.now();
    t.strictSame(await probePods(podA, [target], options), [true]);
    t.ok(
      performance.now() - startedAtMs > 1.5 * delayMs,
      `delays add up in both directions: ${JSON.stringify(options)}`,
    );
  }

  await setFaults({ id: 'f2', fault: { kind: 'podPartition', ...selectors } });
  t.strictSame(await probePods(podA, [unaffectedPod], {}), [true], 'a partition does not affect other pods');
  t.strictSame(await probePods(podB, [podC], {}), [true], 'pods on the same side still connect');
  t.strictSame(await probePods(podB, [podA], { protocol: 'UDP', waitMs: blockedTimeoutMs }), [false]);
  t.strictSame(
    await probePods(podA, [podB, podC], { isKept: true, waitMs: blockedTimeoutMs }),
    [false, false],
    'established connections stop',
  );
  await setFaults();
  t.strictSame(
    await probePods(podA, [podB, podC], { isKept: true }),
    [true, true],
    'the connections resume after healing',
  );

  await setFaults({ id: 'f3', fault: { kind: 'podPartition', ...selectors, oneWay: true } });
  t.strictSame(
    await probePods(podB, [podA], { isKept: true }),
    [true],
    'a one-way partition allows the reverse direction',
  );
  t.strictSame(await probePods(podA, [podB, podC], { isKept: true, waitMs: blockedTimeoutMs }), [
    false,
    false,
  ]);

  await setFaults();
  const kernelState = await runScript(world, 'nft list tables; ip -o link; ip rule', []);
  for (const name of nodes.flatMap(({ podCidr }) => Object.values(faultNames(podCidr))))
    t.notOk(kernelState.includes(name), 'healing leaves nothing in the kernel');
}
