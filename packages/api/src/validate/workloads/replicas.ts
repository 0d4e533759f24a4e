// Validates Deployments, ReplicaSets and ReplicationControllers. A `FieldCursor` is a value with its field
// path, and its methods report errors at that path. `old` is the stored object in an update.

import type {
  Deployment,
  DeploymentStrategy,
  ReplicaSet,
  ReplicaSetSpec,
  ReplicaSetStatus,
  ReplicationController,
} from '../../generated/types.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { checkPodTemplate } from '../pod/spec.js';
import { checkSelector } from '../selectors.js';
import {
  checkAtMost100Percent,
  checkCollisionCount,
  checkIntOrPercent,
  checkLongRunningTemplate,
  checkReplicaCounts,
  checkSelectorMatchesTemplate,
  checkSelectorNotEmpty,
  numericPartOf,
} from './common.js';

export const deploymentValidator: Validator<Deployment> = {
  requiresQualifiedFinalizers: true,
  check(deployment, old) {
    const spec = deployment.at('spec');
    spec.nonNegative('replicas');
    checkSelectorAndTemplate(spec);
    checkStrategy(spec.at('strategy'));
    spec.nonNegative('minReadySeconds', 'revisionHistoryLimit', 'progressDeadlineSeconds');
    spec
      .ifSet('progressDeadlineSeconds')
      ?.atLeast(spec.at('minReadySeconds').number + 1, 'must be greater than minReadySeconds');
    if (old !== undefined) spec.at('selector').immutable(old.spec?.selector);
  },
  checkStatus(deployment, old) {
    const status = deployment.at('status');
    const countFields = ['updatedReplicas', 'readyReplicas', 'availableReplicas'] as const;
    status.nonNegative(
      'observedGeneration',
      'replicas',
      ...countFields,
      'unavailableReplicas',
      'collisionCount',
    );
    checkReplicaCounts(status, countFields);
    checkCollisionCount(status.at('collisionCount'), old.status?.collisionCount);
  },
};

function checkSelectorAndTemplate(spec: FieldCursor<ReplicaSetSpec>): void {
  const [selector, template] = [spec.at('selector'), spec.at('template')];
  spec.requireField('selector');
  checkSelectorNotEmpty(selector, 'deployment');
  if (!checkSelector(selector)) {
    selector.invalid('invalid label selector');
    return;
  }
  checkSelectorMatchesTemplate(selector.value, template);
  checkPodTemplate(template);
  checkLongRunningTemplate(template, 'ReplicaSet');
}

function checkStrategy(strategy: FieldCursor<DeploymentStrategy>): void {
  const { type } = strategy.fields;
  if (type === 'Recreate')
    strategy.ifSet('rollingUpdate')?.forbidden("may not be specified when strategy `type` is 'Recreate'");
  else if (type !== 'RollingUpdate') strategy.unsupported(['Recreate', 'RollingUpdate']);
  else {
    const rollingUpdate = strategy.at('rollingUpdate');
    const [maxUnavailable, maxSurge] = [rollingUpdate.at('maxUnavailable'), rollingUpdate.at('maxSurge')];
    checkIntOrPercent(maxUnavailable);
    checkIntOrPercent(maxSurge);
    if (numericPartOf(maxUnavailable) === 0 && numericPartOf(maxSurge) === 0)
      maxUnavailable.invalid('may not be 0 when `maxSurge` is 0');
    checkAtMost100Percent(maxUnavailable);
  }
}

export const replicaSetValidator: Validator<ReplicaSet> = {
  requiresQualifiedFinalizers: true,
  check(replicaSet, old) {
    const spec = replicaSet.at('spec');
    spec.nonNegative('replicas', 'minReadySeconds');
    checkSelectorAndTemplate(spec);
    if (old !== undefined) spec.at('selector').immutable(old.spec?.selector);
  },
  checkStatus: (replicaSet) => checkReplicaSetStatus(replicaSet.at('status')),
};

export const replicationControllerValidator: Validator<ReplicationController> = {
  requiresQualifiedFinalizers: true,
  check(controller) {
    const spec = controller.at('spec');
    spec.nonNegative('minReadySeconds');
    spec.requireField('selector');
    spec.nonNegative('replicas');
    const template = spec.requireField('template');
    if (template === undefined) return;
    checkSelectorMatchesTemplate({ matchLabels: spec.fields.selector }, template);
    checkPodTemplate(template);
    checkLongRunningTemplate(template, 'ReplicationController');
  },
  checkStatus: (controller) => checkReplicaSetStatus(controller.at('status')),
};

function checkReplicaSetStatus(status: FieldCursor<ReplicaSetStatus>): void {
  const countFields = ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'] as const;
  status.nonNegative('replicas', ...countFields, 'observedGeneration');
  checkReplicaCounts(status, countFields);
}
