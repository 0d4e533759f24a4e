import type { RuleTable } from './contract.js';

const metricTargetTypes = ['AverageValue', 'Utilization', 'Value'];

/**
 * Defaults and enum values for apps, batch, autoscaling, policy, scheduling, node, and related types in core.
 */
export const workloadRules: RuleTable = {
  'apps.v1.DaemonSetSpec': {
    defaults: { revisionHistoryLimit: 10, updateStrategy: {} },
  },
  'apps.v1.DaemonSetUpdateStrategy': {
    defaults: { type: 'RollingUpdate' },
    enums: { type: ['OnDelete', 'RollingUpdate'] },
  },
  'apps.v1.RollingUpdateDaemonSet': { defaults: { maxUnavailable: 1, maxSurge: 0 } },
  'apps.v1.StatefulSetSpec': {
    defaults: {
      replicas: 1,
      podManagementPolicy: 'OrderedReady',
      updateStrategy: {},
      revisionHistoryLimit: 10,
      persistentVolumeClaimRetentionPolicy: {},
    },
    enums: { podManagementPolicy: ['OrderedReady', 'Parallel'] },
  },
  'apps.v1.StatefulSetUpdateStrategy': {
    defaults: { type: 'RollingUpdate' },
    enums: { type: ['OnDelete', 'RollingUpdate'] },
  },
  'apps.v1.RollingUpdateStatefulSetStrategy': { defaults: { partition: 0 } },
  'apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy': {
    defaults: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    enums: { whenDeleted: ['Delete', 'Retain'], whenScaled: ['Delete', 'Retain'] },
  },
  'core.v1.ReplicationControllerSpec': {
    defaults: { replicas: 1 },
  },
  'batch.v1.CronJobSpec': {
    defaults: {
      concurrencyPolicy: 'Allow',
      suspend: false,
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 1,
    },
    enums: { concurrencyPolicy: ['Allow', 'Forbid', 'Replace'] },
  },
  'batch.v1.JobSpec': {
    enums: {
      completionMode: ['Indexed', 'NonIndexed'],
      podReplacementPolicy: ['Failed', 'TerminatingOrFailed'],
    },
  },
  'batch.v1.PodFailurePolicyRule': { enums: { action: ['Count', 'FailIndex', 'FailJob', 'Ignore'] } },
  'batch.v1.PodFailurePolicyOnExitCodesRequirement': {
    enums: { operator: ['In', 'NotIn'] },
  },
  'batch.v1.PodFailurePolicyOnPodConditionsPattern': {
    defaults: { status: 'True' },
    enums: { status: ['False', 'True', 'Unknown'] },
  },
  'autoscaling.v2.HorizontalPodAutoscalerSpec': { defaults: { minReplicas: 1 } },
  'autoscaling.v1.HorizontalPodAutoscalerSpec': {
    defaults: { minReplicas: 1 },
  },
  'autoscaling.v2.HPAScalingRules': {
    defaults: { selectPolicy: 'Max' },
    enums: { selectPolicy: ['Disabled', 'Max', 'Min'] },
  },
  'autoscaling.v2.HPAScalingPolicy': { enums: { type: ['Percent', 'Pods'] } },
  'autoscaling.v2.MetricSpec': {
    enums: { type: ['ContainerResource', 'External', 'Object', 'Pods', 'Resource'] },
  },
  'autoscaling.v2.MetricTarget': { enums: { type: metricTargetTypes } },
  'policy.v1.PodDisruptionBudgetSpec': {
    enums: { unhealthyPodEvictionPolicy: ['AlwaysAllow', 'IfHealthyBudget'] },
  },
  'scheduling.v1.PriorityClass': {
    defaults: { preemptionPolicy: 'PreemptLowerPriority' },
    enums: { preemptionPolicy: ['Never', 'PreemptLowerPriority'] },
  },
  'core.v1.ResourceQuotaSpec': {
    enums: {
      scopes: [
        'BestEffort',
        'CrossNamespacePodAffinity',
        'NotBestEffort',
        'NotTerminating',
        'PriorityClass',
        'Terminating',
        'VolumeAttributesClass',
      ],
    },
  },
  'core.v1.ScopedResourceSelectorRequirement': {
    enums: { operator: ['DoesNotExist', 'Exists', 'In', 'NotIn'] },
  },
};
