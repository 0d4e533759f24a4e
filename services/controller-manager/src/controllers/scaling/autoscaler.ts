import {
  ApiError,
  crdKind,
  deepEqual,
  type HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerStatus,
  hasFeature,
  type MetricSpec,
  matchesAll,
  type Pod,
  podKind,
  quantityValue,
  type Requirement,
  sameStatus,
  timestamp,
} from '@kubelab/api';
import { type CallContext, isConflict, keyOf, writeMayHaveExecuted } from '@kubelab/client';
import { isTrue, withCondition } from '../../common/conditions.js';
import type { Controller, ControllerContext } from '../../controller.js';
import { autoscalerKind } from '../../kinds.js';
import { decideReplicas, newHistory, recordScaleEvent, type ScalingHistory } from './autoscaler-behavior.js';
import { type Proposal, toleranceDefault } from './autoscaler-metrics.js';
import { failurePrefixOf, proposeByMetric } from './autoscaler-sources.js';
import { getScale, type ScaleTarget } from './scale-target.js';

const syncEveryMs = 15_000;
type Autoscaler = HorizontalPodAutoscaler;
type Spec = NonNullable<Autoscaler['spec']>;
type SelectorsByAutoscaler = Map<string, Requirement[]>;

interface DesiredScale {
  readonly replicas: number;
  readonly reason: string;
}

const readyForScaleReason = ['ReadyForNewScale', 'recommended size matches current size'] as const;
const withinRangeReason = ['DesiredWithinRange', 'the desired count is within the acceptable range'] as const;

/** Scales workloads by their resource usage (metrics.k8s.io) or other metrics, every 15 s. */
export const autoscalerController: Controller = {
  name: 'horizontalpodautoscaling',
  eventSource: 'horizontal-pod-autoscaler',
  workers: 2,
  start: (context, queue) => {
    const histories = new Map<string, ScalingHistory>();
    const selectors: SelectorsByAutoscaler = new Map();
    // Registers the informers that reconciliations read later, so that they are synced first.
    context.informer<Pod>(podKind);
    context.informer(crdKind);
    context.informer<Autoscaler>(autoscalerKind).addHandlers({
      // The controller writes the status every time, so only a new or changed spec triggers an immediate
      // reconciliation.
      changed: (autoscaler, old, trace) =>
        (old === undefined || !deepEqual(old.spec, autoscaler.spec)) && queue.add(keyOf(autoscaler), trace),
      deleted: (autoscaler) => {
        histories.delete(keyOf(autoscaler));
        selectors.delete(keyOf(autoscaler));
      },
    });
    return async (key, callContext) => {
      const autoscaler = context.informer<Autoscaler>(autoscalerKind).get(key);
      if (autoscaler?.spec === undefined) return undefined;
      const history = histories.get(key) ?? newHistory();
      histories.set(key, history);
      await new Reconciliation(context, autoscaler, history, callContext).run(autoscaler.spec, selectors);
      return { requeueAfterMs: syncEveryMs };
    };
  },
};

/** One reconciliation of one autoscaler. */
class Reconciliation {
  readonly #context: ControllerContext;
  #autoscaler: Autoscaler;
  readonly #history: ScalingHistory;
  readonly #callContext: CallContext;
  readonly #nowMs: number;
  readonly #generationField: { readonly observedGeneration?: number };
  readonly #status: HorizontalPodAutoscalerStatus;

  constructor(
    context: ControllerContext,
    autoscaler: Autoscaler,
    history: ScalingHistory,
    callContext: CallContext,
  ) {
    this.#context = context;
    this.#autoscaler = autoscaler;
    this.#history = history;
    this.#callContext = callContext;
    this.#nowMs = context.world.clock.nowMs();
    const { generation } = autoscaler.metadata;
    this.#generationField =
      generation && hasFeature(context.world, 'HPAGeneration') ? { observedGeneration: generation } : {};
    this.#status = { desiredReplicas: 0, ...autoscaler.status, ...this.#generationField };
  }

  /**
   * `selectors` has the pod selectors of all autoscalers, by key. This call adds the selector of this
   * autoscaler's target, so that overlapping autoscalers can be detected.
   */
  async run(spec: Spec, selectors: SelectorsByAutoscaler): Promise<void> {
    const target = await this.#readTarget(spec);
    if (target !== undefined) {
      this.#status.currentReplicas = target.replicas;
      this.#status.currentMetrics = [];
      if (target.replicas > 0 && this.#isScaledToZero) this.#setScaledToZero(false);
      // A new autoscaler, or a new leader, waits for a whole stabilization window before it scales down.
      const { recommendations } = this.#history;
      if (recommendations.length === 0)
        recommendations.push({ atMs: this.#nowMs, replicas: target.replicas });
      const desiredScale =
        this.#decideByBounds(spec, target) ?? (await this.#decideByMetrics(spec, target, selectors));
      if (desiredScale !== undefined) await this.#scale(target, desiredScale);
    }
    await this.#writeStatus();
  }

  async #writeStatus(): Promise<void> {
    if (sameStatus(autoscalerKind, this.#status, this.#autoscaler.status)) return;
    this.#autoscaler = await this.#context.client
      .for<Autoscaler>(autoscalerKind)
      .updateStatus({ ...this.#autoscaler, status: this.#status }, this.#callContext);
  }

  async #readTarget({ scaleTargetRef }: Spec): Promise<ScaleTarget | undefined> {
    const { namespace } = this.#autoscaler.metadata;
    const actionText = "to get the target's current scale";
    try {
      const target = await getScale(this.#context, { namespace, ...scaleTargetRef }, this.#callContext);
      this.#setCondition(
        'AbleToScale',
        'True',
        'SucceededGetScale',
        `the HPA controller was able ${actionText}`,
      );
      return target;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#recordEvent('Warning', 'FailedGetScale', error.message);
      this.#setCondition(
        'AbleToScale',
        'False',
        'FailedGetScale',
        `the HPA controller was unable ${actionText}: ${error.message}`,
      );
      return undefined;
    }
  }

  #decideByBounds(
    { minReplicas = 1, maxReplicas }: Spec,
    { replicas }: ScaleTarget,
  ): DesiredScale | undefined {
    // A workload that another client has scaled to zero is paused (KEP-2021).
    const mayScaleFromZero = hasFeature(this.#context.world, 'HPAScaleToZero')
      ? this.#isScaledToZero
      : minReplicas === 0;
    if (replicas === 0 && !mayScaleFromZero) {
      const reason = 'scaling is disabled since the replica count of the target is zero';
      this.#setCondition('ScalingActive', 'False', 'ScalingDisabled', reason);
      return { replicas, reason };
    }
    if (replicas > maxReplicas)
      return { replicas: maxReplicas, reason: 'Current number of replicas above Spec.MaxReplicas' };
    if (replicas < minReplicas)
      return { replicas: minReplicas, reason: 'Current number of replicas below Spec.MinReplicas' };
    return undefined;
  }

  async #decideByMetrics(
    spec: Spec,
    target: ScaleTarget,
    selectors: SelectorsByAutoscaler,
  ): Promise<DesiredScale | undefined> {
    const pods = this.#selectPods(target, selectors);
    const highestProposal =
      typeof pods === 'string' ? pods : await this.#findHighestProposal(spec, target, pods);
    if (typeof highestProposal === 'string') {
      this.#recordEvent('Warning', 'FailedComputeMetricsReplicas', highestProposal);
      return undefined;
    }
    this.#setCondition(
      'ScalingActive',
      'True',
      'ValidMetricFound',
      `the HPA was able to successfully calculate a replica count from ${highestProposal.metricName}`,
    );
    const currentReplicas = target.replicas;
    const { replicas, stabilizationReason, limitReason } = decideReplicas(spec, this.#history, {
      currentReplicas,
      desiredReplicas: highestProposal.replicas,
      nowMs: this.#nowMs,
    });
    this.#setCondition('AbleToScale', 'True', ...(stabilizationReason ?? readyForScaleReason));
    this.#setCondition(
      'ScalingLimited',
      limitReason === undefined ? 'False' : 'True',
      ...(limitReason ?? withinRangeReason),
    );
    return {
      replicas,
      reason:
        highestProposal.replicas > currentReplicas
          ? `${highestProposal.metricName} above target`
          : 'All metrics below target',
    };
  }

  /** Returns an error message if the target has no selector, or selects pods of another autoscaler. */
  #selectPods({ selector, scale }: ScaleTarget, selectors: SelectorsByAutoscaler): Pod[] | string {
    if (selector === undefined) {
      this.#recordEvent('Warning', 'SelectorRequired', 'selector is required');
      this.#setCondition(
        'ScalingActive',
        'False',
        'InvalidSelector',
        "the HPA target's scale is missing a selector",
      );
      return 'selector is required';
    }
    selectors.set(keyOf(this.#autoscaler), selector);
    const { namespace } = this.#autoscaler.metadata;
    const pods = this.#context
      .informer<Pod>(podKind)
      .inNamespace(namespace)
      .filter(({ metadata }) => matchesAll(selector, metadata.labels));
    const matchingAutoscalers = this.#context
      .informer(autoscalerKind)
      .inNamespace(namespace)
      .filter((autoscaler) => {
        const otherSelector = selectors.get(keyOf(autoscaler));
        return (
          otherSelector !== undefined &&
          pods.some(({ metadata }) => matchesAll(otherSelector, metadata.labels))
        );
      });
    if (matchingAutoscalers.length < 2) return pods;
    const autoscalerNames = matchingAutoscalers.map(keyOf).join(' ');
    const message = `pods by selector ${scale.status?.selector} are controlled by multiple HPAs: [${autoscalerNames}]`;
    this.#recordEvent('Warning', 'AmbiguousSelector', message);
    this.#setCondition('ScalingActive', 'False', 'AmbiguousSelector', message);
    return message;
  }

  /**
   * Returns an error message if a metric fails and no other recommends at least the current size: incomplete
   * metrics may scale up, but never down.
   */
  async #findHighestProposal(
    { metrics = [], behavior }: Spec,
    target: ScaleTarget,
    pods: readonly Pod[],
  ): Promise<Proposal | string> {
    const reader = {
      context: this.#context,
      callContext: this.#callContext,
      namespace: this.#autoscaler.metadata.namespace ?? '',
    };
    const input = {
      pods,
      podSelector: target.scale.status?.selector ?? '',
      currentReplicas: target.replicas,
      nowMs: this.#nowMs,
      tolerance: {
        up: toleranceOf(behavior?.scaleUp?.tolerance),
        down: toleranceOf(behavior?.scaleDown?.tolerance),
      },
    };
    const failures: { spec: MetricSpec; reason: string; message: string }[] = [];
    let highestProposal: Proposal | undefined;
    for (const spec of metrics) {
      const proposal = await proposeByMetric(reader, { spec, ...input });
      this.#status.currentMetrics?.push(typeof proposal === 'string' ? { type: '' } : proposal.status);
      if (typeof proposal === 'string')
        failures.push({ spec, reason: `FailedGet${spec.type}Metric`, message: proposal });
      else if (highestProposal === undefined || proposal.replicas > highestProposal.replicas)
        highestProposal = proposal;
    }
    for (const { reason, message } of failures) this.#recordEvent('Warning', reason, message);
    const [firstFailure] = failures;
    if (firstFailure === undefined) return highestProposal ?? 'the autoscaler has no metrics';
    if (highestProposal !== undefined && highestProposal.replicas >= target.replicas) return highestProposal;
    this.#setCondition(
      'ScalingActive',
      'False',
      firstFailure.reason,
      `the HPA was unable to compute the replica count: ${firstFailure.message}`,
    );
    const invalidCountText = `${failures.length} invalid out of ${metrics.length}`;
    return `invalid metrics (${invalidCountText}), first error is: ${failurePrefixOf(firstFailure.spec)}${firstFailure.message}`;
  }

  async #scale(target: ScaleTarget, { replicas, reason }: DesiredScale): Promise<void> {
    if (replicas !== target.replicas) {
      const rescaleMessage = `New size: ${replicas}; reason: ${reason}`;
      const actionText = 'to update the target scale';
      if (replicas === 0) {
        // Store the condition first. If it were lost in a crash, the workload would stay at zero permanently.
        this.#setScaledToZero(true);
        await this.#writeStatus();
      }
      try {
        await this.#context.client.writeScale(
          target.kind,
          { ...target.scale, spec: { replicas } },
          this.#callContext,
        );
      } catch (error) {
        if (!(error instanceof ApiError) || isConflict(error)) throw error;
        // After a server error or a lost response, the workload may have been scaled all the same.
        if (writeMayHaveExecuted(error))
          recordScaleEvent(this.#history, target.replicas, replicas, this.#nowMs);
        if (replicas === 0 && error.code < 500) this.#setScaledToZero(false);
        this.#recordEvent('Warning', 'FailedRescale', `${rescaleMessage}; error: ${error.message}`);
        this.#setCondition(
          'AbleToScale',
          'False',
          'FailedUpdateScale',
          `the HPA controller was unable ${actionText}: ${error.message}`,
        );
        return;
      }
      this.#setScaledToZero(replicas === 0);
      recordScaleEvent(this.#history, target.replicas, replicas, this.#nowMs);
      this.#setCondition(
        'AbleToScale',
        'True',
        'SucceededRescale',
        `the HPA controller was able ${actionText} to ${replicas}`,
      );
      this.#recordEvent('Normal', 'SuccessfulRescale', rescaleMessage);
      this.#status.lastScaleTime = timestamp(this.#nowMs);
    }
    this.#status.desiredReplicas = replicas;
  }

  get #isScaledToZero(): boolean {
    return isTrue(this.#status.conditions, 'ScaledToZero');
  }

  #setScaledToZero(isZero: boolean): void {
    if (!hasFeature(this.#context.world, 'HPAScaleToZero')) return;
    const message = `the HPA controller ${isZero ? 'scaled' : 'did not scale'} the workload to zero`;
    const reason = isZero ? 'ScaledToZero' : 'NotScaledToZero';
    this.#setCondition('ScaledToZero', isZero ? 'True' : 'False', reason, message);
  }

  #setCondition(type: string, status: string, reason: string, message: string): void {
    this.#status.conditions = withCondition(
      this.#status.conditions,
      { type, status, reason, message, ...this.#generationField },
      this.#nowMs,
    );
  }

  #recordEvent(type: 'Normal' | 'Warning', reason: string, message: string): void {
    this.#context.events.record(this.#autoscaler, { type, reason, message, trace: this.#callContext.trace });
  }
}

function toleranceOf(text: string | undefined): number {
  return text === undefined ? toleranceDefault : quantityValue(text);
}
