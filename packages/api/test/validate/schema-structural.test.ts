// Tests validation, pruning and defaulting of custom resources against the structural schema of their CRD.

import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import {
  applySchemaDefaults,
  deepClone,
  embeddedErrors,
  listTypeErrors,
  prune,
  type Schema,
  schemaValueErrors,
} from '../../src/index.js';

const stringType = { type: 'string' };
const integerType = { type: 'integer' };
const numberType = { type: 'number' };
const booleanType = { type: 'boolean' };
const objectSchema = (properties: Record<string, Schema>, overrides: Schema = {}): Schema => ({
  type: 'object',
  properties,
  ...overrides,
});
const listSchema = (items: Schema, overrides: Schema = {}): Schema => ({
  type: 'array',
  items,
  ...overrides,
});
const mapSchema = (additionalProperties: Schema, overrides: Schema = {}): Schema => ({
  type: 'object',
  additionalProperties,
  ...overrides,
});
const intOrString: Schema = { 'x-kubernetes-int-or-string': true };
const preserveUnknown: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const typeError = (expectedType: string, actualType: string) =>
  `x: Invalid value: "${actualType}": x in body must be of type ${expectedType}: "${actualType}"`;
const constraintError = (value: unknown, detail: string) =>
  `x: Invalid value: ${JSON.stringify(value)}: x in body should ${detail}`;
const compositeError = (detail: string) => `<nil>: Invalid value: "": "x" must ${detail}`;

/** The schema of the field `x`, its value, and all expected errors. */
const validationCases: readonly (readonly [schema: Schema, value: unknown, findings: readonly string[]])[] = [
  [stringType, 'a', []],
  [stringType, 1, [typeError('string', 'integer')]],
  [stringType, 1.5, [typeError('string', 'number')]],
  [stringType, true, [typeError('string', 'boolean')]],
  [stringType, [], [typeError('string', 'array')]],
  [stringType, {}, [typeError('string', 'object')]],
  [stringType, null, [typeError('string', 'null')]],
  [{ ...stringType, nullable: true }, null, []],
  [integerType, 1, []],
  [integerType, 1.5, [typeError('integer', 'number')]],
  [integerType, '1', [typeError('integer', 'string')]],
  [numberType, 1, []],
  [numberType, 1.5, []],
  [booleanType, false, []],
  [booleanType, 'true', [typeError('boolean', 'string')]],
  [objectSchema({}), [], [typeError('object', 'array')]],
  [listSchema(stringType), {}, [typeError('array', 'object')]],
  [intOrString, 5, []],
  [intOrString, '50%', []],
  [intOrString, true, [typeError('integer,string', 'boolean')]],
  [intOrString, 1.5, [typeError('integer,string', 'number')]],
  [{ ...stringType, enum: ['a', 'b'] }, 'a', []],
  [{ ...stringType, enum: ['a', 'b'] }, 'c', ['x: Unsupported value: "c": supported values: "a", "b"']],
  [{ ...integerType, enum: [1, 2] }, 3, ['x: Unsupported value: 3: supported values: "1", "2"']],
  [{ ...stringType, pattern: '^a+$' }, 'aa', []],
  [{ ...stringType, pattern: '^a+$' }, 'ab', [constraintError('ab', "match '^a+$'")]],
  [{ ...stringType, pattern: 'b' }, 'abc', []],
  [
    { ...stringType, pattern: '^(a+)+$' },
    `${'a'.repeat(5000)}!`,
    [constraintError(`${'a'.repeat(5000)}!`, "match '^(a+)+$'")],
  ],
  [{ ...stringType, pattern: '^[[:alpha:]]+$' }, 'abc', []],
  [{ ...stringType, minLength: 2 }, 'a', [constraintError('a', 'be at least 2 chars long')]],
  [{ ...stringType, maxLength: 2 }, 'abc', ['x: Too long: may not be more than 2 bytes']],
  [{ ...stringType, maxLength: 2 }, '\u{1F600}\u{1F600}', []],
  [{ ...integerType, minimum: 1 }, 0, [constraintError(0, 'be greater than or equal to 1')]],
  [{ ...integerType, minimum: 1, exclusiveMinimum: true }, 1, [constraintError(1, 'be greater than 1')]],
  [{ ...integerType, maximum: 9 }, 10, [constraintError(10, 'be less than or equal to 9')]],
  [{ ...integerType, maximum: 9, exclusiveMaximum: true }, 9, [constraintError(9, 'be less than 9')]],
  [{ ...integerType, multipleOf: 5 }, 12, [constraintError(12, 'be a multiple of 5')]],
  [{ ...numberType, multipleOf: 0.1 }, 0.3, []],
  [listSchema(stringType, { minItems: 1 }), [], [constraintError(0, 'have at least 1 items')]],
  [listSchema(stringType, { maxItems: 1 }), ['a', 'b'], ['x: Too many: 2: must have at most 1 item']],
  [
    listSchema(integerType),
    [1, 'b'],
    ['x[1]: Invalid value: "string": x[1] in body must be of type integer: "string"'],
  ],
  [
    listSchema(integerType),
    [null],
    ['x[0]: Invalid value: "null": x[0] in body must be of type integer: "null"'],
  ],
  [mapSchema(stringType, { minProperties: 1 }), {}, [constraintError(0, 'have at least 1 properties')]],
  [
    mapSchema(stringType, { maxProperties: 1 }),
    { a: 'a', b: 'b' },
    ['x: Too many: 2: must have at most 1 item'],
  ],
  [
    mapSchema(integerType),
    { a: 'b' },
    ['x.a: Invalid value: "string": x.a in body must be of type integer: "string"'],
  ],
  [
    objectSchema({ a: stringType }, { required: ['a', 'b'] }),
    {},
    ['x.a: Required value', 'x.b: Required value'],
  ],
  [objectSchema({ a: { ...stringType, default: 'd' } }, { required: ['a'] }), {}, ['x.a: Required value']],
  [
    objectSchema({ a: objectSchema({ b: integerType }) }),
    { a: { b: 'c' } },
    ['x.a.b: Invalid value: "string": x.a.b in body must be of type integer: "string"'],
  ],
  [{ ...stringType, format: 'date-time' }, '2024-02-29T10:00:00Z', []],
  [
    { ...stringType, format: 'date-time' },
    '2023-02-29T10:00:00Z',
    [typeError('date-time', '2023-02-29T10:00:00Z')],
  ],
  [{ ...stringType, format: 'date' }, '2024-13-01', [typeError('date', '2024-13-01')]],
  [{ ...stringType, format: 'duration' }, '1h30m', []],
  [{ ...stringType, format: 'duration' }, 'soon', [typeError('duration', 'soon')]],
  [{ ...stringType, format: 'ipv4' }, '10.0.0.256', [typeError('ipv4', '10.0.0.256')]],
  [{ ...stringType, format: 'ipv6' }, 'fe80::1', []],
  [{ ...stringType, format: 'ipv6' }, '::1::', [typeError('ipv6', '::1::')]],
  [{ ...stringType, format: 'cidr' }, '10.0.0.0/33', [typeError('cidr', '10.0.0.0/33')]],
  [{ ...stringType, format: 'uuid' }, '123e4567-e89b-12d3-a456-426614174000', []],
  [{ ...stringType, format: 'email' }, 'nobody', [typeError('email', 'nobody')]],
  [{ ...stringType, format: 'hostname' }, '-a', [typeError('hostname', '-a')]],
  [{ ...stringType, format: 'byte' }, 'YQ==', []],
  [{ ...stringType, format: 'byte' }, 'YQ', [typeError('byte', 'YQ')]],
  [{ ...stringType, format: 'of-our-own' }, 'anything', []],
  [{ ...integerType, anyOf: [{ minimum: 10 }, { maximum: 2 }] }, 1, []],
  [
    { ...integerType, anyOf: [{ minimum: 10 }, { maximum: 2 }] },
    5,
    [
      compositeError('validate at least one schema (anyOf)'),
      constraintError(5, 'be greater than or equal to 10'),
    ],
  ],
  [
    { ...integerType, oneOf: [{ minimum: 0 }, { minimum: 5 }] },
    7,
    [compositeError('validate one and only one schema (oneOf). Found 2 valid alternatives')],
  ],
  [
    objectSchema({ a: stringType, b: stringType }, { oneOf: [{ required: ['a'] }, { required: ['b'] }] }),
    {},
    [compositeError('validate one and only one schema (oneOf). Found none valid'), 'x.a: Required value'],
  ],
  [
    objectSchema({ a: stringType, b: stringType }, { oneOf: [{ required: ['a'] }, { required: ['b'] }] }),
    { b: 'b' },
    [],
  ],
  [
    { ...integerType, allOf: [{ minimum: 3 }, { multipleOf: 2 }] },
    1,
    [
      constraintError(1, 'be greater than or equal to 3'),
      constraintError(1, 'be a multiple of 2'),
      compositeError('validate all the schemas (allOf). None validated'),
    ],
  ],
  [
    { ...integerType, allOf: [{ minimum: 3 }, { multipleOf: 2 }] },
    5,
    [constraintError(5, 'be a multiple of 2'), compositeError('validate all the schemas (allOf)')],
  ],
  [{ ...integerType, not: { enum: [4] } }, 4, [compositeError('not validate the schema (not)')]],
  [{ ...integerType, not: { enum: [4] } }, 5, []],
  [preserveUnknown, { any: ['thing'] }, []],
  [objectSchema({ constructor: stringType }), { toString: 1 }, []],
];

t.test("values are validated with Kubernetes' error messages", async (t) => {
  for (const [schema, value, expectedErrors] of validationCases) {
    const errors = schemaValueErrors(objectSchema({ x: schema }), { x: value });
    t.strictSame(
      errors.map(({ field, message }) => `${field}: ${message}`),
      expectedErrors,
      `${JSON.stringify(schema)} ${JSON.stringify(value)?.slice(0, 60)}`,
    );
  }
});

t.test('unchanged invalid values do not prevent an update', async (t) => {
  const schema = objectSchema({
    spec: objectSchema({
      a: { ...stringType, pattern: '^a$' },
      b: integerType,
      items: listSchema(objectSchema({ name: stringType, v: { ...integerType, minimum: 5 } }), {
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['name'],
      }),
    }),
  });
  const oldObject = {
    spec: {
      a: 'x',
      b: 1,
      items: [
        { name: 'p', v: 1 },
        { name: 'q', v: 9 },
      ],
    },
  };
  const updatedObject = {
    spec: {
      a: 'x',
      b: 2,
      items: [
        { name: 'q', v: 8 },
        { name: 'p', v: 1 },
      ],
    },
  };
  t.strictSame(schemaValueErrors(schema, updatedObject, oldObject), []);
  const withNewErrors = { spec: { a: 'y', b: 2, items: [{ name: 'q', v: 2 }] } };
  t.strictSame(
    schemaValueErrors(schema, withNewErrors, oldObject).map(({ field }) => field),
    ['spec.a', 'spec.items[0].v'],
  );
});

const embeddedSchema: Schema = { ...preserveUnknown, 'x-kubernetes-embedded-resource': true };

/** A schema, a value, the value after pruning, and the paths of the removed fields. */
const pruningCases: readonly (readonly [
  schema: Schema,
  value: unknown,
  left: unknown,
  paths: readonly string[],
])[] = [
  [objectSchema({ a: stringType }), { a: 'a', b: 'b' }, { a: 'a' }, ['b']],
  [objectSchema({ a: objectSchema({ b: stringType }) }), { a: { b: 'b', c: 1 } }, { a: { b: 'b' } }, ['a.c']],
  [
    objectSchema({ a: listSchema(objectSchema({ b: stringType })) }),
    { a: [{ b: 'b', c: 1 }, { c: 1 }] },
    { a: [{ b: 'b' }, {}] },
    ['a[0].c', 'a[1].c'],
  ],
  [
    objectSchema({ a: mapSchema(objectSchema({ b: stringType })) }),
    { a: { k: { b: 'b', c: 1 } } },
    { a: { k: { b: 'b' } } },
    ['a.k.c'],
  ],
  [objectSchema({ a: { type: 'object' } }), { a: { b: 1 } }, { a: {} }, ['a.b']],
  [objectSchema({ a: preserveUnknown }), { a: { b: { c: [1] } } }, { a: { b: { c: [1] } } }, []],
  [
    objectSchema({ a: { ...preserveUnknown, properties: { b: objectSchema({ c: stringType }) } } }),
    { a: { x: 1, b: { c: 'c', d: 1 } } },
    { a: { x: 1, b: { c: 'c' } } },
    ['a.b.d'],
  ],
  [
    objectSchema({ a: { type: 'object', additionalProperties: true } }),
    { a: { b: { c: 1 } } },
    { a: { b: { c: 1 } } },
    [],
  ],
  [
    objectSchema({ a: embeddedSchema }),
    { a: { apiVersion: 'v1', kind: 'K', metadata: { name: 'n' }, spec: {} } },
    { a: { apiVersion: 'v1', kind: 'K', metadata: { name: 'n' }, spec: {} } },
    [],
  ],
  [
    objectSchema({ a: objectSchema({ spec: objectSchema({}) }, { 'x-kubernetes-embedded-resource': true }) }),
    { a: { apiVersion: 'v1', kind: 'K', metadata: { labels: { a: 'b' } }, spec: { x: 1 }, other: 1 } },
    { a: { apiVersion: 'v1', kind: 'K', metadata: { labels: { a: 'b' } }, spec: {} } },
    ['a.other', 'a.spec.x'],
  ],
  [
    objectSchema({}),
    { apiVersion: 'v1', kind: 'K', metadata: { name: 'n' }, spec: 1 },
    { apiVersion: 'v1', kind: 'K', metadata: { name: 'n' } },
    ['spec'],
  ],
  [objectSchema({ a: stringType }), { a: { b: 1 } }, { a: {} }, ['a.b']],
  [objectSchema({ a: stringType }), { constructor: 1, __proto__x: 2 }, {}, ['__proto__x', 'constructor']],
  [objectSchema({ a: intOrString }), { a: 5 }, { a: 5 }, []],
  [
    objectSchema({
      a: listSchema(objectSchema({ b: objectSchema({}) }), { 'x-kubernetes-preserve-unknown-fields': true }),
    }),
    { a: [{ b: { c: 1 }, d: 1 }] },
    { a: [{ b: {}, d: 1 }] },
    ['a[0].b.c'],
  ],
  [
    objectSchema({ a: { ...preserveUnknown, 'x-kubernetes-embedded-resource': true } }),
    {
      a: {
        kind: 'Any',
        metadata: { name: 'n', labels: { x: 'y' }, z: 1, ownerReferences: [{ uid: 'u', z: 1 }] },
        metadatum: 1,
      },
    },
    {
      a: {
        kind: 'Any',
        metadata: {
          name: 'n',
          labels: { x: 'y' },
          ownerReferences: [{ uid: 'u', apiVersion: '', kind: '', name: '' }],
        },
        metadatum: 1,
      },
    },
    ['a.metadata.ownerReferences[0].z', 'a.metadata.z'],
  ],
];

t.test('unknown fields are pruned', async (t) => {
  for (const [schema, value, expectedValue, paths] of pruningCases) {
    const copy = deepClone(value);
    t.strictSame(prune(schema, copy, true), paths, JSON.stringify(value));
    t.strictSame(copy, expectedValue);
  }
});

/** A schema, a value, and the value with defaults. */
const defaultingCases: readonly (readonly [schema: Schema, value: unknown, filled: unknown])[] = [
  [objectSchema({ a: { ...stringType, default: 'd' } }), {}, { a: 'd' }],
  [objectSchema({ a: { ...stringType, default: 'd' } }), { a: 'x' }, { a: 'x' }],
  [objectSchema({ a: { ...stringType, default: 'd' } }), { a: '' }, { a: '' }],
  [objectSchema({ a: { ...stringType, default: 'd' } }), { a: null }, { a: 'd' }],
  [objectSchema({ a: { ...stringType, default: 'd', nullable: true } }), { a: null }, { a: null }],
  [objectSchema({ a: stringType }), { a: null }, {}],
  [objectSchema({ a: { ...stringType, nullable: true } }), { a: null }, { a: null }],
  [objectSchema({ a: { ...booleanType, default: false } }), {}, { a: false }],
  [objectSchema({ a: { ...integerType, default: 0 } }), {}, { a: 0 }],
  [objectSchema({ a: objectSchema({ b: { ...stringType, default: 'd' } }) }), {}, {}],
  [objectSchema({ a: objectSchema({ b: { ...stringType, default: 'd' } }) }), { a: {} }, { a: { b: 'd' } }],
  [
    objectSchema({ a: objectSchema({ b: { ...stringType, default: 'd' } }, { default: {} }) }),
    {},
    { a: { b: 'd' } },
  ],
  [
    objectSchema({ a: listSchema(objectSchema({ b: { ...stringType, default: 'd' } })) }),
    { a: [{}, { b: 'x' }] },
    { a: [{ b: 'd' }, { b: 'x' }] },
  ],
  [objectSchema({ a: listSchema({ ...stringType, default: 'd' }) }), { a: [null, 'x'] }, { a: ['d', 'x'] }],
  [objectSchema({ a: listSchema(stringType) }), { a: [null] }, { a: [null] }],
  [objectSchema({ a: mapSchema({ ...stringType, default: 'd' }) }), { a: { k: null } }, { a: { k: 'd' } }],
  [objectSchema({ a: mapSchema(stringType) }), { a: { k: null } }, { a: {} }],
  [
    objectSchema({ a: mapSchema(objectSchema({ b: { ...stringType, default: 'd' } })) }),
    { a: { k: {} } },
    { a: { k: { b: 'd' } } },
  ],
  [objectSchema({ a: { ...preserveUnknown, default: { x: [1] } } }), {}, { a: { x: [1] } }],
  [objectSchema({ constructor: { ...stringType, default: 'd' } }), {}, { constructor: 'd' }],
];

t.test('defaults are set', async (t) => {
  for (const [schema, value, expectedValue] of defaultingCases) {
    const copy = deepClone(value);
    applySchemaDefaults(schema, copy);
    t.strictSame(copy, expectedValue, JSON.stringify([schema, value]));
  }
  const schema = objectSchema({ a: { ...preserveUnknown, default: { x: [1] } } });
  const [firstObject, secondObject] = [{}, {}];
  applySchemaDefaults(schema, firstObject);
  applySchemaDefaults(schema, secondObject);
  Object.assign(propertiesOf(firstObject).a as object, { x: 2 });
  t.strictSame(secondObject, { a: { x: [1] } }, 'objects do not share a default value');
});

const namedItem = (name: string, overrides: object = {}) => ({ name, ...overrides });
const keyedByName: Schema = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] };
const keyedByPort: Schema = {
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['port', 'protocol'],
};
const portSchema = objectSchema({ port: integerType, protocol: { ...stringType, default: 'TCP' } });

t.test('items of sets and map lists are unique', async (t) => {
  const cases: readonly (readonly [Schema, unknown, readonly string[]])[] = [
    [listSchema(stringType, { 'x-kubernetes-list-type': 'set' }), ['a', 'b'], []],
    [
      listSchema(stringType, { 'x-kubernetes-list-type': 'set' }),
      ['a', 'b', 'a'],
      ['x[2]: Duplicate value: "a"'],
    ],
    [listSchema(stringType, { 'x-kubernetes-list-type': 'atomic' }), ['a', 'a'], []],
    [listSchema(stringType), ['a', 'a'], []],
    [listSchema(objectSchema({ name: stringType }), keyedByName), [namedItem('a'), namedItem('b')], []],
    [
      listSchema(objectSchema({ name: stringType }), keyedByName),
      [namedItem('a'), namedItem('a', { v: 1 })],
      ['x[1]: Duplicate value: {"name":"a"}'],
    ],
    [listSchema(portSchema, keyedByPort), [{ port: 1, protocol: 'UDP' }, { port: 1 }], []],
    [
      listSchema(portSchema, keyedByPort),
      [{ port: 1, protocol: 'TCP' }, { port: 1 }],
      ['x[1]: Duplicate value: {"port":1,"protocol":"TCP"}'],
    ],
    [
      mapSchema(listSchema(stringType, { 'x-kubernetes-list-type': 'set' })),
      { k: ['a', 'a'] },
      ['x[k][1]: Duplicate value: "a"'],
    ],
  ];
  for (const [schema, value, expectedErrors] of cases)
    t.strictSame(
      listTypeErrors(objectSchema({ x: schema }), { x: value }, '').map(
        ({ field, message }) => `${field}: ${message}`,
      ),
      expectedErrors,
    );
});

t.test('embedded objects must have a kind and an apiVersion', async (t) => {
  const schema = objectSchema({ one: embeddedSchema, many: listSchema(embeddedSchema) });
  const validObject = { apiVersion: 'v1', kind: 'Pod' };
  t.strictSame(embeddedErrors(schema, { one: validObject, many: [validObject] }, ''), []);
  t.strictSame(
    embeddedErrors(schema, { one: { kind: 'Pod' }, many: [{}] }, '').map(
      ({ field, message }) => `${field}: ${message}`,
    ),
    ['one.apiVersion: Required value', 'many[0].apiVersion: Required value', 'many[0].kind: Required value'],
  );
});
