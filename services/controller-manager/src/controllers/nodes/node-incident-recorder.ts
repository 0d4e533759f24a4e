import { type Pod, type Taint, tolerates } from '@kubelab/api';
import { type CallContext, keyOf, podSubject } from '@kubelab/client';
import { failureCauseOf, formatSeconds, type StepWait, type Tracer } from '@kubelab/telemetry';
import type { NodeTimeouts } from './node-heartbeats.js';
import { computeEvictionTime } from './taint-eviction.js';

/** The default grace period of Kubernetes 1.32 and later. */
const upstreamGracePeriod = '50 s (--node-monitor-grace-period)';
const unreachableTaint: Taint = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' };

/**
 * Records each action that the node lifecycle controller takes for a lost node as a step in the incident
 * timeline. The API writes for one lost node share a trace.
 */
export class NodeIncidentRecorder {
  readonly #tracer: Tracer | undefined;
  readonly #timeouts: NodeTimeouts;
  readonly #lossesByNode = new Map<
    string,
    { readonly trace: string; isEvictionDelayed?: true; isTainted?: true }
  >();

  constructor(tracer: Tracer | undefined, timeouts: NodeTimeouts) {
    this.#tracer = tracer;
    this.#timeouts = timeouts;
  }

  /** Callers read this time before an API write, and pass it as `timeMs` once the write has succeeded. */
  nowMs(): number | undefined {
    return this.#tracer?.nowMs();
  }

  /** Records that the node's kubelet has exited. */
  recordKubeletExit(node: string): void {
    this.#tracer?.recordStep({
      kind: 'node.missed',
      subject: `node/${node}`,
      text: `finds that the kubelet of ${node} is down: the connection closed, and the next one is refused`,
      causes: [failureCauseOf(node)],
    });
  }

  /**
   * Records that a node is declared lost, and returns the traced context for the API writes that follow.
   * Repeated calls continue the same trace. The reason is `ended` if the kubelet has exited, and `silent` if
   * it sends no heartbeats.
   */
  recordLoss(node: string, reason: 'ended' | 'silent', callContext: CallContext): CallContext {
    const tracer = this.#tracer;
    if (tracer === undefined || this.#lossesByNode.has(node)) return this.withLossTrace(node, callContext);
    const [subject, trace, hasExited] = [
      `node/${node}` as const,
      tracer.newSampledContext(),
      reason === 'ended',
    ];
    const span = tracer.startWithContext('node lost', 'internal', trace, undefined);
    span?.set('k8s.object', node);
    span?.end();
    this.#lossesByNode.set(node, { trace });
    // This cause is a fallback, which counts only if no earlier cause in the list is found.
    const inferredCause = { ...failureCauseOf(node), inferred: true, otherwise: true } as const;
    tracer.recordStep({
      kind: 'node.lost',
      subject,
      text: `declares ${node} lost: ${hasExited ? 'its kubelet has not come back' : 'it sends no heartbeats'}`,
      causes: hasExited
        ? [
            { kind: 'node.missed', subject, withinMs: 2 * this.#timeouts.restartGraceMs + 5_000 },
            inferredCause,
          ]
        : [inferredCause],
      wait: this.#describeWait(reason),
      trace,
    });
    return { ...callContext, trace };
  }

  /** Continues the trace of the node's loss, if it is lost. */
  withLossTrace(node: string, callContext: CallContext): CallContext {
    return { ...callContext, trace: this.#lossesByNode.get(node)?.trace ?? callContext.trace };
  }

  recordPodNotReady(pod: Pod, timeMs: number | undefined, { trace }: CallContext): void {
    const tolerations = (pod.spec?.tolerations ?? []).filter((toleration) =>
      tolerates(toleration, unreachableTaint),
    );
    const toleratesForever =
      tolerations.length > 0 && tolerations.every((toleration) => toleration.tolerationSeconds === undefined);
    this.#tracer?.recordStep({
      kind: 'pod.notReady',
      subject: podSubject(pod),
      text: `marks pod ${keyOf(pod)} as not ready${toleratesForever ? '; it tolerates the lost node, and stays' : ''}`,
      causes: [{ kind: 'node.lost', subject: `node/${pod.spec?.nodeName}` }],
      endsHere: toleratesForever ? true : undefined,
      timeMs,
      trace,
    });
  }

  recordNotReady(node: string, timeMs: number | undefined, { trace }: CallContext): void {
    const subject = `node/${node}` as const;
    const text = `sets the condition Ready of ${node} to Unknown: the node is NotReady`;
    const causes = [{ kind: 'node.lost', subject } as const];
    this.#tracer?.recordStep({ kind: 'node.notReady', subject, text, causes, timeMs, trace });
  }

  /** Records that the eviction rate limit delays the node's taint. */
  recordEvictionDelay(node: string, { hasReadyNode }: { readonly hasReadyNode: boolean }): void {
    const loss = this.#lossesByNode.get(node);
    // The informer may not show the taint yet that this controller has just written.
    if (loss === undefined || loss.isEvictionDelayed || (loss.isTainted && hasReadyNode)) return;
    loss.isEvictionDelayed = true;
    const subject = `node/${node}` as const;
    const reason = hasReadyNode ? 'the rate of evictions is limited' : 'no node is ready to take its pods';
    const text = `evicts nothing from ${node} for now: ${reason}`;
    this.#tracer?.recordStep({
      kind: 'node.spared',
      subject,
      text,
      causes: [{ kind: 'node.notReady', subject }],
    });
  }

  recordTaint(node: string, pods: readonly Pod[], timeMs: number | undefined, { trace }: CallContext): void {
    const tolerationTimesMs = pods
      .filter(({ metadata, spec }) => spec?.nodeName === node && metadata.deletionTimestamp === undefined)
      .flatMap((pod) => computeEvictionTime(pod, [unreachableTaint], () => 0) ?? []);
    const subject = `node/${node}` as const;
    const loss = this.#lossesByNode.get(node);
    if (loss !== undefined) loss.isTainted = true;
    const wasDelayed = loss?.isEvictionDelayed === true;
    const value = 'one node in 10 s, and none while all nodes are lost';
    const wait = { setting: 'the rate of evictions', value, kubernetes: 'the same (--node-eviction-rate)' };
    this.#tracer?.recordStep({
      kind: 'node.tainted',
      subject,
      text: `taints ${node} with ${unreachableTaint.key}:NoExecute`,
      causes: [{ kind: wasDelayed ? 'node.spared' : 'node.notReady', subject }],
      wait: wasDelayed ? wait : undefined,
      untilMs:
        timeMs === undefined || tolerationTimesMs.length === 0
          ? undefined
          : timeMs + Math.min(...tolerationTimesMs),
      timeMs,
      trace,
    });
  }

  recordReady(node: string, timeMs: number | undefined): void {
    const inferredCause = {
      subject: `component/${node}`,
      withinMs: 60_000,
      inferred: true,
      otherwise: true,
    } as const;
    this.#tracer?.recordStep({
      kind: 'node.ready',
      subject: `node/${node}`,
      text: `sees that ${node} is Ready again, and removes its taints`,
      causes: [
        { kind: 'component.started', ...inferredCause },
        { kind: 'component.answering', ...inferredCause },
      ],
      timeMs,
    });
  }

  /** Discards the state for a node that is ready again or was deleted. */
  forget(node: string): void {
    this.#lossesByNode.delete(node);
  }

  recordRemoval(node: string): void {
    this.forget(node);
    this.#tracer?.recordStep({
      kind: 'node.removed',
      subject: `node/${node}`,
      text: `sees that ${node} was deleted`,
    });
  }

  /** Names the setting that made the controller wait, with its value in kubelab and in Kubernetes. */
  #describeWait(reason: 'ended' | 'silent'): StepWait {
    const { restartGraceMs, heartbeatTimeoutMs } = this.#timeouts;
    if (reason === 'silent')
      return {
        setting: '--node-monitor-grace-period-ms',
        value: formatSeconds(heartbeatTimeoutMs),
        kubernetes: upstreamGracePeriod,
        since: 'the last heartbeat',
      };
    const kubernetes = '50 s without heartbeats (--node-monitor-grace-period)';
    return { setting: '--node-restart-grace-period-ms', value: formatSeconds(restartGraceMs), kubernetes };
  }
}
