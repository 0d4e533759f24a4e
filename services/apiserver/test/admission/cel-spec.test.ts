import { tests } from '@bufbuild/cel-spec/testdata/conformance.js';
import { CelEnvironment, listOf, mapOf, opaqueType, type Type, types, type Value } from '@kubelab/api/cel';
import {
  EntryMap,
  isEqual,
  parseDuration,
  parseTimestamp,
  TypeValue,
  typeNameOf,
  Uint,
} from '@kubelab/api/cel/values';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { pick } from '../harness.js';

/**
 * Runs the CEL conformance tests (cel-spec). packages/api/src/cel/README.md says which
 * parts do not apply to Kubernetes.
 */

/** These files test extensions that Kubernetes does not have. */
const unsupportedExtensions = new Set(['block_ext', 'encoders_ext']);
const protobufMessagePattern =
  /TestAllTypes|google\.protobuf\.(?!Timestamp|Duration)|proto\.|NestedEnum|TestRequired|GlobalEnum/;
/**
 * Some of these tests are expected to fail: Kubernetes formats strings like version 2 of cel-go's strings
 * extension, and cel-spec expects a later version.
 */
const formatTestPattern = /^string_ext\/format\//;
const expectedFormatFailures = 17;

type Json = Readonly<Record<string, unknown>>;
interface Suite {
  readonly name: string;
  readonly suites?: readonly Suite[];
  readonly tests?: readonly { readonly original: Json }[];
}

/** Thrown for a test case that needs a CEL feature that Kubernetes does not use. */
class NotApplicable extends Error {}

const primitives: Readonly<Record<string, Type>> = {
  BOOL: types.bool,
  INT64: types.int,
  UINT64: types.uint,
  DOUBLE: types.double,
  STRING: types.string,
  BYTES: types.bytes,
  TIMESTAMP: types.timestamp,
  DURATION: types.duration,
};

function parseType(json: unknown): Type {
  const fieldAt = (path: string) => pick(json, path);
  const primitiveType =
    primitives[String(fieldAt('primitive') ?? fieldAt('wellKnown') ?? fieldAt('wrapper'))];
  if (primitiveType !== undefined)
    return fieldAt('wrapper') === undefined ? primitiveType : { ...primitiveType, isNullable: true };
  if (fieldAt('listType') !== undefined) return listOf(parseType(fieldAt('listType.elemType')));
  if (fieldAt('mapType') !== undefined)
    return mapOf(parseType(fieldAt('mapType.keyType')), parseType(fieldAt('mapType.valueType')));
  if (fieldAt('messageType') !== undefined) throw new NotApplicable();
  const params = fieldAt('abstractType.parameterTypes');
  if (fieldAt('abstractType') === undefined) return types.dyn;
  return opaqueType(
    String(fieldAt('abstractType.name')),
    ...(Array.isArray(params) ? params.map(parseType) : []),
  );
}

const listAt = (json: unknown, path: string): unknown[] => {
  const found = pick(json, path);
  return Array.isArray(found) ? found : [];
};

function parseValue(json: unknown): Value {
  const [[kind, value] = ['', undefined]] = Object.entries(
    typeof json === 'object' && json !== null ? json : {},
  );
  switch (kind) {
    case 'int64Value':
      return BigInt(String(value));
    case 'uint64Value':
      return new Uint(BigInt(String(value)));
    case 'doubleValue':
      return Number(value);
    case 'stringValue':
      return String(value);
    case 'boolValue':
      return value === true;
    case 'nullValue':
      return null;
    case 'bytesValue':
      return new Uint8Array(Buffer.from(String(value), 'base64'));
    case 'typeValue':
      return new TypeValue(String(value));
    case 'listValue':
      return listAt(value, 'values').map(parseValue);
    case 'mapValue':
      return new EntryMap(
        listAt(value, 'entries').map((entry) => [
          parseValue(pick(entry, 'key')),
          parseValue(pick(entry, 'value')),
        ]),
      );
    default: {
      const type = String(propertiesOf(value)['@type']);
      const text = String(pick(value, 'value'));
      if (type.endsWith('Timestamp')) return parseTimestamp(text);
      if (type.endsWith('Duration')) return parseDuration(text);
      throw new NotApplicable();
    }
  }
}

/** Returns undefined if the test passes, and otherwise what went wrong. Throws NotApplicable. */
function runCase(test: Json): string | undefined {
  const variables: Record<string, Type> = {};
  for (const declaration of listAt(test, 'typeEnv')) {
    if (pick(declaration, 'ident') === undefined) throw new NotApplicable();
    variables[String(pick(declaration, 'name'))] = parseType(pick(declaration, 'ident.type'));
  }
  const bindings = new Map<string, Value>();
  for (const [name, binding] of Object.entries(propertiesOf(test.bindings ?? {}))) {
    bindings.set(name, parseValue(pick(binding, 'value')));
    variables[name] ??= types.dyn;
  }
  const expectsError = test.evalError !== undefined || test.anyEvalErrors !== undefined;
  const expectedJson = test.value ?? pick(test, 'typedResult.result');
  const expectedValue = expectedJson === undefined ? true : parseValue(expectedJson);
  try {
    const program = new CelEnvironment({ variables, allowsMixedTypes: true }).compile(String(test.expr));
    if (test.checkOnly === true) return undefined;
    const value = program.evaluate((name) => bindings.get(name), { limit: 1_000_000 });
    if (expectsError) return 'expected an error';
    const isNan = Number.isNaN(expectedValue) && Number.isNaN(value);
    const isSame = isEqual(value, expectedValue) && typeNameOf(value) === typeNameOf(expectedValue);
    return isSame || isNan ? undefined : `another result: ${String(value)}`;
  } catch (error) {
    const isCelError = error instanceof Error && ['CompileError', 'EvaluationError'].includes(error.name);
    return expectsError && isCelError ? undefined : String(error);
  }
}

t.test('the CEL evaluator passes the cel-spec conformance tests', async (t) => {
  let passedCount = 0;
  const failures: string[] = [];
  const runSuite = (suite: Suite, path: readonly string[]): void => {
    for (const childSuite of suite.suites ?? []) runSuite(childSuite, [...path, childSuite.name]);
    for (const { original } of suite.tests ?? []) {
      const isUnsupported =
        unsupportedExtensions.has(path[0] ?? '') || protobufMessagePattern.test(JSON.stringify(original));
      // Kubernetes always type-checks expressions, and sets no CEL container (a namespace for names).
      if (isUnsupported || original.disableCheck === true || original.container !== undefined) continue;
      const name = [...path, original.name].join('/');
      try {
        const problem = runCase(original);
        if (problem === undefined) passedCount += 1;
        else failures.push(`${name}: ${original.expr}: ${problem}`);
      } catch (error) {
        if (!(error instanceof NotApplicable)) throw error;
      }
    }
  };
  runSuite(tests, []);
  t.strictSame(
    failures.filter((name) => !formatTestPattern.test(name)),
    [],
  );
  t.equal(failures.length, expectedFormatFailures);
  t.ok(passedCount > 1_400, `${passedCount} passed`);
});
