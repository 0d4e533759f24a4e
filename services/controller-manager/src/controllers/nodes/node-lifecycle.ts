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
import { type CallContext, type Index, readLive } from '@kubelab/client';
import { timingsOf } from '@kubelab/world';
import type { Controller, ControllerContext } from '../../controller.js';
import { EvictionRateLimiter } from './eviction-rates.js';
import { NodeHeartbeats, resolveNodeTimeouts } from './node-heartbeats.js';
import { NodeIncidentRecorder } from './node-incident-recorder.js';
import { computeTaints, isReadinessNoExecute, unreachableTaintKey } from './node-taints.js';
import { LostNodePods } from './pod-readiness.js';

const leaseNamespace = 'kube-node-lease';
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
    const lostNodePods = new LostNodePods(context, incidents);
    const nodeContext = { ...context, incidents, heartbeats, rateLimiter, podsByNode, lostNodePods };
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
        heartbeats.forget(node.metadata.name);
        lostNodePods.forget(node.metadata.name);
        queue.add(node.metadata.name);
      },
    });
    context.informer<Lease>(leaseKind).addHandlers({
      changed: (lease) => {
        heartbeats.recordLeaseEvent();
        if (lease.metadata.namespace === leaseNamespace) heartbeats.recordHeartbeat(lease.metadata.name);
      },
    });
    return async (name, callContext) => {
      const node = context.informer<Node>(nodeKind).get(name);
      if (node === undefined) {
        heartbeats.forget(name);
        return undefined;
      }
      await checkNode(nodeContext, node, callContext);
      return { requeueAfterMs: checkIntervalMs };
    };
  },
};

interface NodeContext extends ControllerContext {
  /** Records this controller's actions in kubelab's incident timeline. */
  readonly incidents: NodeIncidentRecorder;
  readonly heartbeats: NodeHeartbeats;
  readonly rateLimiter: EvictionRateLimiter;
  readonly podsByNode: Index<Pod>;
  readonly lostNodePods: LostNodePods;
}

const isUnknown = (node: Node) => conditionStatusOf(node, 'Ready') === 'Unknown';

async function checkNode(context: NodeContext, cachedNode: Node, callContext: CallContext): Promise<void> {
  const { incidents, lostNodePods } = context;
  const { name } = cachedNode.metadata;
  const lossReason = context.heartbeats.lossReasonOf(cachedNode);
  if (lossReason === undefined && !isUnknown(cachedNode)) {
    incidents.forget(name);
    lostNodePods.forget(name);
    return syncNode(context, cachedNode, callContext);
  }
  // Pods are examined at every check, because the informer may report a Ready pod long after the loss.
  const readyPods = lostNodePods.findDue(name, context.podsByNode.get(name));
  if (isUnknown(cachedNode) && readyPods.length === 0)
    return syncNode(context, cachedNode, incidents.withLossTrace(name, callContext));
  // The node may have recovered, or may already be marked, without the informer having reported it.
  const node = await readLive<Node>(context, nodeKind, cachedNode.metadata, callContext);
  if (node === undefined) return;
  if (isUnknown(node)) {
    const lossContext = incidents.withLossTrace(name, callContext);
    await lostNodePods.markNotReady(name, readyPods, lossContext);
    return syncNode(context, node, lossContext);
  }
  if (lossReason === undefined || isUnknown(cachedNode)) return;
  // The apiserver may have a heartbeat that the informers have not reported yet.
  if (heartbeatTimeOf(node) !== heartbeatTimeOf(cachedNode)) return;
  if (lossReason === 'silent' && (await hasUnseenRenewal(context, name, callContext))) return;
  const lossContext = incidents.recordLoss(name, lossReason, callContext);
  await syncNode(context, await markUnknown(context, node, readyPods, lossContext), lossContext);
}

async function hasUnseenRenewal(
  context: NodeContext,
  name: string,
  callContext: CallContext,
): Promise<boolean> {
  const cachedLease = context.informer<Lease>(leaseKind).get(`${leaseNamespace}/${name}`);
  const lease = await readLive<Lease>(context, leaseKind, { namespace: leaseNamespace, name }, callContext);
  return lease !== undefined && lease.metadata.resourceVersion !== cachedLease?.metadata.resourceVersion;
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
  await context.lostNodePods.markNotReady(node.metadata.name, pods, callContext);
  const timeMs = context.incidents.nowMs();
  const updatedNode = await context.client
    .for<Node>(nodeKind)
    .updateStatus({ ...node, status: { ...node.status, conditions } }, callContext);
  context.incidents.recordNotReady(node.metadata.name, timeMs, callContext);
  return updatedNode;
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
async function syncNode(context: NodeContext, node: Node, callContext: CallContext): Promise<void> {
  const oldTaints = node.spec?.taints ?? [];
  const isNotReady = (conditionStatusOf(node, 'Ready') ?? 'True') !== 'True';
  const cachedNodes = isNotReady ? context.informer<Node>(nodeKind).list() : [];
  // The informer may still report this node as ready.
  const nodes = cachedNodes.map((other) => (other.metadata.name === node.metadata.name ? node : other));
  // If no node is ready, the fault is probably in the control plane, so pending evictions are canceled too.
  const hasReadyNode = nodes.some((other) => conditionStatusOf(other, 'Ready') === 'True');
  const mayEvict =
    hasReadyNode && (oldTaints.some(isReadinessNoExecute) || context.rateLimiter.tryAcquire(node, nodes));
  if (isNotReady && !mayEvict) context.incidents.recordEvictionDelay(node.metadata.name, { hasReadyNode });
  const taints = computeTaints(node, mayEvict, timestamp(context.world.clock.nowMs()));
  const labels = betaLabelUpdatesOf(node);
  if (deepEqual(taints, oldTaints) && labels.length === 0) return;
  const { name, resourceVersion } = node.metadata;
  const patch = { metadata: { resourceVersion, labels: Object.fromEntries(labels) }, spec: { taints } };
  const timeMs = context.incidents.nowMs();
  await context.client.for<Node>(nodeKind).patch(node, 'merge', patch, callContext);
  const isUnreachableNoExecute = (taint: Taint) =>
    taint.key === unreachableTaintKey && taint.effect === 'NoExecute';
  if (taints.some(isUnreachableNoExecute) && !oldTaints.some(isUnreachableNoExecute))
    context.incidents.recordTaint(name, context.informer<Pod>(podKind).list(), timeMs, callContext);
  if (!isNotReady && oldTaints.some(({ key }) => key === unreachableTaintKey))
    context.incidents.recordReady(name, timeMs);
}
