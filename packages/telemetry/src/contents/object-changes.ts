import { isRecord } from '@kubelab/world/helpers';
import type { Fields } from './values.js';

/** Fields that change with every write, or that repeat another field's information. */
const ignoredFields =
  /^(managedFields|resourceVersion|generation|observedGeneration|last\w*Time|message|reason)$/;
/** The fields that identify an item of a list. */
const identifyingFields = ['type', 'name', 'ip', 'uid'] as const;
const valueLengthMax = 40;
const listedFieldsMax = 3;

/**
 * Returns one line for each difference between two states of an object: `spec.replicas
 * 1 -> 3`, `condition Ready False
 * -> True`.
 */
export function describeChanges(before: unknown, after: unknown, hideValues = false): string[] {
  const changes: string[] = [];
  const valueText = (value: unknown) => (hideValues ? '...' : truncateValue(value));
  const visit = (path: string, oldValue: unknown, newValue: unknown): void => {
    if (JSON.stringify(oldValue) === JSON.stringify(newValue)) return;
    const label = path.replace(/^status\.conditions\[(.*)\]$/, 'condition $1');
    if (path.startsWith('status.conditions[') && isRecord(newValue)) {
      const oldStatus = isRecord(oldValue) ? oldValue.status : undefined;
      if (oldStatus !== newValue.status) visit(label, oldStatus, newValue.status);
      return;
    }
    if (path === 'spec.taints') {
      changes.push(...taintChanges(oldValue, newValue));
      return;
    }
    const [oldFields, newFields] = [fieldsOf(oldValue), fieldsOf(newValue)];
    if (
      newFields !== undefined &&
      (oldFields !== undefined || (oldValue === undefined && isListedByField(path, newFields)))
    ) {
      const fieldNames = new Set([...Object.keys(oldFields ?? {}), ...Object.keys(newFields)]);
      for (const name of fieldNames)
        if (!ignoredFields.test(name))
          visit(childPath(path, name), oldFields?.[name] ?? undefined, newFields[name] ?? undefined);
    } else if (newValue === undefined) changes.push(`${label} removed`);
    else if (oldValue === undefined)
      changes.push(newFields === undefined ? `${label} = ${valueText(newValue)}` : `${label} added`);
    else changes.push(`${label} ${valueText(oldValue)} -> ${valueText(newValue)}`);
  };
  visit('', before, after);
  return changes;
}

function taintChanges(before: unknown, after: unknown): string[] {
  const formatTaint = ({ key, value, effect }: Fields) => `${key}${value ? `=${value}` : ''}:${effect}`;
  const [oldTaints = [], newTaints = []] = [before, after].map((taints) =>
    Array.isArray(taints) ? taints.map(formatTaint) : [],
  );
  return [
    ...newTaints.filter((taint) => !oldTaints.includes(taint)).map((taint) => `taint ${taint} added`),
    ...oldTaints.filter((taint) => !newTaints.includes(taint)).map((taint) => `taint ${taint} removed`),
  ];
}

/** Appends a name to a path: `spec.replicas`, `spec.containers[web]`, `metadata.labels[example.com/tier]`. */
function childPath(path: string, name: string): string {
  if (path === '') return name;
  if (name.startsWith('[')) return `${path}${name}`;
  return /[./]/.test(name) ? `${path}[${name}]` : `${path}.${name}`;
}

/**
 * Reports whether a new value is printed field by field: top-level parts of an
 * object, and values with few fields.
 */
function isListedByField(path: string, fields: Readonly<Record<string, unknown>>): boolean {
  if (!path.includes('.') || path === 'status.conditions') return true;
  const values = Object.values(fields);
  return values.length <= listedFieldsMax && values.every((value) => typeof value !== 'object');
}

/** Returns an object's fields, or a list's items by their identifying field or index. */
function fieldsOf(value: unknown): Readonly<Record<string, unknown>> | undefined {
  if (isRecord(value)) return value;
  if (!Array.isArray(value) || !value.every(isRecord)) return undefined;
  return Object.fromEntries(
    value.map((item, index) => {
      const key = identifyingFields.find((name) => typeof item[name] === 'string');
      return [`[${key === undefined ? index : item[key]}]`, item];
    }),
  );
}

function truncateValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}...` : text;
}
