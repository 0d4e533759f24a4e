/** Reads the fields of a scenario's YAML. Invalid input throws ScenarioError with its line. */
import type { YamlMap, YamlNode } from '@kubelab/api';
import { ScenarioError } from './scenario.js';
import { toPlainValue } from './values.js';

export function fieldOf(node: YamlNode, name: string): YamlNode | undefined {
  return node.is === 'map' ? node.fields.get(name)?.node : undefined;
}

export function readString(map: YamlMap, field: string): string | undefined {
  const node = fieldOf(map, field);
  const value = node && toPlainValue(node);
  if (value === undefined || value === null) return undefined;
  if (typeof value === 'string') return value.trim();
  throw errorAt(node ?? map, `${field} must be a string`);
}

export function readStringList(map: YamlMap, field: string): string[] {
  const node = fieldOf(map, field);
  if (node === undefined) return [];
  if (node.is !== 'list') throw errorAt(node, `${field} must be a list of strings`);
  // A trailing YAML comment is preserved as part of the returned string.
  return node.items.map((item) => {
    if (item.is !== 'scalar') throw errorAt(item, `${field} must be a string`);
    return `${String(toPlainValue(item))}${item.comment ? `   #${item.comment}` : ''}`;
  });
}

export function rejectUnknownFields(
  map: YamlMap,
  allowedFields: readonly string[],
  mapDescription: string,
): void {
  for (const [name, field] of map.fields)
    if (!allowedFields.includes(name))
      throw errorAt(
        field,
        `${mapDescription} has no field '${name}'; valid fields are ${allowedFields.join(', ')}`,
      );
}

export function errorAt({ line }: { readonly line: number }, message: string): ScenarioError {
  return new ScenarioError(line, message);
}

/** Returns the items of a list field. Throws unless the list has between 1 and `itemsMax` items. */
export function requireItems(map: YamlMap, field: string, itemsMax: number): readonly YamlNode[] {
  const node = fieldOf(map, field);
  if (node?.is !== 'list' || node.items.length === 0) throw errorAt(node ?? map, `${field} must be a list`);
  if (node.items.length > itemsMax)
    throw errorAt(node, `${field}: at most ${itemsMax} items are allowed, not ${node.items.length}`);
  return node.items;
}

export function requireString(map: YamlMap, field: string): string {
  const text = readString(map, field);
  if (text === undefined || text === '') throw errorAt(map, `the field ${field} is missing`);
  return text;
}

/** Reads a field that must be one of `values`. The first value is the default. */
export function readChoice<T>(map: YamlMap, field: string, values: readonly [T, ...T[]]): T {
  const node = fieldOf(map, field);
  if (node === undefined) return values[0];
  const chosenValue = values.find((value) => node.is === 'scalar' && value === node.value);
  if (chosenValue === undefined) throw errorAt(node, `${field} must be one of ${values.join(', ')}`);
  return chosenValue;
}
