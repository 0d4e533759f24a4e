import type { ScenarioEvent } from '@kubelab/chaos';

export function parseScenarioEvent(head: unknown): ScenarioEvent {
  if (isEvent(head)) return head;
  throw new Error('chaos-0 sent a malformed scenario step');
}

function isEvent(head: unknown): head is ScenarioEvent {
  return typeof head === 'object' && head !== null && ('done' in head || 'step' in head);
}
