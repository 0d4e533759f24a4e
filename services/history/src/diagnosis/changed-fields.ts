import { deepEqual, isObject } from '@kubelab/api';
import type { Edit } from '@kubelab/history/changes';
import { hiddenValue, isHiddenInReports } from '@kubelab/telemetry/redaction';
import type { FieldChange } from './contract.js';

const valueLengthMax = 120;
const ignoredFields = /^(status|kind|apiVersion|metadata\.(?!labels|deletionTimestamp).*)$/;
/** Fields such as selectors, which are reported as one value instead of being compared key by key. */
const atomicFields =
  /(^spec\.(selector|podSelector|ingress|egress|taints)|\.(nodeSelector|tolerations|clientConfig\.service))$/;

/**
 * Lists the fields that an edit has changed. List items are identified by name: `spec.containers[web].image`.
 */
export function changedFields({ change, before, after }: Edit): FieldChange[] {
  // The history does not store secret values, only the names of the data keys that changed.
  const changes: FieldChange[] = (change.changedKeys ?? []).map((key) => ({
    field: `data.${key}`,
    old: hiddenValue,
    new: hiddenValue,
  }));
  const visit = (field: string, oldValue: unknown, newValue: unknown): void => {
    if (ignoredFields.test(field) || deepEqual(oldValue, newValue)) return;
    const [oldChildren, newChildren] = [childrenOf(oldValue), childrenOf(newValue)];
    if (oldChildren !== undefined && newChildren !== undefined && !atomicFields.test(field)) {
      for (const pathSegment of new Set([...oldChildren.keys(), ...newChildren.keys()]))
        visit(
          field === '' ? pathSegment.slice(1) : `${field}${pathSegment}`,
          oldChildren.get(pathSegment),
          newChildren.get(pathSegment),
        );
    } else if (!field.endsWith('].name')) {
      const isSecret = isHiddenInReports(change.kind, field, [oldValue, newValue]);
      const displayValue = (value: unknown) =>
        value === undefined ? undefined : isSecret ? hiddenValue : formatValue(value);
      changes.push({ field, old: displayValue(oldValue), new: displayValue(newValue) });
    }
  };
  visit('', before, after);
  return changes;
}

function childrenOf(value: unknown = {}): Map<string, unknown> | undefined {
  if (isObject(value)) return new Map(Object.entries(value).map(([key, child]) => [`.${key}`, child]));
  if (!Array.isArray(value) || !value.every(isObject)) return undefined;
  return new Map(value.map((item, index) => [`[${item.name || index}]`, item]));
}

function formatValue(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}...` : text;
}
