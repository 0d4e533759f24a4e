import type { HorizontalPodAutoscalerSpec, HPAScalingPolicy, HPAScalingRules } from '@kubelab/api';

/** A recommended replica count, or the number of replicas that were added or removed, with a timestamp. */
export interface TimedReplicas {
  readonly atMs: number;
  readonly replicas: number;
}

export interface ScalingHistory {
  /** The replica counts that the metrics recommended. */
  recommendations: TimedReplicas[];
  /** The number of replicas that each recent scale-up added. */
  scaleUps: TimedReplicas[];
  /** The number of replicas that each recent scale-down removed. */
  scaleDowns: TimedReplicas[];
}

export const newHistory = (): ScalingHistory => ({ recommendations: [], scaleUps: [], scaleDowns: [] });

const downStabilizationDefaultSeconds = 300;
const periodMaxMs = 1_800_000;

const defaultScaleUpPolicies: readonly HPAScalingPolicy[] = [
  { type: 'Pods', value: 4, periodSeconds: 15 },
  { type: 'Percent', value: 100, periodSeconds: 15 },
];
const defaultScaleDownPolicies: readonly HPAScalingPolicy[] = [
  { type: 'Percent', value: 100, periodSeconds: 15 },
];

export interface ScalingDecision {
  readonly replicas: number;
  /** For the condition AbleToScale. */
  readonly stabilizationReason: readonly [reason: string, message: string] | undefined;
  /** For the condition ScalingLimited. Undefined if the recommended size was not limited. */
  readonly limitReason: readonly [reason: string, message: string] | undefined;
}

/**
 * Applies an HPA's `behavior` to the recommended replica count (KEP-853), in three steps: stabilization
 * windows (the most conservative of the recent recommendations), policies (the maximum change per period),
 * then minimum and maximum. Without `behavior`, each scale-up may double the size, or raise it to four. Adds
 * the recommendation to the history.
 */
export function decideReplicas(
  spec: HorizontalPodAutoscalerSpec,
  history: ScalingHistory,
  state: { readonly currentReplicas: number; readonly desiredReplicas: number; readonly nowMs: number },
): ScalingDecision {
  const { currentReplicas, desiredReplicas, nowMs } = state;
  const scaleUpRules = spec.behavior?.scaleUp;
  const scaleDownRules = spec.behavior?.scaleDown;
  const upWindowMs = (scaleUpRules?.stabilizationWindowSeconds ?? 0) * 1000;
  const downWindowMs = (scaleDownRules?.stabilizationWindowSeconds ?? downStabilizationDefaultSeconds) * 1000;
  history.recommendations = history.recommendations.filter(
    ({ atMs }) => nowMs - atMs < Math.max(upWindowMs, downWindowMs),
  );
  const recommendationsWithin = (windowMs: number) =>
    history.recommendations
      .filter(({ atMs }) => nowMs - atMs < windowMs)
      .map((recommendation) => recommendation.replicas);
  const lowestRecommendation = Math.min(desiredReplicas, ...recommendationsWithin(upWindowMs));
  const highestRecommendation = Math.max(desiredReplicas, ...recommendationsWithin(downWindowMs));
  history.recommendations.push({ atMs: nowMs, replicas: desiredReplicas });
  const hasNoBehavior = spec.behavior === undefined;
  const stabilizedReplicas = hasNoBehavior
    ? highestRecommendation
    : Math.min(Math.max(currentReplicas, lowestRecommendation), highestRecommendation);
  const stabilizationReason =
    stabilizedReplicas === desiredReplicas
      ? undefined
      : desiredReplicas < stabilizedReplicas
        ? ([
            'ScaleDownStabilized',
            'recent recommendations were higher than current one, applying the highest recent recommendation',
          ] as const)
        : ([
            'ScaleUpStabilized',
            'recent recommendations were lower than current one, applying the lowest recent recommendation',
          ] as const);
  const minReplicas = spec.minReplicas ?? 1;
  if (stabilizedReplicas > currentReplicas) {
    const policyMax = hasNoBehavior
      ? Math.max(2 * currentReplicas, 4)
      : computeScaleUpLimit(scaleUpRules, history, currentReplicas, nowMs);
    const limit = Math.min(policyMax, spec.maxReplicas);
    if (stabilizedReplicas <= limit)
      return {
        replicas: Math.max(stabilizedReplicas, minReplicas),
        stabilizationReason,
        limitReason: undefined,
      };
    const limitReason =
      policyMax < spec.maxReplicas
        ? ([
            'ScaleUpLimit',
            'the desired replica count is increasing faster than the maximum scale rate',
          ] as const)
        : (['TooManyReplicas', 'the desired replica count is more than the maximum replica count'] as const);
    return {
      replicas: Math.max(limit, Math.min(minReplicas, spec.maxReplicas)),
      stabilizationReason,
      limitReason,
    };
  }
  if (stabilizedReplicas < currentReplicas) {
    const policyMin = computeScaleDownLimit(scaleDownRules, history, currentReplicas, nowMs);
    const limit = Math.max(policyMin, minReplicas);
    if (stabilizedReplicas >= limit)
      return {
        replicas: Math.min(stabilizedReplicas, spec.maxReplicas),
        stabilizationReason,
        limitReason: undefined,
      };
    const limitReason =
      policyMin > minReplicas
        ? ([
            'ScaleDownLimit',
            'the desired replica count is decreasing faster than the maximum scale rate',
          ] as const)
        : (['TooFewReplicas', 'the desired replica count is less than the minimum replica count'] as const);
    return { replicas: Math.min(limit, spec.maxReplicas), stabilizationReason, limitReason };
  }
  return { replicas: stabilizedReplicas, stabilizationReason, limitReason: undefined };
}

function sumRecentChanges(changes: readonly TimedReplicas[], periodSeconds: number, nowMs: number): number {
  return changes
    .filter(({ atMs }) => nowMs - atMs < periodSeconds * 1000)
    .reduce((sum, change) => sum + change.replicas, 0);
}

function computeScaleUpLimit(
  rules: HPAScalingRules | undefined,
  history: ScalingHistory,
  currentReplicas: number,
  nowMs: number,
): number {
  const selectPolicy = rules?.selectPolicy ?? 'Max';
  if (selectPolicy === 'Disabled') return currentReplicas;
  const limits = (rules?.policies ?? defaultScaleUpPolicies).map(({ type, value, periodSeconds }) => {
    const periodStartReplicas =
      currentReplicas -
      sumRecentChanges(history.scaleUps, periodSeconds, nowMs) +
      sumRecentChanges(history.scaleDowns, periodSeconds, nowMs);
    return type === 'Pods' ? periodStartReplicas + value : Math.ceil(periodStartReplicas * (1 + value / 100));
  });
  return Math.max(currentReplicas, selectPolicy === 'Min' ? Math.min(...limits) : Math.max(...limits));
}

function computeScaleDownLimit(
  rules: HPAScalingRules | undefined,
  history: ScalingHistory,
  currentReplicas: number,
  nowMs: number,
): number {
  const selectPolicy = rules?.selectPolicy ?? 'Max';
  if (selectPolicy === 'Disabled') return currentReplicas;
  const limits = (rules?.policies ?? defaultScaleDownPolicies).map(({ type, value, periodSeconds }) => {
    const periodStartReplicas =
      currentReplicas +
      sumRecentChanges(history.scaleDowns, periodSeconds, nowMs) -
      sumRecentChanges(history.scaleUps, periodSeconds, nowMs);
    return type === 'Pods'
      ? periodStartReplicas - value
      : Math.floor(periodStartReplicas * (1 - value / 100));
  });
  return Math.min(currentReplicas, selectPolicy === 'Min' ? Math.max(...limits) : Math.min(...limits));
}

/** Records a change of the replica count. Policies consider at most the last half hour. */
export function recordScaleEvent(
  history: ScalingHistory,
  oldReplicas: number,
  newReplicas: number,
  nowMs: number,
): void {
  const dropExpired = (changes: TimedReplicas[]) => changes.filter(({ atMs }) => nowMs - atMs < periodMaxMs);
  history.scaleUps = dropExpired(history.scaleUps);
  history.scaleDowns = dropExpired(history.scaleDowns);
  if (newReplicas > oldReplicas) history.scaleUps.push({ atMs: nowMs, replicas: newReplicas - oldReplicas });
  if (newReplicas < oldReplicas)
    history.scaleDowns.push({ atMs: nowMs, replicas: oldReplicas - newReplicas });
}
