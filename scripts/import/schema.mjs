// Builds the schema of the API types from their Go declarations, following the rules of Kubernetes' OpenAPI
// generator.
import { jsonFields, markerValues, resolveType, shortName } from './go-sources.mjs';
import { resourcesOf } from './resources.mjs';

const scalarTypes = {
  string: 'string',
  bool: 'boolean',
  int32: 'int32',
  int64: 'int64',
  float64: 'number',
  Time: 'time',
  MicroTime: 'microTime',
  Quantity: 'quantity',
  IntOrString: 'intOrString',
};
const untypedPattern = /\.(FieldsV1|RawExtension|JSON|JSONSchemaPropsOr\w+)$/;

/** Types of requests and responses that belong to no resource. */
const nonResourceTypes = [
  ...'APIGroupList APIResourceList APIVersions DeleteOptions Status WatchEvent'
    .split(' ')
    .map((name) => `io.k8s.apimachinery.pkg.apis.meta.v1.${name}`),
  'io.k8s.apimachinery.pkg.version.Info',
  'io.k8s.api.authentication.v1.TokenRequest',
  'io.k8s.api.autoscaling.v1.Scale',
  'io.k8s.api.policy.v1.Eviction',
];

/** Returns the fields of each type that the API of one version uses. */
export function buildSchema(sources) {
  const kinds = resourcesOf(sources).flatMap(({ type }) => [type, `${type}List`]);
  const typeNames = new Set([...kinds.filter((name) => sources.structs.has(name)), ...nonResourceTypes]);
  const schema = new Map();
  for (const name of typeNames) {
    const fields = jsonFields(sources, name).map((field) => toSchemaField(sources, field));
    schema.set(name, fields);
    for (const { inner } of fields) if (inner !== undefined) typeNames.add(inner);
  }
  return schema;
}

function toSchemaField(sources, field) {
  const { prefix, name } = resolveType(sources, field.type);
  const scalar = untypedPattern.test(name) ? 'any' : scalarTypes[shortName(name)];
  // `inner` names the struct that the field contains. It is undefined for scalars.
  const inner = scalar === undefined && name !== 'byte' ? name : undefined;
  const type = `${prefix.replaceAll('*', '')}${scalar ?? `@${name}`}`.replace('[]@byte', 'bytes');
  const isOptional = field.markers.includes('optional') || field.options.includes('omitempty');
  return {
    name: field.name,
    type,
    inner,
    isRequired: field.markers.includes('required') || !isOptional,
    merging: mergeRulesOf(field, type.startsWith('@') ? sources.structs.get(name) : undefined),
    unset: unsetMark(field, type, prefix, name),
    gates: markerValues(field, 'featureGate'),
  };
}

function mergeRulesOf(field, struct) {
  const [listType] = markerValues(field, 'listType');
  const [mapType] = [field, struct ?? field].flatMap((declaration) => [
    ...markerValues(declaration, 'mapType'),
    ...markerValues(declaration, 'structType'),
  ]);
  const { patchMergeKey, patchStrategy } = field.tags;
  return [
    listType === 'map' ? `map=${markerValues(field, 'listMapKey').join(',')}` : listType,
    mapType === 'atomic' && listType !== 'atomic' && 'atomic',
    patchMergeKey && `merge=${patchMergeKey}`,
    patchStrategy && `strategy=${patchStrategy}`,
  ].filter(Boolean);
}

/**
 * How Go's JSON treats a field that is not set: `-` omits the field, even if it is set to its zero value, `+`
 * writes the zero value, `?` writes null.
 */
function unsetMark({ options }, type, prefix, name) {
  if (options.includes('omitzero')) return undefined;
  if (prefix === '' && name.includes('.')) return '+';
  if (options.includes('omitempty')) return prefix === '' || type === 'bytes' ? '-' : undefined;
  return prefix === '' ? '+' : '?';
}

/**
 * The set of required fields often changes between Kubernetes releases. The TypeScript interfaces and the
 * stored form of objects must stay stable, so they use the required fields of this minor version.
 */
const storedFormMinor = 36;

/**
 * Combines the schemas of all versions, the oldest first. A field gets `since` if its type is older than the
 * field itself, and `requiredIn` if only some versions require it.
 */
export function mergeVersions(versions) {
  const newestSchema = versions.at(-1).schema;
  return new Map(
    [...newestSchema.keys()].sort().map((type) => {
      const versionsWithType = versions.filter(({ schema }) => schema.has(type));
      const fields = newestSchema.get(type).map((field) => {
        const fieldIn = ({ schema }) => schema.get(type).find(({ name }) => name === field.name);
        const versionsWithField = versionsWithType.filter(fieldIn);
        const requiredIn = versionsWithField
          .filter((version) => fieldIn(version).isRequired)
          .map(({ minor }) => minor);
        const since = versionsWithField[0] === versionsWithType[0] ? undefined : versionsWithField[0].minor;
        const { isRequired } = fieldIn(versionsWithField.find(({ minor }) => minor >= storedFormMinor));
        // An added field must not appear in the objects of earlier versions.
        const unset = since && field.unset !== '-' ? undefined : fieldIn(versionsWithField[0]).unset;
        return {
          ...field,
          since,
          isRequired,
          unset,
          requiredIn: requiredIn.length < versionsWithField.length ? requiredIn : [],
        };
      });
      return [type, fields];
    }),
  );
}

export const sortedFields = (fields) => fields.toSorted((a, b) => (a.name < b.name ? -1 : 1));

/** `name type [required] [map=KEYS|set|atomic] [merge=KEY] [strategy=S] [since=MINOR] [requiredIn=MINORS]` */
export function formatField({ name, type, isRequired, requiredIn, merging, since }) {
  const versionTags = [
    since && `since=${since}`,
    requiredIn.length > 0 && `requiredIn=${requiredIn.join(',')}`,
  ];
  return [name, type, isRequired && 'required', ...merging, ...versionTags].filter(Boolean).join(' ');
}
