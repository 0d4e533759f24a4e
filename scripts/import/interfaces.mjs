// Generates TypeScript interfaces for the kinds that are stored in etcd, and for a few request kinds such as
// Binding.
import { shortName } from './go-sources.mjs';
import { sortedFields } from './schema.mjs';

/** These API versions get no interface, because kubelab's code uses the storage version of each kind. */
const skippedVersions = ['io.k8s.api.autoscaling.v1.HorizontalPodAutoscaler', 'io.k8s.api.events.v1.Event'];
const unstoredKinds = [
  'io.k8s.api.core.v1.Binding',
  'io.k8s.api.autoscaling.v1.Scale',
  'io.k8s.api.authorization.v1.SelfSubjectAccessReview',
  'io.k8s.api.authentication.v1.SelfSubjectReview',
];
/** contract.ts defines ObjectMeta and its parts. */
const handwrittenTypes = ['ObjectMeta', 'OwnerReference', 'ManagedFieldsEntry'];
const inheritedFields = ['apiVersion', 'kind', 'metadata'];
const nonStringTypes = {
  boolean: 'boolean',
  number: 'number',
  int32: 'number',
  int64: 'number',
  intOrString: 'number | string',
  any: 'unknown',
};

export function generateInterfaces(schema, resources) {
  const storedTypes = resources.filter(({ isStored }) => isStored).map(({ type }) => type);
  // Core and RBAC kinds come first, so that their types get the names without a group prefix.
  const kinds = [
    ...storedTypes.filter((type) => /\.(core|rbac)\./.test(type)),
    ...storedTypes.filter((type) => !skippedVersions.includes(type)),
    ...unstoredKinds,
  ];
  const interfaceNames = assignInterfaceNames(schema, kinds);
  const formatInterface = ([type, name]) => {
    const isKind = kinds.includes(type);
    const fields = sortedFields(schema.get(type)).filter(
      ({ name }) => !(isKind && inheritedFields.includes(name)),
    );
    const lines = fields.map((field) => {
      const key = /^[\w$]+$/.test(field.name) ? field.name : `'${field.name}'`;
      return `  ${key}${field.isRequired ? '' : '?'}: ${formatType(field.type, interfaceNames)};`;
    });
    return `export interface ${name}${isKind ? ' extends KubeObject' : ''} {\n${lines.join('\n')}\n}\n`;
  };
  const declarations = [...interfaceNames]
    .filter(([, name]) => !handwrittenTypes.includes(name))
    .map(formatInterface);
  return `import type { KubeObject, ObjectMeta } from '../contract.js';\n\n${declarations.join('\n')}`;
}

/**
 * Chooses an interface name for each type. If the short name is already taken, the API group becomes a
 * prefix.
 */
function assignInterfaceNames(schema, roots) {
  const interfaceNames = new Map();
  const visit = (type) => {
    if (type === undefined || interfaceNames.has(type)) return;
    const group = type.split('.').at(-3);
    const isTaken = [...interfaceNames.values()].includes(shortName(type));
    interfaceNames.set(type, `${isTaken ? group[0].toUpperCase() + group.slice(1) : ''}${shortName(type)}`);
    // A field's `inner` is the name of the struct that it contains, if any.
    for (const { inner } of sortedFields(schema.get(type))) visit(inner);
  };
  for (const root of roots) visit(root);
  return interfaceNames;
}

/** Converts a schema type to TypeScript. In the schema, `[]T` is a list, `{}T` a map and `@T` a struct. */
function formatType(type, interfaceNames) {
  if (type.startsWith('[]')) {
    const itemType = formatType(type.slice(2), interfaceNames);
    return itemType.includes(' ') ? `(${itemType})[]` : `${itemType}[]`;
  }
  if (type.startsWith('{}')) return `Record<string, ${formatType(type.slice(2), interfaceNames)}>`;
  return type.startsWith('@') ? interfaceNames.get(type.slice(1)) : (nonStringTypes[type] ?? 'string');
}
