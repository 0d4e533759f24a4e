import { parseYamlNodes, type YamlNode } from '@kubelab/api';
import { type Disk, readUserBytes } from '@kubelab/world';
import { parseUserFile, UserFileError } from '@kubelab/world/user-file';
import {
  type AuditRule,
  auditApiVersion,
  auditLevels,
  auditStages,
  type GroupResources,
} from './contract.js';

const rulesMax = 1_000;
const commonFields = ['omitStages', 'omitManagedFields'];
const selectorFields = ['users', 'userGroups', 'verbs', 'resources', 'namespaces', 'nonResourceURLs'];

/** Reads and validates an audit Policy file. Rejects with DiskError or UserFileError. */
export async function readAuditPolicy(disk: Disk, path: string): Promise<AuditRule[]> {
  return parseUserFile(path, await readUserBytes(disk, path), parseRules);
}

/** `source` is the flag or variable that the text came from, for error messages. */
export function parseAuditPolicy(source: string, text: string): AuditRule[] {
  return parseUserFile(source, new TextEncoder().encode(text), parseRules);
}

function parseRules(text: string): AuditRule[] {
  const [root] = parseYamlNodes(text, { firstOnly: true });
  if (root === undefined) throw new UserFileError({}, 'there is no audit Policy');
  const policy = new FieldReader(root, 'the Policy', [
    'apiVersion',
    'kind',
    'metadata',
    'rules',
    ...commonFields,
  ]);
  policy.readEnum('apiVersion', [auditApiVersion]);
  policy.readEnum('kind', ['Policy']);
  const rules = policy.readList('rules');
  if (rules.length === 0 || rules.length > rulesMax)
    throw policyError(root, `a Policy has 1 to ${rulesMax} rules, not ${rules.length}`);
  return rules.map((rule) => parseRule(rule, policy));
}

function parseRule(node: YamlNode, policy: FieldReader): AuditRule {
  const rule = new FieldReader(node, 'a rule', ['level', ...selectorFields, ...commonFields]);
  const resources = rule.readList('resources').map(parseResources);
  const namespaces = rule.readStrings('namespaces');
  const nonResourceURLs = rule.readStrings('nonResourceURLs');
  if (nonResourceURLs.length > 0 && resources.length + namespaces.length > 0)
    throw policyError(node, 'a rule with nonResourceURLs cannot have resources or namespaces');
  if (!nonResourceURLs.every((url) => /^(\*|\/[^*]*\*?)$/.test(url)))
    throw policyError(node, 'nonResourceURLs begin with /, and may have a * only at their end');
  return {
    level: rule.readEnum('level', auditLevels),
    users: rule.readStrings('users'),
    userGroups: rule.readStrings('userGroups'),
    verbs: rule.readStrings('verbs'),
    resources,
    namespaces,
    nonResourceURLs,
    omitStages: [...policy.readList('omitStages'), ...rule.readList('omitStages')].map((stage) =>
      requireOneOf(stage, 'a stage', auditStages),
    ),
    omitManagedFields:
      rule.readBoolean('omitManagedFields') ?? policy.readBoolean('omitManagedFields') ?? false,
  };
}

function parseResources(node: YamlNode): GroupResources {
  const fields = new FieldReader(node, 'an item of resources', ['group', 'resources', 'resourceNames']);
  const group = fields.readString('group');
  const resources = fields.readStrings('resources');
  const resourceNames = fields.readStrings('resourceNames');
  if (!/^([a-z\d.-]*|\*)$/.test(group))
    throw policyError(node, 'group must be * or the name of an API group, without a version');
  if (resourceNames.length > 0 && resources.length === 0)
    throw policyError(node, 'resourceNames need resources');
  return { group, resources, resourceNames };
}

/**
 * Typed access to the fields of a YAML map. Unknown fields are rejected, because a misspelled selector would
 * select everything.
 */
class FieldReader {
  readonly #node: YamlNode;
  readonly #values = new Map<string, YamlNode>();

  constructor(node: YamlNode, description: string, knownFields: readonly string[]) {
    if (node.is !== 'map') throw policyError(node, `${description} must be a YAML mapping`);
    this.#node = node;
    for (const [name, field] of node.fields) {
      if (!knownFields.includes(name))
        throw policyError(
          field,
          `${description} has no field ${JSON.stringify(name)}; it has ${knownFields.join(', ')}`,
        );
      if (field.node.is !== 'scalar' || field.node.value !== null) this.#values.set(name, field.node);
    }
  }

  readEnum<T>(name: string, allowedValues: readonly T[]): T {
    return requireOneOf(this.#values.get(name) ?? this.#node, name, allowedValues);
  }

  readBoolean(name: string): boolean | undefined {
    return this.#values.has(name) ? this.readEnum(name, [true, false]) : undefined;
  }

  readList(name: string): readonly YamlNode[] {
    const node = this.#values.get(name);
    if (node !== undefined && node.is !== 'list') throw policyError(node, `${name} must be a list`);
    return node?.items ?? [];
  }

  readString(name: string): string {
    const node = this.#values.get(name);
    return node === undefined ? '' : requireString(node, name);
  }

  readStrings(name: string): string[] {
    return this.readList(name).map((item) => requireString(item, `an item of ${name}`));
  }
}

function requireString(node: YamlNode, description: string): string {
  if (node.is === 'scalar' && typeof node.value === 'string') return node.value;
  throw policyError(node, `${description} must be a string`);
}

function requireOneOf<T>(node: YamlNode, description: string, allowedValues: readonly T[]): T {
  const found = allowedValues.find((value) => node.is === 'scalar' && node.value === value);
  if (found === undefined) throw policyError(node, `${description} must be ${allowedValues.join(' or ')}`);
  return found;
}

function policyError({ line }: { readonly line: number }, reason: string): UserFileError {
  return new UserFileError({ line }, reason);
}
