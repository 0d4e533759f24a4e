// The API behavior and `kubectl get` columns of PriorityClasses and RuntimeClasses.

import type { PriorityClass, RuntimeClass } from '../generated/types.js';
import { ageColumn, column, integerType, nameColumn } from '../printing/column.js';
import { priorityClassValidator, runtimeClassValidator } from '../validate/cluster/classes.js';
import { runtimeClassWarner } from '../warnings/cluster.js';
import type { BuiltInKind } from './contract.js';

export const priorityClass: BuiltInKind = {
  apiVersion: 'scheduling.k8s.io/v1',
  kind: 'PriorityClass',
  shortNames: ['pc'],
  hasGeneration: true,
  validator: priorityClassValidator,
  columns: [
    nameColumn,
    column<PriorityClass>('Value', ({ value }) => value ?? 0, integerType),
    column<PriorityClass>('Global-Default', ({ globalDefault }) => globalDefault ?? false, {
      type: 'boolean',
    }),
    ageColumn,
    column<PriorityClass>(
      'PreemptionPolicy',
      ({ preemptionPolicy }) => preemptionPolicy ?? 'PreemptLowerPriority',
    ),
  ],
};

export const runtimeClass: BuiltInKind = {
  apiVersion: 'node.k8s.io/v1',
  kind: 'RuntimeClass',
  createOnUpdate: true,
  requiresResourceVersion: true,
  validator: runtimeClassValidator,
  warner: runtimeClassWarner,
  columns: [nameColumn, column<RuntimeClass>('Handler', ({ handler }) => handler), ageColumn],
};
