// Defines DaemonSet, StatefulSet and ControllerRevision: their names, validation and `kubectl get` columns.

import type { KubeObject } from '../contract.js';
import type { DaemonSet, StatefulSet } from '../generated/types.js';
import {
  ageColumn,
  column,
  integerType,
  nameColumn,
  noneText,
  selectorText,
  templateColumns,
  wideOnly,
} from '../printing/column.js';
import { daemonSetValidator, revisionValidator, statefulSetValidator } from '../validate/workloads/sets.js';
import { daemonSetWarner, statefulSetWarner } from '../warnings/workloads.js';
import type { BuiltInKind } from './contract.js';

export const daemonSet: BuiltInKind = {
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  shortNames: ['ds'],
  categories: ['all'],
  hasGeneration: true,
  validator: daemonSetValidator,
  warner: daemonSetWarner,
  columns: [
    nameColumn,
    column<DaemonSet>('Desired', ({ status }) => status?.desiredNumberScheduled ?? 0, integerType),
    column<DaemonSet>('Current', ({ status }) => status?.currentNumberScheduled ?? 0, integerType),
    column<DaemonSet>('Ready', ({ status }) => status?.numberReady ?? 0, integerType),
    column<DaemonSet>('Up-to-date', ({ status }) => status?.updatedNumberScheduled ?? 0, integerType),
    column<DaemonSet>('Available', ({ status }) => status?.numberAvailable ?? 0, integerType),
    column<DaemonSet>('Node Selector', ({ spec }) =>
      selectorText({ matchLabels: spec?.template.spec?.nodeSelector ?? {} }),
    ),
    ageColumn,
    ...templateColumns<DaemonSet>(({ spec }) => spec?.template.spec),
    column<DaemonSet>('Selector', ({ spec }) => selectorText(spec?.selector), wideOnly),
  ],
};

export const statefulSet: BuiltInKind = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  shortNames: ['sts'],
  categories: ['all'],
  hasGeneration: true,
  validator: statefulSetValidator,
  warner: statefulSetWarner,
  columns: [
    nameColumn,
    column<StatefulSet>(
      'Ready',
      ({ spec, status }) => `${status?.readyReplicas ?? 0}/${spec?.replicas ?? 0}`,
    ),
    ageColumn,
    ...templateColumns<StatefulSet>(({ spec }) => spec?.template.spec),
  ],
};

function controllerOf({ metadata }: KubeObject): string {
  const owner = (metadata.ownerReferences ?? []).find(({ controller }) => controller === true);
  if (owner === undefined) return noneText;
  const [group] = owner.apiVersion.includes('/') ? owner.apiVersion.split('/') : [''];
  return `${owner.kind.toLowerCase()}${group === '' ? '' : `.${group}`}/${owner.name}`;
}

export const controllerRevision: BuiltInKind = {
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  validator: revisionValidator,
  columns: [
    nameColumn,
    column('Controller', controllerOf),
    column('Revision', ({ revision }) => Number(revision ?? 0)),
    ageColumn,
  ],
};
