// Extracts the protobuf field numbers, names and types from Kubernetes' Go structs, for the apiserver's
// protobuf codec.
import { resolveType, shortName } from './go-sources.mjs';

/** Go list types that protobuf encodes as a separate wrapper message. */
const wrappedListTypes = ['ExtraValue', 'Verbs'];

/** Returns rows such as `['apps/v1.Deployment', '1metadata:ObjectMeta 2spec:DeploymentSpec']`. */
export function buildMessageRows(sources, schema) {
  return [...sources.structs].flatMap(([type, { fields }]) => {
    if (type.endsWith('List') && fields.some((field) => field.type.endsWith('.ListMeta'))) return [];
    const numberedFields = fields.filter(({ tags }) => /,\d/.test(tags.protobuf));
    if (numberedFields.length === 0 && fields.length > 0) return [];
    const [group, version, name] = type.split('.').slice(-3);
    return [
      [
        `${group}/${version}.${name}`,
        numberedFields.map((field) => formatField(sources, field, schema.get(type))).join(' '),
      ],
    ];
  });
}

function formatField(sources, field, schemaFields = []) {
  const { protobuf } = field.tags;
  const { prefix, name } = resolveType(sources, field.type, wrappedListTypes);
  // A struct field that a later Kubernetes version added counts as a pointer, so that earlier versions do not
  // write it as an empty message. (`since` is the version that added the field, and `inner` is its struct
  // type.)
  const isAddedStruct = schemaFields.some(({ name, since, inner }) => name === field.name && since && inner);
  const type = `${prefix || (isAddedStruct ? '*' : '')}${shortName(name)}`.replace(/\{\}(.*)/, '{$1}');
  const jsonName = field.isInline ? '^' : field.name || /name=(\w+)/.exec(protobuf)[1];
  // A map cannot hold lists, so each is wrapped like an ExtraValue.
  return `${protobuf.split(',')[1]}${jsonName}:${type === '{[]string}' ? '{ExtraValue}' : type}`;
}
