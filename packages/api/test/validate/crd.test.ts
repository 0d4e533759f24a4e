import t from 'tap';
import { type CustomResourceDefinition, crdKind, type Schema, validate } from '../../src/index.js';

const stringSchema = { type: 'string' };
const rootPath = 'spec.validation.openAPIV3Schema';
const specPath = `${rootPath}.properties[spec]`;
const objectSchema = (properties: Record<string, Schema>, overrides: Schema = {}): Schema => ({
  type: 'object',
  properties,
  ...overrides,
});

type Spec = NonNullable<CustomResourceDefinition['spec']>;
type Version = Spec['versions'][number];

function crdWith(overrides: Partial<Spec> = {}, versionOverrides: Partial<Version> = {}, name = 'xs.e.com') {
  const fullVersion: Version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: objectSchema({ spec: { type: 'object' } }) },
    ...versionOverrides,
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name },
    spec: {
      group: 'e.com',
      scope: 'Namespaced',
      names: { plural: 'xs', singular: 'x', kind: 'X', listKind: 'XList' },
      conversion: { strategy: 'None' },
      versions: [fullVersion],
      ...overrides,
    },
  };
}

function validationErrors(crd: CustomResourceDefinition, oldCrd?: CustomResourceDefinition): string[] {
  return validate(crdKind, { ...crd }, oldCrd === undefined ? undefined : { ...oldCrd }).map(
    ({ field, message }) => `${field}: ${message}`,
  );
}

const validNames = { plural: 'xs', singular: 'x', kind: 'X', listKind: 'XList' };
const buildVersion = (name: string, overrides: Partial<Version> = {}): Version => ({
  name,
  served: true,
  storage: false,
  schema: { openAPIV3Schema: objectSchema({ spec: { type: 'object' } }) },
  ...overrides,
});

t.test('validation of CRD names, versions and conversion', async (t) => {
  const cases: readonly (readonly [string, CustomResourceDefinition, readonly (string | RegExp)[]])[] = [
    ['a minimal CRD is valid', crdWith(), []],
    [
      'the name must consist of the plural and the group',
      crdWith({}, {}, 'ys.e.com'),
      ['metadata.name: Invalid value: "ys.e.com": must be spec.names.plural+"."+spec.group'],
    ],
    [
      'the group must contain a dot',
      crdWith({ group: 'e' }, {}, 'xs.e'),
      ['spec.group: Invalid value: "e": should be a domain with at least one dot'],
    ],
    [
      'an unknown scope is rejected',
      crdWith({ scope: 'Galaxy' }),
      ['spec.scope: Unsupported value: "Galaxy": supported values: "Cluster", "Namespaced"'],
    ],
    [
      'exactly one version must be the storage version',
      crdWith({ versions: [buildVersion('v1'), buildVersion('v2')] }),
      [
        /^spec.versions: .*"Name":"v2".*: must have exactly one version marked as storage version/,
        'status.storedVersions: Invalid value: null: must have at least one stored version',
      ],
    ],
    [
      'version names must be unique',
      crdWith({ versions: [buildVersion('v1', { storage: true }), buildVersion('v1')] }),
      [/^spec.versions: .*: must contain unique version names/],
    ],
    [
      'each version needs a schema',
      crdWith({ versions: [{ name: 'v1', served: true, storage: true }] }),
      ['spec.versions[0].schema.openAPIV3Schema: Required value'],
    ],
    [
      'an invalid kind name is rejected',
      crdWith({ names: { ...validNames, kind: 'x_y' } }),
      [
        /^spec.names.kind: Invalid value: "x_y": may have mixed case, but should otherwise match: a DNS-1035 label/,
      ],
    ],
    [
      'kind and listKind must differ',
      crdWith({ names: { ...validNames, listKind: 'X' } }),
      ['spec.names.listKind: Invalid value: "X": kind and listKind may not be the same'],
    ],
    [
      'an invalid short name is rejected',
      crdWith({ names: { ...validNames, shortNames: ['A'] } }),
      [/^spec.names.shortNames\[0\]: Invalid value: "A": a DNS-1035 label/],
    ],
    [
      'the Webhook strategy requires a webhook',
      crdWith({ conversion: { strategy: 'Webhook' } }),
      [
        'spec.conversion.webhookClientConfig: Required value: required when strategy is set to Webhook',
        'spec.conversion.conversionReviewVersions: Required value',
      ],
    ],
    [
      'a conversion webhook needs a valid URL and valid review versions',
      crdWith({
        conversion: {
          strategy: 'Webhook',
          webhook: { clientConfig: { url: 'http://a@b/c?d' }, conversionReviewVersions: ['v2', 'v2'] },
        },
      }),
      [
        `spec.conversion.webhookClientConfig.url: Invalid value: "http": 'https' is the only allowed URL scheme; desired format: https://host[/path]`,
        'spec.conversion.webhookClientConfig.url: Invalid value: "a": user information is not permitted in the URL',
        'spec.conversion.webhookClientConfig.url: Invalid value: "d": query parameters are not permitted in the URL',
        'spec.conversion.conversionReviewVersions[1]: Invalid value: "v2": duplicate version',
        'spec.conversion.conversionReviewVersions: Invalid value: ["v2","v2"]: must include at least one of v1, v1beta1',
      ],
    ],
    [
      'a conversion webhook requires the Webhook strategy',
      crdWith({ conversion: { strategy: 'None', webhook: { conversionReviewVersions: ['v1'] } } }),
      [
        'spec.conversion.conversionReviewVersions: Forbidden: should not be set when strategy is not set to Webhook',
      ],
    ],
    [
      'a k8s.io group requires an approval annotation',
      crdWith({ group: 'x.k8s.io' }, {}, 'xs.x.k8s.io'),
      [
        /^metadata.annotations\[api-approved.kubernetes.io\]: Required value: protected groups must have approval annotation/,
      ],
    ],
    [
      'scale paths must be under .spec and .status',
      crdWith(
        {},
        { subresources: { scale: { specReplicasPath: '.status.r', statusReplicasPath: 'status.r' } } },
      ),
      [
        'spec.subresources.scale.specReplicasPath: Invalid value: ".status.r": should be a json path under .spec',
        'spec.subresources.scale.statusReplicasPath: Invalid value: "status.r": must be a simple json path starting with .',
      ],
    ],
    [
      'a selectable field must exist in the schema',
      crdWith({}, { selectableFields: [{ jsonPath: '.spec.a' }] }),
      [
        'spec.selectableFields[0].jsonPath: Invalid value: ".spec.a": is an invalid path: does not refer to a valid field',
      ],
    ],
    [
      'only a deprecated version may have a deprecationWarning',
      crdWith({}, { deprecationWarning: 'x' }),
      ['spec.versions[0].deprecationWarning: Invalid value: "x": can only be set for deprecated versions'],
    ],
  ];
  for (const [description, crd, expectedErrors] of cases)
    t.match(validationErrors(crd), expectedErrors, description);
  for (const [description, crd, expectedErrors] of cases)
    t.equal(validationErrors(crd).length, expectedErrors.length, description);
});

t.test('an established CRD cannot change its scope or kind, or drop a stored version', async (t) => {
  const oldCrd = {
    ...crdWith(),
    status: { conditions: [{ type: 'Established', status: 'True' }], storedVersions: ['v1'] },
  };
  const changedCrd = {
    ...crdWith({ scope: 'Cluster', names: { ...validNames, kind: 'Y' } }),
    status: oldCrd.status,
  };
  t.strictSame(validationErrors(changedCrd, oldCrd), [
    'spec.scope: Invalid value: "Cluster": field is immutable',
    'spec.names.kind: Invalid value: "Y": field is immutable',
  ]);
  const withoutStoredVersion = {
    ...crdWith({ versions: [buildVersion('v2', { storage: true })] }),
    status: oldCrd.status,
  };
  t.match(validationErrors(withoutStoredVersion, oldCrd), [
    'must have the storage version v2',
    'status.storedVersions[0]: Invalid value: "v1": missing from spec.versions; v1 was previously',
  ]);
});

/** The schema of the field `spec`, and the expected errors. */
const schemaCases: readonly (readonly [schema: Schema, findings: readonly string[]])[] = [
  [{ type: 'object' }, []],
  [{}, [`${specPath}.type: Required value: must not be empty for specified object fields`]],
  [{ type: 'array' }, [`${specPath}.items: Required value: must be specified`]],
  [
    { type: 'array', items: {} },
    [`${specPath}.items.type: Required value: must not be empty for specified array items`],
  ],
  [
    { type: 'null' },
    [
      `${specPath}.type: Unsupported value: "null": supported values: "array", "boolean", "integer", "number", "object", "string"`,
      `${specPath}.type: Forbidden: type cannot be set to null, use nullable as an alternative`,
    ],
  ],
  [{ 'x-kubernetes-preserve-unknown-fields': true }, []],
  [{ 'x-kubernetes-int-or-string': true }, []],
  [{ 'x-kubernetes-int-or-string': true, anyOf: [{ type: 'integer' }, { type: 'string' }] }, []],
  [
    {
      'x-kubernetes-int-or-string': true,
      allOf: [{ anyOf: [{ type: 'integer' }, { type: 'string' }] }, { minimum: 1 }],
    },
    [],
  ],
  [{ 'x-kubernetes-int-or-string': true, type: 'string' }, []],
  [
    { type: 'string', anyOf: [{ type: 'string' }] },
    [`${specPath}.anyOf[0].type: Forbidden: must be empty to be structural`],
  ],
  [
    { type: 'string', allOf: [{ description: 'x' }] },
    [`${specPath}.allOf[0].description: Forbidden: must be empty to be structural`],
  ],
  [
    { type: 'string', not: { default: 'x' } },
    [`${specPath}.not.default: Forbidden: must be undefined to be structural`],
  ],
  [
    { type: 'string', oneOf: [{ nullable: true }] },
    [`${specPath}.oneOf[0].nullable: Forbidden: must be false to be structural`],
  ],
  [objectSchema({ a: stringSchema }, { anyOf: [{ properties: { a: { minLength: 1 } } }] }), []],
  [objectSchema({ a: stringSchema }, { anyOf: [{ properties: { b: { minLength: 1 } } }] }), []],
  [{ type: 'object', additionalProperties: false }, []],
  [
    { type: 'array', items: stringSchema, uniqueItems: true },
    [
      `${specPath}.uniqueItems: Forbidden: uniqueItems cannot be set to true since the runtime complexity becomes quadratic`,
    ],
  ],
  [
    objectSchema({ a: stringSchema }, { additionalProperties: { type: 'string' } }),
    [`${specPath}.additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive`],
  ],
  [
    { type: 'string', pattern: '(' },
    [
      `${specPath}.pattern: Invalid value: "(": must be a valid regular expression, but isn't: error parsing regexp: missing closing ): \`(\``,
    ],
  ],
  [
    { type: 'string', pattern: '(a{1,1000}b{1,1000}){1,100}' },
    [
      `${specPath}.pattern: Invalid value: "(a{1,1000}b{1,1000}){1,100}": must be a valid regular expression, but isn't: expression too large: repetitions make about 400300 instructions of it; 50000 are allowed`,
    ],
  ],
  [
    { type: 'string', pattern: '(?!a)' },
    [
      `${specPath}.pattern: Invalid value: "(?!a)": must be a valid regular expression, but isn't: error parsing regexp: invalid or unsupported Perl syntax: \`(?!\``,
    ],
  ],
  [
    { type: 'array', items: stringSchema, 'x-kubernetes-list-map-keys': ['a'] },
    [
      `${specPath}.x-kubernetes-list-type: Required value: must be map if x-kubernetes-list-map-keys is non-empty`,
    ],
  ],
  [
    { type: 'array', items: objectSchema({}), 'x-kubernetes-list-type': 'map' },
    [
      `${specPath}.x-kubernetes-list-map-keys: Required value: must not be empty if x-kubernetes-list-type is map`,
    ],
  ],
  [
    {
      type: 'array',
      items: objectSchema({ a: stringSchema }),
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['a'],
    },
    [
      `${specPath}.items.properties[a].default: Required value: this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property`,
    ],
  ],
  [
    {
      type: 'array',
      items: objectSchema({ a: stringSchema }, { required: ['a'] }),
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['a', 'b'],
    },
    [
      `${specPath}.x-kubernetes-list-map-keys: Invalid value: ["a","b"]: entries must all be names of item properties`,
    ],
  ],
  [
    { type: 'array', items: objectSchema({}), 'x-kubernetes-list-type': 'set' },
    [
      `${specPath}.items.x-kubernetes-map-type: Invalid value: null: must be atomic as item of a list with x-kubernetes-list-type=set`,
    ],
  ],
  [
    { type: 'string', 'x-kubernetes-list-type': 'set' },
    [`${specPath}.type: Invalid value: "string": must be array if x-kubernetes-list-type is specified`],
  ],
  [
    { type: 'array', items: stringSchema, 'x-kubernetes-list-type': 'bag' },
    [
      `${specPath}.x-kubernetes-list-type: Unsupported value: "bag": supported values: "atomic", "set", "map"`,
    ],
  ],
  [
    { type: 'object', 'x-kubernetes-embedded-resource': true },
    [
      `${specPath}.properties: Required value: must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields`,
    ],
  ],
  [
    { type: 'object', 'x-kubernetes-preserve-unknown-fields': false },
    [`${specPath}.x-kubernetes-preserve-unknown-fields: Invalid value: false: must be true or undefined`],
  ],
  [
    {
      ...stringSchema,
      'x-kubernetes-validations': [
        { rule: ' ' },
        { rule: 'true', message: 'a\nb', reason: 'A', fieldPath: '.a' },
      ],
    },
    [
      '[0].rule: Required value: rule is not specified',
      '[1].message: Invalid value: "a\\nb": must not contain line breaks',
      '[1].reason: Unsupported value: "A": supported values: "FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"',
      '[1].fieldPath: Invalid value: ".a": must be a valid path',
    ].map((error) => `${specPath}.x-kubernetes-validations${error}`),
  ],
  [{ type: 'integer', default: 5, minimum: 1 }, []],
  [
    { type: 'integer', default: 'five' },
    [`${specPath}.default: Invalid value: "string":  in body must be of type integer: "string"`],
  ],
  [
    objectSchema({ a: stringSchema }, { default: { b: 1 } }),
    [`${specPath}.default: Invalid value: {"b":1}: must not have unknown fields`],
  ],
];

t.test('schemas must be structural', async (t) => {
  for (const [schema, expectedErrors] of schemaCases) {
    const crd = crdWith({}, { schema: { openAPIV3Schema: objectSchema({ spec: schema }) } });
    t.strictSame(validationErrors(crd), expectedErrors, JSON.stringify(schema));
  }
  const rootCases: readonly (readonly [Schema, readonly string[]])[] = [
    [{ type: 'string' }, [`${rootPath}.type: Invalid value: "string": must be object at the root`]],
    [{ properties: {} }, [`${rootPath}.type: Required value: must not be empty at the root`]],
    [objectSchema({ metadata: objectSchema({ name: { type: 'string', pattern: '^a' } }) }), []],
    [
      objectSchema({ metadata: objectSchema({ labels: { type: 'object' } }) }),
      [
        `${rootPath}.properties[metadata]: Forbidden: must not specify anything other than name and generateName, but metadata is implicitly specified`,
      ],
    ],
    [
      objectSchema({ kind: { type: 'integer' } }),
      [`${rootPath}.properties[kind].type: Invalid value: "integer": must be string`],
    ],
    [
      { ...objectSchema({}), nullable: true },
      [`${rootPath}.nullable: Forbidden: nullable cannot be true at the root`],
    ],
  ];
  for (const [schema, expectedErrors] of rootCases)
    t.strictSame(
      validationErrors(crdWith({}, { schema: { openAPIV3Schema: schema } })),
      expectedErrors,
      JSON.stringify(schema),
    );
});

t.test('errors name the version if the schemas of the versions differ', async (t) => {
  const versions = [
    buildVersion('v1', { storage: true }),
    buildVersion('v2', { schema: { openAPIV3Schema: objectSchema({ spec: {} }) } }),
  ];
  t.strictSame(validationErrors(crdWith({ versions })), [
    'spec.versions[1].schema.openAPIV3Schema.properties[spec].type: Required value: must not be empty for specified object fields',
  ]);
});

t.test('a webhook path with thousands of invalid segments produces only ten errors', async (t) => {
  const service = { namespace: 'n', name: 'n', path: `/a${'/'.repeat(20_000)}` };
  const webhook = { clientConfig: { service }, conversionReviewVersions: ['v1'] };
  const errors = validate(crdKind, crdWith({ conversion: { strategy: 'Webhook', webhook } }));
  t.equal(errors.filter(({ message }) => message.includes('segment[')).length, 10);
});

t.test('fields in anyOf at the root must also be described outside of it', async (t) => {
  const openAPIV3Schema = objectSchema(
    { a: stringSchema },
    { anyOf: [{ properties: { b: { minLength: 1 } } }] },
  );
  t.strictSame(validationErrors(crdWith({}, { schema: { openAPIV3Schema } })), [
    `${rootPath}.properties[b]: Required value: because it is defined in ${rootPath}.anyOf[0].properties[b]`,
  ]);
});

t.test('a selectable field needs a path', async (t) => {
  const crd = crdWith({}, { selectableFields: JSON.parse('[{}]') });
  t.match(validationErrors(crd), [/jsonPath: Required value/]);
});
