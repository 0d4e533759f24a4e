/**
 * Converts a scenario's YAML nodes to JavaScript values. The rules are those for manifests, except that YAML
 * 1.1 booleans such as `on`, `no` and `y` remain strings wherever a string is allowed: `as: on` names a
 * fault, and `optional: yes` is true.
 */
import { type FieldType, findKind, isKubeObject, objectType, type YamlNode } from '@kubelab/api';
import { FaultError, parseFault } from '@kubelab/chaos';

/**
 * Converts a node that has no schema. An ambiguous scalar has its original text in `word` and its parsed form
 * in `value`, and the text wins. Bigints become numbers.
 */
export function toPlainValue(node: YamlNode): unknown {
  return convertNode(node, undefined, ({ word, value }) => word ?? bigintToNumber(value));
}

/**
 * Converts an inline Kubernetes object. Its kind's schema determines which fields are booleans or numbers.
 */
export function toKubeObject(node: YamlNode): unknown {
  const object = toPlainValue(node);
  if (!isKubeObject(object)) return object;
  const [version = '', group = ''] = object.apiVersion.split('/').reverse();
  const schemaName = findKind({ group, version, kind: object.kind })?.schema;
  return convertNode(
    node,
    schemaName === undefined ? undefined : { is: 'object', name: schemaName },
    ({ word, value }, type) =>
      type?.is === 'scalar' && nonStringTypes.includes(type.scalar) ? value : (word ?? value),
  );
}

const nonStringTypes = ['boolean', 'number', 'int32', 'int64', 'quantity'];

/**
 * Parses a fault. Faults have no schema, so ambiguous scalars are first read as booleans and numbers, and as
 * strings if that fails. Throws FaultError.
 */
export function parseFaultNode(node: YamlNode) {
  try {
    return parseFault(convertNode(node, undefined, ({ value }) => bigintToNumber(value)));
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    return parseFault(toPlainValue(node));
  }
}

function bigintToNumber(value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value;
}

type ScalarReader = (node: Extract<YamlNode, { is: 'scalar' }>, type: FieldType | undefined) => unknown;

function convertNode(node: YamlNode, type: FieldType | undefined, readScalar: ScalarReader): unknown {
  if (node.is === 'scalar') return readScalar(node, type);
  const childTypeOf = (name: string) =>
    type?.is === 'object'
      ? objectType(type.name).get(name)?.type
      : type?.is === 'scalar'
        ? undefined
        : type?.of;
  if (node.is === 'list') return node.items.map((item) => convertNode(item, childTypeOf(''), readScalar));
  return Object.fromEntries(
    [...node.fields].map(([name, field]) => [name, convertNode(field.node, childTypeOf(name), readScalar)]),
  );
}
