// Defines the kinds that run replicas of a pod: their names, validation and `kubectl get` columns.

import type { Deployment, ReplicaSet, ReplicationController } from '../generated/types.js';
import {
  ageColumn,
  column,
  containerFieldText,
  integerType,
  nameColumn,
  selectorText,
  templateColumns,
  wideOnly,
} from '../printing/column.js';
import {
  deploymentValidator,
  replicaSetValidator,
  replicationControllerValidator,
} from '../validate/workloads/replicas.js';
import { nameAndTemplateWarner, replicationControllerWarner } from '../warnings/workloads.js';
import type { BuiltInKind } from './contract.js';

export const deployment: BuiltInKind = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  shortNames: ['deploy'],
  categories: ['all'],
  hasGeneration: true,
  validator: deploymentValidator,
  warner: nameAndTemplateWarner,
  columns: [
    nameColumn,
    column<Deployment>('Ready', ({ spec, status }) => `${status?.readyReplicas ?? 0}/${spec?.replicas ?? 0}`),
    column<Deployment>('Up-to-date', ({ status }) => status?.updatedReplicas ?? 0),
    column<Deployment>('Available', ({ status }) => status?.availableReplicas ?? 0),
    ageColumn,
    column<Deployment>('Containers', ({ spec }) => containerFieldText(spec?.template.spec, 'name'), wideOnly),
    column<Deployment>('Images', ({ spec }) => containerFieldText(spec?.template.spec, 'image'), wideOnly),
    column<Deployment>('Selector', ({ spec }) => selectorText(spec?.selector), wideOnly),
  ],
};

export const replicaSet: BuiltInKind = {
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  shortNames: ['rs'],
  categories: ['all'],
  hasGeneration: true,
  validator: replicaSetValidator,
  warner: nameAndTemplateWarner,
  columns: [
    nameColumn,
    column<ReplicaSet>('Desired', ({ spec }) => spec?.replicas ?? 0, integerType),
    column<ReplicaSet>('Current', ({ status }) => status?.replicas ?? 0, integerType),
    column<ReplicaSet>('Ready', ({ status }) => status?.readyReplicas ?? 0, integerType),
    ageColumn,
    column<ReplicaSet>(
      'Containers',
      ({ spec }) => containerFieldText(spec?.template?.spec, 'name'),
      wideOnly,
    ),
    column<ReplicaSet>('Images', ({ spec }) => containerFieldText(spec?.template?.spec, 'image'), wideOnly),
    column<ReplicaSet>('Selector', ({ spec }) => selectorText(spec?.selector), wideOnly),
  ],
};

export const replicationController: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'ReplicationController',
  shortNames: ['rc'],
  categories: ['all'],
  hasGeneration: true,
  validator: replicationControllerValidator,
  warner: replicationControllerWarner,
  columns: [
    nameColumn,
    column<ReplicationController>('Desired', ({ spec }) => spec?.replicas ?? 0, integerType),
    column<ReplicationController>('Current', ({ status }) => status?.replicas ?? 0, integerType),
    column<ReplicationController>('Ready', ({ status }) => status?.readyReplicas ?? 0, integerType),
    ageColumn,
    ...templateColumns<ReplicationController>(({ spec }) => spec?.template?.spec),
    column<ReplicationController>(
      'Selector',
      ({ spec }) => selectorText({ matchLabels: spec?.selector ?? {} }),
      wideOnly,
    ),
  ],
};
