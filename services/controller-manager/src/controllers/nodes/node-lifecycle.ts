import {
  deepEqual,
  type Lease,
  leaseKind,
  type Node,
  type NodeCondition,
  nodeKind,
  type Pod,
  podKind,
  type Taint,
  timestamp,
} from '@kubelab/api';
import { type CallContext, isNotFound } from '@kubelab/client';
import type { Controller, ControllerContext } from '../../controller.js';
import { EvictionRates } from './eviction-rates.js';
import { NodeSilence, nodeLimits } from './node-silence.js';
import { NodeSteps } from './node-steps.js';

const checkEveryMs = 1_000;
const notReady = 'node.kubernetes.io/not-ready';
const unreachable = 'node.kubernetes.io/unreachable';
const conditionTypes = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'];

/**
 * Handles lost nodes (node-silence.ts): sets their conditions to Unknown, and keeps taints in line with
 * conditions. The controller taint-eviction removes pods because of NoExecute taints.
 */
export const nodeLifecycleController: Controller = {
  name: 'node-lifecycle',
  eventSource: 'node-controller',
  workers: 1,
  start: (context, queue) => {
    const limits = nodeLimits(context.options);
    const steps = new NodeSteps(context.tracer, limits);
    const ended = (node: string) => steps.ended(node);
    const silence = new NodeSilence(context, { limits, lookEveryMs: checkEveryMs, ended });
    context.stopping.addEventListener('abort', () => silence.stop(), { once: true });
    const rates = new EvictionRates(context.world);
    const byNode = context.informer<Pod>(podKind).index((pod) => [pod.spec?.nodeName ?? '']);
    context.informer<Node>(nodeKind).handle({
      changed: (node, old, trace) => {
        if (old === undefined) say(context, node, 'RegisteredNode', 'Registered Node % in Controller');
        if (heartbeatOf(node) !== heartbeatOf(old)) silence.hear(node.metadata.name);
        queue.add(node.metadata.name, trace);
      },
      deleted: (node) => {
        say(context, node, 'RemovingNode', 'Removing Node % from Controller');
        steps.removed(node.metadata.name);
        queue.add(node.metadata.name);
      },
    });
    context.informer<Lease>(leaseKind).handle({
      changed: (lease) => {
        silence.news();
        if (lease.metadata.namespace === 'kube-node-lease') silence.hear(lease.metadata.name);
      },
    });
    return async (name, call) => {
      const node = context.informer<Node>(nodeKind).get(name);
      if (node === undefined) {
        silence.forget(name);
        return undefined;
      }
      const loss = silence.lossOf(node);
      if (loss === undefined && statusOf(node, 'Ready') !== 'Unknown') steps.forget(name);
      const updated =
        loss === undefined || statusOf(node, 'Ready') === 'Unknown'
          ? node
          : await markUnknown({ ...context, steps }, node, byNode.get(name), steps.lost(name, loss, call));
      await syncTaints({ ...context, steps }, updated, rates, steps.callFor(name, call));
      return { requeueAfterMs: checkEveryMs };
    };
  },
};

interface NodeContext extends ControllerContext {
  readonly steps: NodeSteps;
}

/** Returns when the kubelet last wrote the node's status. */
function heartbeatOf(node: Node | undefined): string | undefined {
  return node?.status?.conditions?.find(({ type }) => type === 'Ready')?.lastHeartbeatTime;
}

function say({ events }: ControllerContext, node: Node, reason: string, what: string): void {
  const { name } = node.metadata;
  const message = `Node ${name} event: ${what.replace('%', name)}`;
  events.record(node, { type: 'Normal', reason, message });
}

async function markUnknown(
  context: NodeContext,
  node: Node,
  pods: readonly Pod[],
  call: CallContext,
): Promise<Node> {
  const now = timestamp(context.world.clock.nowMs());
  const known = node.status?.conditions ?? [];
  const conditions = conditionTypes.map((type): NodeCondition => {
    const before = known.find((condition) => condition.type === type);
    return {
      ...before,
      type,
      status: 'Unknown',
      ...(before === undefined
        ? { reason: 'NodeStatusNeverUpdated', message: 'Kubelet never posted node status.' }
        : { reason: 'NodeStatusUnknown', message: 'Kubelet stopped posting node status.' }),
      lastTransitionTime: now,
    };
  });
  context.events.record(node, {
    type: 'Normal',
    reason: 'NodeNotReady',
    message: `Node ${node.metadata.name} status is now: NodeNotReady`,
  });
  await markPodsNotReady(context, pods, call);
  const others = known.filter((condition) => !conditionTypes.includes(condition.type));
  const timeMs = context.steps.nowMs();
  const updated = await context.client
    .for<Node>(nodeKind)
    .updateStatus({ ...node, status: { ...node.status, conditions: [...others, ...conditions] } }, call);
  context.steps.notReady(node.metadata.name, timeMs, call);
  return updated;
}

/** Marks the pods of a lost node as not ready, so that Services stop using them. */
async function markPodsNotReady(
  context: NodeContext,
  pods: readonly Pod[],
  call: CallContext,
): Promise<void> {
  const lastTransitionTime = timestamp(context.world.clock.nowMs());
  for (const pod of pods) {
    const ready = pod.status?.conditions?.find((condition) => condition.type === 'Ready');
    if (ready?.status !== 'True') continue;
    const patch = { status: { conditions: [{ type: 'Ready', status: 'False', lastTransitionTime }] } };
    const target = { namespace: pod.metadata.namespace, name: pod.metadata.name, subresource: 'status' };
    const message = 'Node is not ready';
    context.events.record(pod, { type: 'Warning', reason: 'NodeNotReady', message, trace: call.trace });
    try {
      const timeMs = context.steps.nowMs();
      await context.client.for<Pod>(podKind).patch(target, 'strategic', patch, call);
      context.steps.podNotReady(pod, timeMs, call);
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }
}

/** Conditions that prevent new pods, with the corresponding taints. */
const pressureTaints: readonly (readonly [condition: string, bad: string, key: string])[] = [
  ['MemoryPressure', 'True', 'node.kubernetes.io/memory-pressure'],
  ['DiskPressure', 'True', 'node.kubernetes.io/disk-pressure'],
  ['PIDPressure', 'True', 'node.kubernetes.io/pid-pressure'],
  ['NetworkUnavailable', 'True', 'node.kubernetes.io/network-unavailable'],
];
const unschedulable = 'node.kubernetes.io/unschedulable';
const managed = [notReady, unreachable, unschedulable, ...pressureTaints.map(([, , key]) => key)];

function statusOf(node: Node, type: string): string | undefined {
  return node.status?.conditions?.find((condition) => condition.type === type)?.status;
}

/** Returns the taints for a node's conditions (KEP-382). */
function wantedTaints(node: Node, mayEvict: boolean): { key: string; effect: string }[] {
  const status = statusOf(node, 'Ready') ?? 'False';
  const key = status === 'True' ? undefined : status === 'Unknown' ? unreachable : notReady;
  const has = (effect: string) =>
    node.spec?.taints?.some((taint) => taint.key === key && taint.effect === effect) === true;
  const ready =
    key === undefined
      ? []
      : ['NoSchedule', ...(mayEvict || has('NoExecute') ? ['NoExecute'] : [])].map((effect) => ({
          key,
          effect,
        }));
  const pressure = pressureTaints
    .filter(([type, bad]) => statusOf(node, type) === bad)
    .map(([, , taint]) => ({ key: taint, effect: 'NoSchedule' }));
  const cordoned = node.spec?.unschedulable === true ? [{ key: unschedulable, effect: 'NoSchedule' }] : [];
  return [...ready, ...pressure, ...cordoned];
}

/** Updates the taints. NoExecute, which evicts pods, is added only when the eviction rate allows it. */
async function syncTaints(
  context: NodeContext,
  node: Node,
  rates: EvictionRates,
  call: CallContext,
): Promise<void> {
  const before = node.spec?.taints ?? [];
  const isBad = statusOf(node, 'Ready') !== 'True';
  const isOut = before.some(
    (taint) => (taint.key === notReady || taint.key === unreachable) && taint.effect === 'NoExecute',
  );
  const mayEvict = isBad && (isOut || rates.take(node, context.informer<Node>(nodeKind).list()));
  if (isBad && !mayEvict) context.steps.spared(node.metadata.name);
  const timeAdded = timestamp(context.world.clock.nowMs());
  const mine = wantedTaints(node, mayEvict).map(
    ({ key, effect }): Taint =>
      before.find((taint) => taint.key === key && taint.effect === effect) ?? {
        key,
        effect,
        ...(effect === 'NoExecute' ? { timeAdded } : {}),
      },
  );
  const taints = [...before.filter((taint) => !managed.includes(taint.key)), ...mine];
  if (deepEqual(taints, before)) return;
  const patch = { metadata: { resourceVersion: node.metadata.resourceVersion }, spec: { taints } };
  const { name } = node.metadata;
  const timeMs = context.steps.nowMs();
  await context.client.for<Node>(nodeKind).patch({ name }, 'merge', patch, call);
  const evicts = (taint: Taint) => taint.key === unreachable && taint.effect === 'NoExecute';
  if (taints.some(evicts) && !before.some(evicts)) context.steps.tainted(name, timeMs, call);
  if (!isBad && before.some(({ key }) => key === unreachable)) context.steps.ready(name, timeMs);
  if (!isBad && before.some((taint) => taint.key === notReady || taint.key === unreachable))
    context.events.record(node, {
      type: 'Normal',
      reason: 'NodeReady',
      message: `Node ${node.metadata.name} status is now: NodeReady`,
    });
}
