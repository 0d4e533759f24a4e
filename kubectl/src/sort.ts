import { type KubeObject, parseQuantity } from '@kubelab/api';
import { KubectlError } from './contract.js';
import { compileFieldPath, normalizeJsonPath } from './json-path-template.js';

/** Implements `--sort-by`. Objects without the field come first. As in kubectl, their order is reversed. */
export function sortedBy<T extends { readonly object: KubeObject }>(
  path: string | undefined,
  items: readonly T[],
): readonly T[] {
  if (path === undefined || items.length === 0) return items;
  const findField = compileFieldPath(path);
  const keyedItems = items.map((item) => ({ item, key: findField(item.object)[0] }));
  const itemsWithField = keyedItems.filter(({ key }) => key !== undefined);
  if (itemsWithField.length === 0)
    throw new KubectlError(
      `couldn't find any field with path ${JSON.stringify(normalizeJsonPath(path))} in the list of objects`,
    );
  const itemsWithoutField = keyedItems.filter(({ key }) => key === undefined).reverse();
  return [...itemsWithoutField, ...itemsWithField.sort((a, b) => compareKeys(a.key, b.key, path))].map(
    ({ item }) => item,
  );
}

function compareKeys(a: unknown, b: unknown, path: string): number {
  const compareValues = <T>(left: T, right: T) => Number(left > right) - Number(left < right);
  const isNumber = (value: unknown) => typeof value === 'number' || typeof value === 'bigint';
  if (a === null || b === null) return compareValues(a !== null, b !== null);
  if (isNumber(a) && isNumber(b)) return compareValues(a, b);
  if (typeof a !== 'string' || typeof b !== 'string')
    throw new KubectlError(
      `Field ${normalizeJsonPath(path)} is an unsortable type: it must have only numbers, or only strings`,
    );
  const [left, right] = [parseQuantity(a), parseQuantity(b)];
  return left && right ? compareValues(left.nanos, right.nanos) : compareValues(a, b);
}
