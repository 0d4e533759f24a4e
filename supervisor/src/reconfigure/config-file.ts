import { dirname, join, posix, resolve, win32 } from 'node:path';
import { parseYamlNodes, type YamlMap, type YamlNode } from '@kubelab/api';
import type { ExtraMount, InstanceSettings } from '@kubelab/topology';
import { type Disk, parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { optionalKinds, type ScalableKind, scalableKinds } from './kinds.js';
import { validateNodeSettings } from './node-settings.js';

/** The config file fields that correspond to the options of `kubelab up` with the same names. */
export const optionFields = [
  'port',
  'runtime',
  'hollowNodes',
  'ipFamilies',
  'proxyMode',
  'dnsUpstream',
  'schedulerConfig',
  'containerRuntimeEndpoint',
  'historyMib',
  'historyHours',
  'electOnDisconnect',
  'timings',
  'strict',
  'endpointDelay',
  'auditPolicyFile',
  'kubernetesVersion',
];
const pathOptions = ['schedulerConfig', 'auditPolicyFile'];
const typeFields = { apiVersion: 'kubelab.dev/v1', kind: 'Cluster' };

/** The parsed config file of `kubelab up --config` (docs/tasks/resizing.md). */
export interface ClusterConfig {
  /** The settings of each instance, by component kind, for the kinds that the file lists. */
  readonly instances: Readonly<Record<string, readonly InstanceSettings[]>>;
  /** The optional component kinds to omit from the cluster. */
  readonly without: readonly string[];
  readonly options: readonly { readonly name: string; readonly text: string; readonly line: number }[];
}

/** Paths in the file are relative to its folder. Rejects with DiskError or UserFileError. */
export async function readClusterConfig(disk: Pick<Disk, 'readFile'>, path: string): Promise<ClusterConfig> {
  return parseUserFile(path, await readUserBytes(disk, path), (text) =>
    parseClusterConfig(text, dirname(path)),
  );
}

export function parseClusterConfig(text: string, folder: string): ClusterConfig {
  const [root, secondDocument] = parseYamlNodes(text);
  if (root === undefined) throw new UserFileError({}, "the file is empty; add a setting such as 'nodes: 3'");
  if (secondDocument !== undefined)
    throw errorAt(secondDocument, 'the file must contain a single YAML document');
  return parseClusterNode(root, folder);
}

export function parseClusterNode(root: YamlNode, folder: string): ClusterConfig {
  for (const [name, expectedValue] of Object.entries(typeFields)) {
    const valueNode = root.is === 'map' ? root.fields.get(name)?.node : undefined;
    if (valueNode !== undefined && textOf(valueNode, name) !== expectedValue)
      throw errorAt(valueNode, `${name} must be ${expectedValue}; this file is for another program`);
  }
  const allowedFields = [...scalableKinds.map(({ configField }) => configField), 'without', ...optionFields];
  const fields = fieldsOf(root, 'the cluster', [...Object.keys(typeFields), ...allowedFields]);
  const instances: Record<string, InstanceSettings[]> = {};
  for (const scalableKind of scalableKinds) {
    const node = fields.get(scalableKind.configField)?.node;
    if (node !== undefined) instances[scalableKind.kind] = parseInstances(node, scalableKind, folder);
  }
  const without = itemsOf(fields.get('without')?.node, 'without').map((item) => {
    const kind = textOf(item, 'a kind');
    if (!optionalKinds.some((optional) => optional === kind))
      throw errorAt(item, `only ${optionalKinds.join(', ')} can be omitted, not '${kind}'`);
    if ((instances[kind]?.length ?? 0) > 0)
      throw errorAt(item, `the file also asks for instances of ${kind}, so it cannot be omitted`);
    return kind;
  });
  const options = [...fields]
    .filter(([name]) => optionFields.includes(name))
    .map(([name, { node, line }]) => {
      const value = textOf(node, name);
      return {
        name,
        line,
        text: pathOptions.includes(name) && value !== 'none' ? resolve(folder, value) : value,
      };
    });
  return { instances, without, options };
}

function parseInstances(
  node: YamlNode,
  { configField, min, max, settingsType }: ScalableKind,
  folder: string,
): InstanceSettings[] {
  const isList = node.is === 'list' && settingsType !== undefined;
  const count = isList ? node.items.length : node.is === 'scalar' ? node.value : undefined;
  if (typeof count !== 'number' || !Number.isInteger(count) || count < min || count > max) {
    const listHint = settingsType === undefined ? '' : ', or a list of that length';
    throw errorAt(node, `${configField} must be a number from ${min} to ${max}${listHint}`);
  }
  if (!isList) return Array.from({ length: count }, () => ({}));
  return node.items.map((item) =>
    settingsType === 'node' ? parseNodeSettings(item, folder) : parseProgramSettings(item, folder),
  );
}

function parseNodeSettings(node: YamlNode, folder: string): InstanceSettings {
  const fields = fieldsOf(node, 'a node', ['cpu', 'memory', 'zone', 'labels', 'taints', 'extraMounts']);
  const fieldText = (name: string) => {
    const field = fields.get(name);
    return field && textOf(field.node, name);
  };
  const zone = fields.get('zone');
  const labels = [...fieldsOf(fields.get('labels')?.node, 'labels')];
  const settings = {
    cpu: fieldText('cpu'),
    memory: fieldText('memory'),
    zone: zone && exactTextOf(zone.node, 'zone'),
    labels: Object.fromEntries(labels.map(([key, field]) => [key, labelValueOf(field.node, key)])),
    taints: itemsOf(fields.get('taints')?.node, 'taints').map((item) => textOf(item, 'a taint')),
  };
  const extraMounts = itemsOf(fields.get('extraMounts')?.node, 'extraMounts').map((item) =>
    parseExtraMount(item, folder),
  );
  return {
    ...validateNodeSettings(settings, (name, reason) =>
      errorAt(fields.get(name) ?? node, `${name}: ${reason}`),
    ),
    ...(extraMounts.length > 0 && { extraMounts }),
  };
}

function parseExtraMount(node: YamlNode, folder: string): ExtraMount {
  const fields = fieldsOf(node, 'an extra mount', ['hostPath', 'containerPath', 'readOnly']);
  const pathOf = (name: string) => {
    const field = fields.get(name);
    const path = field === undefined ? '' : textOf(field.node, name);
    if (path === '') throw errorAt(node, `an extra mount needs a ${name}`);
    return path;
  };
  const [hostPath, containerPath] = [pathOf('hostPath'), pathOf('containerPath')];
  if (hostPath.startsWith('~')) throw errorAt(node, 'hostPath cannot begin with ~; write the whole path');
  if (!containerPath.startsWith('/')) throw errorAt(node, 'containerPath must be an absolute path');
  const readOnly = fields.get('readOnly')?.node;
  if (readOnly !== undefined && (readOnly.is !== 'scalar' || typeof readOnly.value !== 'boolean'))
    throw errorAt(readOnly, 'readOnly must be true or false');
  return {
    // A Compose file may be meant for Windows, whose rule accepts the absolute paths of Linux too.
    hostPath: win32.isAbsolute(hostPath) ? hostPath : join(folder, hostPath),
    containerPath: posix.resolve(containerPath),
    ...(readOnly?.value === true && { readOnly: true }),
  };
}

function labelValueOf(node: YamlNode, key: string): string {
  return isEmpty(node) ? '' : exactTextOf(node, `the value of the label ${key}`);
}

/** Refuses unquoted numbers, because YAML would silently turn 1.10 into 1.1, and 010 into 8. */
function exactTextOf(node: YamlNode, description: string): string {
  if (node.is === 'scalar' && typeof node.value === 'number')
    throw errorAt(node, `${description} must be in quotes`);
  return textOf(node, description);
}

function parseProgramSettings(node: YamlNode, folder: string): InstanceSettings {
  const fields = fieldsOf(node, 'an instance', ['program', 'args']);
  const program = fields.get('program');
  const args = itemsOf(fields.get('args')?.node, 'args').map((item) => exactTextOf(item, 'an argument'));
  if (program !== undefined)
    return { program: { path: resolve(folder, textOf(program.node, 'program')), args } };
  if (args.length > 0) throw errorAt(node, 'args needs a program');
  return {};
}

const errorAt = ({ line }: { readonly line: number }, reason: string) => new UserFileError({ line }, reason);

const isEmpty = (node: YamlNode): boolean => node.is === 'scalar' && node.value === null;

function fieldsOf(
  node: YamlNode | undefined,
  description: string,
  allowedFields?: readonly string[],
): YamlMap['fields'] {
  if (node === undefined || isEmpty(node)) return new Map();
  if (node.is !== 'map') throw errorAt(node, `${description} must be a map of fields`);
  for (const [name, field] of node.fields)
    if (allowedFields !== undefined && !allowedFields.includes(name))
      throw errorAt(
        field,
        `${description} has no field '${name}'; valid fields: ${allowedFields.join(', ')}`,
      );
  return node.fields;
}

function itemsOf(node: YamlNode | undefined, description: string): readonly YamlNode[] {
  if (node === undefined || isEmpty(node)) return [];
  if (node.is !== 'list') throw errorAt(node, `${description} must be a list`);
  return node.items;
}

function textOf(node: YamlNode, description: string): string {
  if (node.is !== 'scalar' || node.value === null)
    throw errorAt(node, `${description} must be a single value`);
  return node.word ?? String(node.value);
}
