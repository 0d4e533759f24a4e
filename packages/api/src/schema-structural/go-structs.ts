import { isObject, type JsonObject } from '../json/json.js';

/**
 * The fields of the Go structs that CRD validation errors print. Each entry starts with a character that
 * selects its zero value in `zeroValueByPrefix`, and may end with the layout of a nested struct. For example,
 * `*Scale:scale` is the field Scale, which is null when unset and is printed with the layout `scale`.
 */
const layouts = {
  version:
    "'Name !Served !Storage !Deprecated *DeprecationWarning *Schema:validation *Subresources:subresources " +
    '*AdditionalPrinterColumns:column *SelectableFields:selectable',
  validation: '*OpenAPIV3Schema:schema',
  subresources: '*Status *Scale:scale',
  scale: "'SpecReplicasPath 'StatusReplicasPath *LabelSelectorPath",
  column: "'Name 'Type 'Format 'Description 0Priority 'JSONPath",
  selectable: "'JSONPath",
  rule: "'Rule 'Message 'MessageExpression *Reason 'FieldPath *OptionalOldSelf",
  schema:
    "'ID 'Schema *Ref 'Description 'Type !Nullable 'Format 'Title *Default *Maximum !ExclusiveMaximum " +
    "*Minimum !ExclusiveMinimum *MaxLength *MinLength 'Pattern *MaxItems *MinItems !UniqueItems *MultipleOf " +
    '*Enum *MaxProperties *MinProperties *Required *Items:schema *AllOf:schema *OneOf:schema *AnyOf:schema ' +
    '*Not:schema *Properties:schema *AdditionalProperties:schema *PatternProperties *Dependencies ' +
    '*AdditionalItems *Definitions *ExternalDocs *Example *XPreserveUnknownFields !XEmbeddedResource ' +
    '!XIntOrString *XListMapKeys *XListType *XMapType *XValidations:rule',
};
type Layout = keyof typeof layouts;

const zeroValueByPrefix: JsonObject = { "'": '', '!': false, 0: 0, '*': null };
const isLayout = (name: string): name is Layout => Object.hasOwn(layouts, name);

/** Returns a part of a CRD as Kubernetes prints it in an error. */
export function toCrdGoStruct(layout: Layout, part: object): JsonObject {
  const valuesByName = new Map(
    Object.entries(part).map(([name, value]) => [name.replace(/kubernetes|\W/g, '').toLowerCase(), value]),
  );
  return Object.fromEntries(
    layouts[layout].split(' ').map((field) => {
      const [name = '', nestedLayout = ''] = field.slice(1).split(':');
      const value: unknown = valuesByName.get(name.toLowerCase());
      if (value === undefined) return [name, zeroValueByPrefix[field.charAt(0)]];
      return [name, isLayout(nestedLayout) ? toNestedStruct(name, nestedLayout, value) : value];
    }),
  );
}

function toNestedStruct(name: string, layout: Layout, value: unknown): unknown {
  const toStruct = (part: unknown) => (isObject(part) ? toCrdGoStruct(layout, part) : null);
  const structs = Array.isArray(value) ? value.map(toStruct) : null;
  if (name === 'Items') return { Schema: toStruct(value), JSONSchemas: structs };
  if (name === 'AdditionalProperties') return { Allows: value !== false, Schema: toStruct(value) };
  if (name !== 'Properties' || !isObject(value)) return structs ?? toStruct(value);
  return Object.fromEntries(
    Object.keys(value)
      .sort()
      .map((key) => [key, toStruct(value[key])]),
  );
}
