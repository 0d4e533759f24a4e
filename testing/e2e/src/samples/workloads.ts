// Valid workload and scaling objects. Validation tests mutate their fields one at a time (see sample.ts).
// `onlyPaths` limits which fields are mutated, `extraValues` lists more values to try, and `sortCauses`
// ignores the order of validation errors.

import { conditions, containers, selector, timestamp } from './parts.js';
import type { Sample } from './sample.js';

const podTemplateYaml = (restartPolicy: string) =>
  `template: {metadata: {labels: {a: b}}, spec: {${containers}, restartPolicy: ${restartPolicy}, nodeSelector: {fields: none}}}`;
const statusFields = `replicas: 2, readyReplicas: 1, availableReplicas: 1, observedGeneration: 1, conditions: ${conditions}`;

/**
 * Builds a workload sample. Only a few fields of its pod template are mutated, because pods.ts covers the
 * rest.
 */
function workloadSample(
  kind: string,
  body: string,
  extraValues: Sample['extraValues'] = {},
  podSpecPath = 'spec.template.spec',
): Sample {
  const templateValues = {
    'metadata.name': ['a.b', 'a'.repeat(53), 'a'.repeat(63), 'a'.repeat(64)],
    [`${podSpecPath}.restartPolicy`]: [undefined, 'Never', 'OnFailure', 'Other'],
    [`${podSpecPath}.activeDeadlineSeconds`]: [1],
    [`${podSpecPath}.containers.0.image`]: ['', 'j'],
    [`${podSpecPath}.containers.0.volumeMounts`]: [[{ name: 'data', mountPath: '/a' }]],
    [`${podSpecPath}.nodeSelector`]: [{ 'beta.kubernetes.io/os': 'linux' }],
  };
  return { kind, body, skippedPaths: [podSpecPath], extraValues: { ...templateValues, ...extraValues } };
}

export const appSamples: readonly Sample[] = [
  workloadSample(
    'apps/v1 Deployment',
    `{spec: {replicas: 0, paused: true, selector: ${selector}, ${podTemplateYaml('Always')}, minReadySeconds: 1, progressDeadlineSeconds: 5,
      strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}, status: {${statusFields}}}`,
    { 'spec.strategy.type': ['Recreate'] },
  ),
  workloadSample(
    'apps/v1 ReplicaSet',
    `{spec: {replicas: 0, selector: {matchLabels: {a: b}}, ${podTemplateYaml('Always')}}, status: {${statusFields}}}`,
  ),
  workloadSample(
    'v1 ReplicationController',
    `{spec: {replicas: 0, selector: {a: b}, ${podTemplateYaml('Always')}}, status: {${statusFields}}}`,
  ),
  workloadSample(
    'apps/v1 DaemonSet',
    `{spec: {selector: {matchLabels: {a: b}}, ${podTemplateYaml('Always')},
      updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}, status: {numberReady: 1}}`,
    { 'spec.updateStrategy.type': ['OnDelete'] },
  ),
  workloadSample(
    'apps/v1 StatefulSet',
    `{spec: {replicas: 0, selector: {matchLabels: {a: b}}, ${podTemplateYaml('Always')}, serviceName: a, podManagementPolicy: Parallel,
      ordinals: {start: 1}, updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}},
      persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain},
      volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]},
      status: {${statusFields}, collisionCount: 1}}`,
    { 'spec.updateStrategy.type': ['OnDelete'] },
  ),
  { kind: 'apps/v1 ControllerRevision', body: '{revision: 1, data: {a: b}}' },
];

const indexedJobFields = 'completionMode: Indexed, completions: 5, parallelism: 2';

export const batchSamples: readonly Sample[] = [
  {
    ...workloadSample(
      'batch/v1 Job',
      `{spec: {${podTemplateYaml('Never')}, managedBy: a.io/b, ${indexedJobFields}, backoffLimitPerIndex: 1,
        maxFailedIndexes: 2, podReplacementPolicy: Failed, successPolicy: {rules: [{succeededIndexes: 0-2, succeededCount: 1}]},
        podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: {containerName: c, operator: In, values: [1, 2]}},
          {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: 'True'}]}]}},
      status: {active: 1, ready: 1, startTime: ${timestamp}, completedIndexes: '0', failedIndexes: '1', conditions: ${conditions},
        uncountedTerminatedPods: {succeeded: [a], failed: [a2]}}}`,
      { 'status.conditions.0.type': ['Complete', 'Failed', 'SuccessCriteriaMet', 'FailureTarget'] },
    ),
    // This field is not mutated, because kube-apiserver drops the connection for a successPolicy without
    // completions (docs/reference/differences.md).
    fixedPaths: ['spec.completions'],
  },
  workloadSample(
    'batch/v1 Job',
    `{spec: {${podTemplateYaml('OnFailure')}, suspend: true, manualSelector: true, selector: {matchLabels: {a: b}},
      completionMode: NonIndexed, podReplacementPolicy: TerminatingOrFailed}}`,
  ),
  {
    kind: 'batch/v1 Job',
    body: `{spec: {${podTemplateYaml('Never')}, suspend: true, completionMode: Indexed, completions: 2, parallelism: 3, backoffLimitPerIndex: 1}}`,
    onlyPaths: ['spec.completions'],
  },
  workloadSample(
    'batch/v1 CronJob',
    `{spec: {schedule: '0 0 1 1 *', suspend: true, timeZone: Etc/UTC, concurrencyPolicy: Forbid, jobTemplate: {spec: {${podTemplateYaml('Never')}}}},
      status: {active: [{name: a}], lastScheduleTime: ${timestamp}}}`,
    {
      'spec.schedule': [
        '@daily',
        '@x',
        '@every 1h',
        '@every x',
        'TZ=UTC 0 0 * * *',
        '60 * * * *',
        '*/0 * * * *',
        '0 0 * * 7',
        'a * * * *',
      ],
      'spec.timeZone': ['Local', 'Mars/Base'],
    },
    'spec.jobTemplate.spec.template.spec',
  ),
];

const scaleTargetFields =
  'scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}, minReplicas: 1, maxReplicas: 2';
const averageValueTarget = 'target: {type: AverageValue, averageValue: 1}';
const utilizationTarget = 'target: {type: Utilization, averageUtilization: 50}';

export const scalingSamples: readonly Sample[] = [
  {
    kind: 'autoscaling/v2 HorizontalPodAutoscaler',
    body: `{spec: {${scaleTargetFields}, metrics: [{type: Resource, resource: {name: cpu, ${utilizationTarget}}},
        {type: ContainerResource, containerResource: {name: cpu, container: c, ${averageValueTarget}}},
        {type: Pods, pods: {metric: {name: a, selector: {matchLabels: {a: b}}}, ${averageValueTarget}}},
        {type: Object, object: {describedObject: {kind: Service, name: a}, metric: {name: a}, target: {type: Value, value: 1}}},
        {type: External, external: {metric: {name: a}, ${averageValueTarget}}}],
        behavior: {scaleUp: {stabilizationWindowSeconds: 1, selectPolicy: Min, policies: [{type: Pods, value: 1, periodSeconds: 1}]}}},
      status: {currentReplicas: 1, desiredReplicas: 1}}`,
    extraValues: { 'spec.metrics.4.external.target.value': ['1'] },
    sortCauses: true,
  },
  {
    kind: 'autoscaling/v1 HorizontalPodAutoscaler',
    body: `{spec: {${scaleTargetFields}, targetCPUUtilizationPercentage: 50}}`,
  },
  {
    kind: 'policy/v1 PodDisruptionBudget',
    body: `{spec: {minAvailable: 1, selector: ${selector}, unhealthyPodEvictionPolicy: AlwaysAllow},
      status: {disruptionsAllowed: 1, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1, conditions: ${conditions}}}`,
  },
];
