import { isRecord, listOf, valueAt } from '@kubelab/world/helpers';
import { areParallelArguments, isShownValue } from '../redaction/shown-fields.js';
import type { Fields } from './values.js';

/** Fields that change with every write, or that repeat another field's information. */
const ignoredFields =
  /^(managedFields|resourceVersion|generation|observedGeneration|last\w*Time|message|reason)$/;
/** The fields that identify an item of a list. */
const identifyingFields = ['type', 'name', 'ip', 'uid'] as const;
const valueLengthMax = 40;
const listedFieldsMax = 3;

/** A field in two states of an object. Undefined means that it is absent. */
interface Change {
  readonly path: string;
  /** The parts of `path`, without list items. */
  readonly names: readonly string[];
  readonly before: unknown;
  readonly after: unknown;
}

/**
 * Returns one line for each difference between two states of an object, such as `spec.replicas 1 -> 3` or
 * `condition Ready False -> True`. A field whose value may not be shown is only named: `data.colour changed`.
 */
export function describeChanges(before: unknown, after: unknown): string[] {
  return splitChange({ path: '', names: [], before, after }).flatMap((change) =>
    change.path === 'spec.taints'
      ? taintChanges(change.before, change.after)
      : formatChange(change, valueAt(after, 'apiVersion')),
  );
}

/** Descends to the changes that are printed separately. */
function splitChange(change: Change): Change[] {
  if (JSON.stringify(change.before) === JSON.stringify(change.after)) return [];
  return partsOf(change)?.flatMap(splitChange) ?? [change];
}

/** Returns undefined if the change is printed as a whole. */
function partsOf({ path, names, before, after }: Change): Change[] | undefined {
  if (path === 'spec.taints') return undefined;
  if (areParallelArguments(names, before, after))
    return listOf(after).map((item, index) => ({
      path: `${path}[${index}]`,
      names,
      before: listOf(before)[index],
      after: item,
    }));
  if (path.startsWith('status.conditions[') && isRecord(after))
    return [
      {
        path: labelOf(path),
        names: [...names, 'status'],
        before: isRecord(before) ? before.status : undefined,
        after: after.status,
      },
    ];
  const [oldFields, newFields] = [fieldsOf(before), fieldsOf(after)];
  if (newFields === undefined) return undefined;
  const hasParts = before === undefined ? isListedByField(path, newFields) : oldFields !== undefined;
  if (!hasParts) return undefined;
  return Object.keys({ ...oldFields, ...newFields })
    .filter((name) => !ignoredFields.test(name))
    .map((name) => ({
      path: childPath(path, name),
      names: Array.isArray(after) ? names : [...names, name],
      before: oldFields?.[name] ?? undefined,
      after: newFields[name] ?? undefined,
    }));
}

function formatChange({ path, names, before, after }: Change, apiVersion: unknown): string {
  const label = labelOf(path);
  if (after === undefined) return `${label} removed`;
  const isShown = isShownValue(names, [before, after], apiVersion);
  if (before === undefined)
    return isShown && fieldsOf(after) === undefined ? `${label} = ${truncateValue(after)}` : `${label} added`;
  return isShown ? `${label} ${truncateValue(before)} -> ${truncateValue(after)}` : `${label} changed`;
}

function labelOf(path: string): string {
  return path.replace(/^status\.conditions\[(.*)\]$/, 'condition $1');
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
