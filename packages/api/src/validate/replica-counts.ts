import type { FieldError, KubeObject } from '../contract.js';
import { isObject } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { nonNegative } from './common.js';
import { allErrors, errorsOfEach } from './error-lists.js';

/** These count some of the `replicas`. Each kind has only some of them. */
const parts = [
  'updatedReplicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'currentReplicas',
  'availableReplicas',
];

/** Checks the numbers of pods in the status of a kind with replicas, such as a Deployment. */
export function replicaCountErrors({ status }: KubeObject): FieldError[] {
  if (!isObject(status)) return [];
  const count = (name: string) => Number(status[name] ?? 0);
  const atMost = (name: string, limit: string, limitText: string) =>
    count(name) > count(limit)
      ? [fieldErrors.invalid(`status.${name}`, count(name), `cannot be greater than ${limitText}`)]
      : [];
  return allErrors(
    errorsOfEach(['replicas', ...parts], (name) => nonNegative(`status.${name}`, count(name))),
    errorsOfEach(parts, (name) => (name in status ? atMost(name, 'replicas', 'status.replicas') : [])),
    atMost('availableReplicas', 'readyReplicas', 'readyReplicas'),
  );
}
