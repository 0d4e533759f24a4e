// The API behavior and `kubectl get` columns of the API Priority and Fairness kinds.

import type { FlowSchema, PriorityLevelConfiguration } from '../generated/types.js';
import { ageColumn, column, nameColumn, noneText } from '../printing/column.js';
import { flowSchemaValidator, priorityLevelValidator } from '../validate/extension/flow-control.js';
import type { BuiltInKind } from './contract.js';

export const flowSchema: BuiltInKind = {
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
  kind: 'FlowSchema',
  hasGeneration: true,
  validator: flowSchemaValidator,
  columns: [
    nameColumn,
    column<FlowSchema>('PriorityLevel', ({ spec }) => spec?.priorityLevelConfiguration.name ?? ''),
    column<FlowSchema>('MatchingPrecedence', ({ spec }) => spec?.matchingPrecedence ?? 0),
    column<FlowSchema>('DistinguisherMethod', ({ spec }) => spec?.distinguisherMethod?.type ?? noneText),
    ageColumn,
    column<FlowSchema>(
      'MissingPL',
      ({ status }) => (status?.conditions ?? []).find(({ type }) => type === 'Dangling')?.status ?? '?',
    ),
  ],
};

function queuingCell(field: 'queues' | 'handSize' | 'queueLengthLimit') {
  return ({ spec }: PriorityLevelConfiguration) => spec?.limited?.limitResponse?.queuing?.[field] ?? noneText;
}

export const priorityLevelConfiguration: BuiltInKind = {
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
  kind: 'PriorityLevelConfiguration',
  hasGeneration: true,
  validator: priorityLevelValidator,
  columns: [
    nameColumn,
    column<PriorityLevelConfiguration>('Type', ({ spec }) => spec?.type ?? ''),
    column<PriorityLevelConfiguration>(
      'NominalConcurrencyShares',
      ({ spec }) => spec?.limited?.nominalConcurrencyShares ?? noneText,
    ),
    column<PriorityLevelConfiguration>('Queues', queuingCell('queues')),
    column<PriorityLevelConfiguration>('HandSize', queuingCell('handSize')),
    column<PriorityLevelConfiguration>('QueueLengthLimit', queuingCell('queueLengthLimit')),
    ageColumn,
  ],
};
