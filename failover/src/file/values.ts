/**
 * Helpers that read YAML fields of a failover test file. They throw a UserFileError that includes the line
 * number.
 */
import { isAbsolute, join } from 'node:path';
import type { YamlMap, YamlNode } from '@kubelab/api';
import {
  errorAt,
  fieldOf,
  rejectUnknownFields,
  requireItems,
  toPlainValue,
} from '@kubelab/chaos-engine/scenario';
import type { Disk } from '@kubelab/world';

const itemsMax = 100;

/** The folder of the test file. Paths in the file are relative to this folder. */
export interface TestFolder {
  readonly disk: Disk;
  readonly path: string;
}

/** An absent field counts as an empty map. Without `allowedKeys`, any key is allowed. */
export function mapOf(parent: YamlMap, field: string, allowedKeys?: readonly string[]): YamlMap {
  const node = fieldOf(parent, field) ?? { is: 'map', line: parent.line, fields: new Map() };
  if (node.is !== 'map')
    throw errorAt(node, `${field} must be a map${allowedKeys ? ` of ${allowedKeys.join(', ')}` : ''}`);
  if (allowedKeys !== undefined) rejectUnknownFields(node, allowedKeys, field);
  return node;
}

export function optionalItems(map: YamlMap, field: string): readonly YamlNode[] {
  const node = fieldOf(map, field);
  const isEmpty = node === undefined || (node.is === 'list' && node.items.length === 0);
  return isEmpty ? [] : requireItems(map, field, itemsMax);
}

export function stringOf(node: YamlNode, fieldName: string): string {
  const value = toPlainValue(node);
  if (typeof value !== 'string') throw errorAt(node, `${fieldName} must be a string; put numbers in quotes`);
  return value;
}

export function fieldError(map: YamlMap, field: string, reason: string): Error {
  return errorAt(map.fields.get(field) ?? map, reason);
}

export async function existingPath(folder: TestFolder, node: YamlNode): Promise<string> {
  const name = stringOf(node, 'a file name');
  const path = isAbsolute(name) ? name : join(folder.path, name);
  if (!(await folder.disk.exists(path))) throw errorAt(node, `${path} does not exist`);
  return path;
}
