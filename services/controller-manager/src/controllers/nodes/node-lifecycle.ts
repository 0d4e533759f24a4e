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
import { timingsOf } from '@kubelab/world';
import type { Controller, ControllerContext } from '../../controller.js';
import { EvictionRateLimiter } from './eviction-rates.js';
import { NodeHeartbeats, resolveNodeTimeouts } from './node-heartbeats.js';
import { NodeIncidentRecorder } from './node-incident-recorder.js';
import { computeTaints, isReadinessNoExecute, unreachableTaintKey } from './node-taints.js';

const conditionTypes = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'];

/**
 * Handles lost nodes, whose kubelet has exited or sends no heartbeats (node-heartbeats.ts). It sets their
 * conditions to Unknown, and keeps taints in line with conditions. The taint-eviction controller then evicts
 * pods from nodes with a NoExecute taint.
 */
export const nodeLifecycleController: Controller = {
  name: 'node-lifecycle',
  eventSource: 'node-controller',
  workers: 1,
  start: (context, queue) => {
    const checkIntervalMs = timingsOf(context.world).nodeCheckIntervalMs;
    const timeouts = resolveNodeTimeouts(context.options);
    const incidents = new NodeIncidentRecorder(context.tracer, timeouts);
    const onKubeletExit = (node: string) => incidents.recordKubeletExit(node);
    const heartbeats = new NodeHeartbeats(context, { timeouts, checkIntervalMs, onKubeletExit });
    context.stopSignal.addEventListener('abort', () => heartbeats.stop(), { once: true });
    const rateLimiter = new EvictionRateLimiter(context.world);
    const podsByNode = context.informer<Pod>(podKind).addIndex((pod) => [pod.spec?.nodeName ?? '']);
    context.informer<Node>(nodeKind).addHandlers({
      changed: (node, oldNode, trace) => {
        if (oldNode === undefined)
          recordNodeEvent(
            context,
            node,
            'RegisteredNode',
            `event: Registered Node ${node.metadata.name} in Controller`,
          );
        if (heartbeatTimeOf(node) !== heartbeatTimeOf(oldNode))
          heartbeats.recordHeartbeat(node.metadata.name);
        queue.add(node.metadata.name, trace);
      },
      deleted: (node) => {
        recordNodeEvent(
          context,
          node,
          'RemovingNode',
          `event: Removing Node ${node.metadata.name} from Controller`,
        );
        incidents.recordRemoval(node.metadata.name);
        queue.add(node.metadata.name);
      },
    });
    context.informer<Lease>(leaseKind).addHandlers({
      changed: (lease) => {
        heartbeats.recordLeaseEvent();
        if (lease.metadata.namespace === 'kube-node-lease') heartbeats.recordHeartbeat(lease.metadata.name);
      },
    });
    return async (name, callContext) => {
      const node = context.informer<Node>(nodeKind).get(name);
      if (node === undefined) {
        heartbeats.forget(name);
        return undefined;
      }
      const lossReason = heartbeats.lossReasonOf(node);
      if (lossReason === undefined && conditionStatusOf(node, 'Ready') !== 'Unknown') incidents.forget(name);
      const updatedNode =
        lossReason === undefined || conditionStatusOf(node, 'Ready') === 'Unknown'
          ? node
          : await markUnknown(
              { ...context, incidents },
              node,
              podsByNode.get(name),
              incidents.recordLoss(name, lossReason, callContext),
            );
      await syncNode(
        { ...context, incidents },
        updatedNode,
        rateLimiter,
        incidents.withLossTrace(name, callContext),
      );
      return { requeueAfterMs: checkIntervalMs };
    };
  },
};

interface NodeContext extends ControllerContext {
  /** Records this controller's actions in kubelab's incident timeline. */
  readonly incidents: NodeIncidentRecorder;
}

/** Returns when the kubelet last wrote the node's status. */
function heartbeatTimeOf(node: Node | undefined): string | undefined {
  return node?.status?.conditions?.find(({ type }) => type === 'Ready')?.lastHeartbeatTime;
}

export function recordNodeEvent(
  { events }: ControllerContext,
  node: Node,
  reason: string,
  text: string,
): void {
  const { resourceVersion, ...metadata } = node.metadata;
  events.record({ ...node, metadata }, { type: 'Normal', reason, message: `Node ${metadata.name} ${text}` });
}

async function markUnknown(
  context: NodeContext,
  node: Node,
  pods: readonly Pod[],
  callContext: CallContext,
): Promise<Node> {
  const now = timestamp(context.world.clock.nowMs());
  const currentConditions = node.status?.conditions ?? [];
  const unknownFields = { status: 'Unknown', lastTransitionTime: now };
  const stoppedPostingFields = {
    ...unknownFields,
    reason: 'NodeStatusUnknown',
    message: 'Kubelet stopped posting node status.',
  };
  const neverPostedFields = {
    ...unknownFields,
    reason: 'NodeStatusNeverUpdated',
    message: 'Kubelet never posted node status.',
  };
  const lastHeartbeatTime = node.metadata.creationTimestamp ?? now;
  const conditions: NodeCondition[] = [
    ...currentConditions.map((condition) =>
      conditionTypes.includes(condition.type) ? { ...condition, ...stoppedPostingFields } : condition,
    ),
    ...conditionTypes
      .filter((type) => conditionStatusOf(node, type) === undefined)
      .map((type) => ({ type, lastHeartbeatTime, ...neverPostedFields })),
  ];
  if (conditionStatusOf(node, 'Ready') === 'True')
    recordNodeEvent(context, node, 'NodeNotReady', 'status is now: NodeNotReady');
  await markPodsNotReady(context, pods, callContext);
  const timeMs = context.incidents.nowMs();
  const updatedNode = await context.client
    .for<Node>(nodeKind)
    .updateStatus({ ...node, status: { ...node.status, conditions } }, callContext);
  context.incidents.recordNotReady(node.metadata.name, timeMs, callContext);
  return updatedNode;
}

/** Marks the pods of a lost node as not ready, so that Services stop using them. */
async function markPodsNotReady(
  context: NodeContext,
  pods: readonly Pod[],
  callContext: CallContext,
): Promise<void> {
  const lastTransitionTime = timestamp(context.world.clock.nowMs());
  for (const pod of pods) {
    const ready = pod.status?.conditions?.find((condition) => condition.type === 'Ready');
    if (ready?.status !== 'True') continue;
    const patch = { status: { conditions: [{ type: 'Ready', status: 'False', lastTransitionTime }] } };
    const target = { namespace: pod.metadata.namespace, name: pod.metadata.name, subresource: 'status' };
    const message = 'Node is not ready';
    context.events.record(pod, {
      type: 'Warning',
      reason: 'NodeNotReady',
      message,
      trace: callContext.trace,
    });
    try {
      const timeMs = context.incidents.nowMs();
      await context.client.for<Pod>(podKind).patch(target, 'strategic', patch, callContext);
      context.incidents.recordPodNotReady(pod, timeMs, callContext);
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }
}

function conditionStatusOf(node: Node, type: string): string | undefined {
  return node.status?.conditions?.find((condition) => condition.type === type)?.status;
}

/** Returns the beta labels for OS and architecture that must be updated to match the stable labels. */
function betaLabelUpdatesOf({ metadata: { labels = {} } }: Node): [string, string][] {
  return ['kubernetes.io/os', 'kubernetes.io/arch'].flatMap((key) => {
    const value = labels[key];
    return value === undefined || value === labels[`beta.${key}`] ? [] : [[`beta.${key}`, value]];
  });
}

/** Updates taints and labels. NoExecute, which evicts pods, is added only if the eviction rate allows it. */
async function syncNode(
  context: NodeContext,
  node: Node,
  rateLimiter: EvictionRateLimiter,
  callContext: CallContext,
): Promise<void> {
  const oldTaints = node.spec?.taints ?? [];
  const isNotReady = (conditionStatusOf(node, 'Ready') ?? 'True') !== 'True';
  const nodes = isNotReady ? context.informer<Node>(nodeKind).list() : [];
  // If no node is ready, the fault is probably in the control plane, so pending evictions are canceled too.
  const hasReadyNode = nodes.some((other) => conditionStatusOf(other, 'Ready') === 'True');
  const mayEvict =
    hasReadyNode && (oldTaints.some(isReadinessNoExecute) || rateLimiter.tryAcquire(node, nodes));
  if (isNotReady && !mayEvict) context.incidents.recordEvictionDelay(node.metadata.name, { hasReadyNode });
  const taints = computeTaints(node, mayEvict, timestamp(context.world.clock.nowMs()));
  const labels = betaLabelUpdatesOf(node);
  if (deepEqual(taints, oldTaints) && labels.length === 0) return;
  const { name, resourceVersion } = node.metadata;
  const patch = { metadata: { resourceVersion, labels: Object.fromEntries(labels) }, spec: { taints } };
  const timeMs = context.incidents.nowMs();
  await context.client.for<Node>(nodeKind).patch({ name }, 'merge', patch, callContext);
  const isUnreachableNoExecute = (taint: Taint) =>
    taint.key === unreachableTaintKey && taint.effect === 'NoExecute';
  if (taints.some(isUnreachableNoExecute) && !oldTaints.some(isUnreachableNoExecute))
    context.incidents.recordTaint(name, context.informer<Pod>(podKind).list(), timeMs, callContext);
  if (!isNotReady && oldTaints.some(({ key }) => key === unreachableTaintKey))
    context.incidents.recordReady(name, timeMs);
}
