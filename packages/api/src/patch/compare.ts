import { deepEqual, getField, isObject, type JsonObject } from '../json/json.js';
import { deducedType, type Field, type FieldType } from '../schema.js';
import {
  elementOf,
  elementsOf,
  emptySet,
  type FieldSet,
  isEmpty,
  isLeaf,
  metadataType,
  self,
  untracked,
  untrackedMetadata,
  fieldSetOf,
  without,
} from './field-set.js';

export interface Changes {
  /** Paths that were added, or whose values differ. */
  readonly changed: FieldSet;
  readonly removed: FieldSet;
}

/**
 * Returns the field paths that differ between two objects, as Kubernetes' structured-merge-diff library does.
 * Callers use the paths to update managedFields. The item order of map lists and sets is ignored.
 */
export function compareObjects(typeName: string, before: JsonObject, after: JsonObject): Changes {
  const metadataOf = ({ metadata }: JsonObject) =>
    isObject(metadata) ? without(metadata, untrackedMetadata) : {};
  const comparison = new Comparison();
  comparison.compareValue('f:metadata', { is: 'object', name: metadataType }, undefined, {
    was: metadataOf(before),
    newValue: metadataOf(after),
  });
  comparison.compareFields({ is: 'object', name: typeName }, without(before, untracked), without(after, untracked));
  return comparison;
}

/** Whether the value is null, `{}` or `[]`. */
export function isEmptyContainer(value: unknown): boolean {
  if (typeof value !== 'object') return false;
  if (Array.isArray(value)) return value.length === 0;
  for (const _member in value) return false;
  return true;
}

interface BeforeAndAfter {
  readonly was: unknown;
  readonly newValue: unknown;
}

/** The changes below one object, map or list. */
class Comparison implements Changes {
  readonly changed: Record<string, FieldSet> = {};
  readonly removed: Record<string, FieldSet> = {};

  compareFields(type: FieldType, before: JsonObject, after: JsonObject): void {
    const fields = type.is === 'object' ? elementsOf(type.name) : undefined;
    const defaultType = type.is === 'map' ? type.of : deducedType;
    const compare = (name: string, was: unknown, newValue: unknown) => {
      if (was === newValue) return;
      const declaredField = fields?.get(name);
      this.compareValue(declaredField?.element ?? `f:${name}`, declaredField?.field.type ?? defaultType, declaredField?.field, { was, newValue });
    };
    for (const name in after) compare(name, getField(before, name), after[name]);
    for (const name in before) if (!Object.hasOwn(after, name)) compare(name, before[name], undefined);
  }

  compareValue(element: string, type: FieldType, field: Field | undefined, { was, newValue }: BeforeAndAfter): void {
    if (was === undefined || newValue === undefined) {
      const set = was === undefined ? this.changed : this.removed;
      set[element] = fieldSetOf(type, field, was === undefined ? newValue : was, 'all') ?? emptySet;
      return;
    }
    if (deepEqual(was, newValue)) return;
    const wasLeaf = isLeaf(type, field, was);
    const becomesLeaf = isLeaf(type, field, newValue);
    if ((wasLeaf && becomesLeaf) || (isEmptyContainer(was) && isEmptyContainer(newValue))) {
      this.changed[element] = emptySet;
      return;
    }
    const nestedChanges = new Comparison();
    if (type.is === 'list' && field !== undefined) nestedChanges.#compareItems(type.of, field, { was, newValue });
    else nestedChanges.compareFields(type, isObject(was) ? was : {}, isObject(newValue) ? newValue : {});
    // A value without a schema may change between a map and a scalar. Null counts as an empty container.
    if (wasLeaf !== becomesLeaf && was !== null && newValue !== null)
      this.changed[element] = isEmpty(nestedChanges.changed) ? emptySet : { [self]: emptySet, ...nestedChanges.changed };
    else if (!isEmpty(nestedChanges.changed)) this.changed[element] = nestedChanges.changed;
    if (!isEmpty(nestedChanges.removed)) this.removed[element] = nestedChanges.removed;
  }

  #compareItems(itemType: FieldType, field: Field, lists: BeforeAndAfter): void {
    const was = itemsByElement(field, lists.was);
    const newValue = itemsByElement(field, lists.newValue);
    const type: FieldType = field.listType === 'set' ? { is: 'scalar', scalar: 'any' } : itemType;
    const whole = (items: readonly unknown[]) =>
      (items.length > 1 ? undefined : fieldSetOf(type, undefined, items[0], 'all')) ?? emptySet;
    for (const [element, items] of newValue) {
      const oldItems = was.get(element) ?? [];
      if (items.length === 1 && oldItems.length <= 1)
        this.compareValue(element, type, undefined, { was: oldItems[0], newValue: items[0] });
      // Items with the same key are owned together, and replaced together.
      else if (!deepEqual(oldItems, items)) {
        this.changed[element] = whole(items);
        if (oldItems.length === 1) this.removed[element] = whole(oldItems);
      }
    }
    for (const [element, items] of was) if (!newValue.has(element)) this.removed[element] = whole(items);
  }
}

function itemsByElement(field: Field, list: unknown): Map<string, unknown[]> {
  const groups = new Map<string, unknown[]>();
  for (const item of Array.isArray(list) ? list : []) {
    const element = elementOf(field, item);
    const group = groups.get(element);
    if (group === undefined) groups.set(element, [item]);
    else group.push(item);
  }
  return groups;
}
