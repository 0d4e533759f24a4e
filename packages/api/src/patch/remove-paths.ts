import { parseExact } from '../json/exact-json.js';
import { isObject, type JsonObject, setField } from '../json/json.js';
import { type Field, type FieldType, objectType, schemalessType } from '../schema.js';
import { isAtomicItem } from './atomic.js';
import { type FieldSet, type ItemCache, itemAt, memberPaths, subtree, union } from './field-set.js';

interface RemovalOptions {
  /** The fields that other managers own. */
  readonly ownedByOthers: FieldSet;
  /** The fields that the current apply sets. */
  readonly intentFields: FieldSet;
  /**
   * The subset of `ownedByOthers` that managers own through an apply, not an update. Defaults to the whole
   * set.
   */
  readonly appliedByOthers?: FieldSet;
  /** In a custom resource, an owned field that loses its last member becomes null. */
  readonly isCustom?: boolean;
}

/**
 * For server-side apply: removes the fields that a manager applied earlier and now omits. Shorter paths are
 * removed first, while items still have the keys that identify them. A container is kept if any manager owns
 * it or something in it. A list item that the manager now omits is removed even if other managers own some of
 * its fields. A map entry is removed too, unless another manager applied one of its fields: stored
 * managedFields may list those fields without the entry itself.
 */
export function removePaths(
  typeName: string,
  object: JsonObject,
  abandonedFields: FieldSet,
  { ownedByOthers, intentFields, appliedByOthers = ownedByOthers, isCustom = false }: RemovalOptions,
): void {
  const rootType: FieldType = { is: 'object', name: typeName };
  const retainedFields = union(ownedByOthers, intentFields);
  const isOwned = (containerPath: readonly string[]) => subtree(retainedFields, containerPath) !== undefined;
  const removal: Removal = { typeName, itemCache: new Map(), memberCounts: new Map(), isOwned, isCustom };
  for (const path of memberPaths(abandonedFields).sort((a, b) => a.length - b.length)) {
    // Paths use the FieldsV1 notation: `f:` starts a field name, and `k:` starts the key of a list item.
    const isItem = path.at(-1)?.startsWith('k:') === true;
    const isApplied = (subtree(appliedByOthers, path) ?? subtree(intentFields, path)) !== undefined;
    const shouldKeep = isOwned(path)
      ? isApplied || !isMapEntry(rootType, path)
      : isKeyOfOwnedItem(ownedByOthers, path);
    if (isItem || !shouldKeep) removePath(removal, object, path);
  }
}

/**
 * Whether the path ends at a map entry. A field that the schema does not declare also counts as a map entry.
 */
function isMapEntry(type: FieldType, [element = '', ...rest]: readonly string[]): boolean {
  const field = type.is === 'object' ? objectType(type.name).get(element.slice(2)) : undefined;
  if (rest.length === 0) return field === undefined;
  return isMapEntry(
    type.is === 'map' || type.is === 'list' ? type.of : (field?.type ?? schemalessType),
    rest,
  );
}

function isKeyOfOwnedItem(owned: FieldSet, path: readonly string[]): boolean {
  const item = path.at(-2);
  if (item?.startsWith('k:') !== true || subtree(owned, path.slice(0, -1)) === undefined) return false;
  const keys: unknown = parseExact(item.slice(2));
  return isObject(keys) && Object.hasOwn(keys, path.at(-1)?.slice(2) ?? '');
}

/** Fields that remain even if they are empty. */
const builtInStructs = ['f:metadata', 'f:spec', 'f:status'];

type Container = JsonObject | unknown[];

interface Removal {
  readonly typeName: string;
  readonly itemCache: ItemCache;
  readonly isCustom: boolean;
  /** The number of members that are left in each container from which something was removed. */
  readonly memberCounts: Map<Container, number>;
  /** Returns true for containers in which a field manager owns a field. They stay, even if they are empty. */
  readonly isOwned: (containerPath: readonly string[]) => boolean;
}

/**
 * Removes a path, and any containers that the removal leaves empty. If the path passes through a struct in
 * which no manager owns anything, such as a probe, the whole struct is removed, including its defaulted
 * fields.
 */
function removePath(removal: Removal, object: JsonObject, path: readonly string[]): void {
  const { typeName, itemCache, memberCounts, isOwned } = removal;
  const permanentFields = removal.isCustom ? ['f:metadata'] : builtInStructs;
  const steps: { readonly container: Container; readonly remove: () => void }[] = [];
  let value: unknown = object;
  let type: FieldType = { is: 'object', name: typeName };
  let field: Field | undefined;
  for (const [depth, element] of path.entries()) {
    if (element.startsWith('f:')) {
      const name = element.slice(2);
      const container = value;
      if (!isObject(container) || !Object.hasOwn(container, name)) return;
      steps.push({ container, remove: () => void delete container[name] });
      field = type.is === 'object' ? objectType(type.name).get(name) : undefined;
      const containerPath = path.slice(0, depth + 1);
      if (
        field !== undefined &&
        !(depth === 0 && permanentFields.includes(element)) &&
        !isOwned(containerPath)
      )
        break;
      type = type.is === 'map' ? type.of : (field?.type ?? { is: 'scalar', scalar: 'any' });
      value = container[name];
    } else {
      const container = value;
      if (!Array.isArray(container)) return;
      const index = container.indexOf(itemAt(container, element, field, itemCache));
      if (index < 0) return;
      steps.push({ container, remove: () => void container.splice(index, 1) });
      type = type.is === 'list' ? type.of : type;
      if (isAtomicItem(type) && depth < path.length - 1) return;
      value = container[index];
      field = undefined;
    }
  }
  for (let length = steps.length; length > 0; length -= 1) {
    const step = steps[length - 1];
    if (step === undefined) return;
    // The size is cached, because counting the members after each removal would take quadratic time.
    const remainingCount = (memberCounts.get(step.container) ?? Object.keys(step.container).length) - 1;
    memberCounts.set(step.container, remainingCount);
    step.remove();
    const containerPath = path.slice(0, length - 1);
    const isField = containerPath.at(-1)?.startsWith('f:') === true;
    if (!isField || remainingCount > 0) return;
    const parent = steps[length - 2]?.container;
    if (removal.isCustom && isOwned(containerPath) && containerPath[0] !== 'f:metadata' && isObject(parent))
      setField(parent, containerPath.at(-1)?.slice(2) ?? '', null);
    if (
      (containerPath.length === 1 && permanentFields.includes(containerPath[0] ?? '')) ||
      isOwned(containerPath)
    )
      return;
  }
}
