// Tests the type and field descriptions that `kubectl explain` prints. A key such as
// `apps.v1.Deployment/spec` names one field, and a key that starts with an asterisk is shared by many types.

import t from 'tap';
import { fieldDescription, typeDescription } from '../src/descriptions/index.js';
import { parseTexts, readTexts } from '../src/descriptions/texts.js';
import { isAlphaField } from '../src/features.js';
import { resources } from '../src/generated/resources.js';
import { schema } from '../src/generated/schema.js';
import { parseResource } from '../src/kind-rows.js';
import { rulesOf, shortType } from '../src/rules/index.js';

import { type FieldType, objectType } from '../src/schema.js';

const typeNames = Object.keys(schema);
const fields = typeNames.flatMap((type) => [...objectType(type).values()].map((field) => ({ type, field })));
const descriptions = readTexts();
const descriptionKeys = descriptions.map(([key]) => key);

function objectTypeNameOf(type: FieldType): string | undefined {
  return type.is === 'object' ? type.name : type.is === 'scalar' ? undefined : objectTypeNameOf(type.of);
}

t.test('every kind and every list has a description', (t) => {
  const kindSchemas = resources.map((line) => parseResource(line).schema);
  t.ok(kindSchemas.length > 60);
  t.strictSame(
    [...kindSchemas, ...typeNames.filter((type) => type.endsWith('List'))].filter(
      (type) => typeDescription(type) === undefined,
    ),
    [],
  );
  t.end();
});

t.test('every field has a description, unless it occurs only within alpha fields', (t) => {
  const nestedTypes = new Set(fields.map(({ field }) => objectTypeNameOf(field.type)));
  const reachableTypes = new Set(typeNames.filter((type) => !nestedTypes.has(type)));
  for (const type of reachableTypes)
    for (const field of objectType(type).values())
      if (!isAlphaField(type, field)) reachableTypes.add(objectTypeNameOf(field.type) ?? type);
  t.strictSame(
    fields
      .filter(({ type }) => reachableTypes.has(type))
      .filter(({ type, field }) => fieldDescription(type, field.name) === undefined)
      .map(({ type, field }) => `${shortType(type)}.${field.name}`),
    [],
  );
  t.end();
});

t.test('every description belongs to a type or field that exists', (t) => {
  const specificKeys = new Set([
    ...typeNames.map(shortType),
    ...fields.map(({ type, field }) => `${shortType(type)}/${field.name}`),
  ]);
  const sharedKeys = new Set([
    '*List',
    ...fields
      .filter(({ type, field }) => !descriptionKeys.includes(`${shortType(type)}/${field.name}`))
      .map(({ type, field }) => `${type.endsWith('List') ? '*List' : '*'}/${field.name}`),
  ]);
  t.strictSame(
    descriptionKeys.filter((key) => !(key.startsWith('*') ? sharedKeys : specificKeys).has(key)),
    [],
  );
  t.end();
});

t.test('no type or field has two descriptions', (t) => {
  t.strictSame(
    descriptionKeys.filter((key, index) => descriptionKeys.indexOf(key) !== index),
    [],
  );
  t.end();
});

t.test('a description is short, ends with a full stop and does not begin with the name', (t) => {
  const beginsWithName = (key: string, text: string) =>
    (/[^./]*$/.exec(key)?.[0] ?? '').toLowerCase() === (/^\w*/.exec(text)?.[0] ?? '').toLowerCase();
  t.strictSame(
    descriptions.filter(
      ([key, text]) =>
        text.length > 400 || !text.endsWith('.') || text.includes('  ') || beginsWithName(key, text),
    ),
    [],
  );
  t.end();
});

t.test('no field repeats the description of its type, because kubectl prints both', (t) => {
  t.strictSame(
    fields
      .filter(({ type, field }) => {
        const nestedType = objectTypeNameOf(field.type);
        const text = nestedType && typeDescription(nestedType);
        return text !== undefined && fieldDescription(type, field.name) === text;
      })
      .map(({ type, field }) => `${shortType(type)}.${field.name}`),
    [],
  );
  t.end();
});

t.test("a field's description mentions its default and its enum values", (t) => {
  const missingMentions = typeNames.flatMap((type) => {
    const { defaults, enums } = rulesOf(type);
    const expectedMentions = [
      ...Object.entries(defaults).map(
        ([name, value]) => [name, typeof value === 'object' ? '' : value] as const,
      ),
      ...Object.entries(enums).flatMap(([name, values]) => values.map((value) => [name, value] as const)),
    ];
    return expectedMentions
      .filter(([name, value]) => fieldDescription(type, name)?.includes(String(value)) !== true)
      .map(([name, value]) => `${shortType(type)}.${name}: ${value}`);
  });
  t.strictSame(missingMentions, []);
  t.end();
});

t.test('fields with the same name share a description, unless their type overrides the description', (t) => {
  const conditionType = 'io.k8s.apimachinery.pkg.apis.meta.v1.Condition';
  t.equal(fieldDescription('io.k8s.api.apps.v1.Deployment', 'spec'), fieldDescription('x.y.v1.Z', 'spec'));
  t.not(
    fieldDescription(conditionType, 'status'),
    fieldDescription('io.k8s.api.apps.v1.Deployment', 'status'),
  );
  t.not(
    fieldDescription('io.k8s.api.core.v1.PodList', 'metadata'),
    fieldDescription('io.k8s.api.core.v1.Pod', 'metadata'),
  );
  t.equal(fieldDescription('x.y.v1.Z', 'colour'), undefined);
  t.end();
});

t.test('the description format supports group headers, shared entries and continuation lines', (t) => {
  const source =
    '\n@ a.v1\nOne, Two: Both.\n  name: How it is\n      called.\nOne:\n  at: When.\n@ b.v1\nThree: 3.\n';
  t.strictSame(parseTexts(source), [
    ['a.v1.One', 'Both.'],
    ['a.v1.Two', 'Both.'],
    ['a.v1.One/name', 'How it is called.'],
    ['a.v1.Two/name', 'How it is called.'],
    ['a.v1.One/at', 'When.'],
    ['b.v1.Three', '3.'],
  ]);
  t.throws(() => parseTexts('@ a.v1\nno end'), /no colon/);
  t.end();
});
