import t from 'tap';
import { jsonPatch, mergePatch } from '../../src/index.js';
import { apiErrorOf } from '../support.js';

interface Row {
  readonly name: string;
  readonly document: unknown;
  readonly patch: readonly unknown[];
  /** The patched document. If the patch is invalid, `errorCode` has the error code instead. */
  readonly result?: unknown;
  readonly errorCode?: number;
}

/**
 * RFC 6902, appendix A, in the same order. A.13 (duplicate names) is missing, because duplicate keys are
 * detected earlier, when the JSON is parsed.
 */
const appendixA: readonly Row[] = [
  {
    name: 'A.1 adding an object member',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/baz', value: 'qux' }],
    result: { baz: 'qux', foo: 'bar' },
  },
  {
    name: 'A.2 adding an array element',
    document: { foo: ['bar', 'baz'] },
    patch: [{ op: 'add', path: '/foo/1', value: 'qux' }],
    result: { foo: ['bar', 'qux', 'baz'] },
  },
  {
    name: 'A.3 removing an object member',
    document: { baz: 'qux', foo: 'bar' },
    patch: [{ op: 'remove', path: '/baz' }],
    result: { foo: 'bar' },
  },
  {
    name: 'A.4 removing an array element',
    document: { foo: ['bar', 'qux', 'baz'] },
    patch: [{ op: 'remove', path: '/foo/1' }],
    result: { foo: ['bar', 'baz'] },
  },
  {
    name: 'A.5 replacing a value',
    document: { baz: 'qux', foo: 'bar' },
    patch: [{ op: 'replace', path: '/baz', value: 'boo' }],
    result: { baz: 'boo', foo: 'bar' },
  },
  {
    name: 'A.6 moving a value',
    document: { foo: { bar: 'baz', waldo: 'fred' }, qux: { corge: 'grault' } },
    patch: [{ op: 'move', from: '/foo/waldo', path: '/qux/thud' }],
    result: { foo: { bar: 'baz' }, qux: { corge: 'grault', thud: 'fred' } },
  },
  {
    name: 'A.7 moving an array element',
    document: { foo: ['all', 'grass', 'cows', 'eat'] },
    patch: [{ op: 'move', from: '/foo/1', path: '/foo/3' }],
    result: { foo: ['all', 'cows', 'eat', 'grass'] },
  },
  {
    name: 'A.8 testing a value: success',
    document: { baz: 'qux', foo: ['a', 2, 'c'] },
    patch: [
      { op: 'test', path: '/baz', value: 'qux' },
      { op: 'test', path: '/foo/1', value: 2 },
    ],
    result: { baz: 'qux', foo: ['a', 2, 'c'] },
  },
  {
    name: 'A.9 testing a value: error',
    document: { baz: 'qux' },
    patch: [{ op: 'test', path: '/baz', value: 'bar' }],
    errorCode: 422,
  },
  {
    name: 'A.10 adding a nested member object',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/child', value: { grandchild: {} } }],
    result: { foo: 'bar', child: { grandchild: {} } },
  },
  {
    name: 'A.11 ignoring unrecognized elements',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/baz', value: 'qux', xyz: 123 }],
    result: { foo: 'bar', baz: 'qux' },
  },
  {
    name: 'A.12 adding to a nonexistent target',
    document: { foo: 'bar' },
    patch: [{ op: 'add', path: '/baz/bat', value: 'qux' }],
    errorCode: 422,
  },
  {
    name: 'A.14 ~ escape ordering',
    document: { '/': 9, '~1': 10 },
    patch: [{ op: 'test', path: '/~01', value: 10 }],
    result: { '/': 9, '~1': 10 },
  },
  {
    name: 'A.15 comparing strings and numbers',
    document: { '/': 9, '~1': 10 },
    patch: [{ op: 'test', path: '/~01', value: '10' }],
    errorCode: 422,
  },
  {
    name: 'A.16 adding an array value',
    document: { foo: ['bar'] },
    patch: [{ op: 'add', path: '/foo/-', value: ['abc', 'def'] }],
    result: { foo: ['bar', ['abc', 'def']] },
  },
];

const additionalRows: readonly Row[] = [
  {
    name: 'adding an existing member replaces it',
    document: { a: 1 },
    patch: [{ op: 'add', path: '/a', value: 2 }],
    result: { a: 2 },
  },
  {
    name: 'adding at the root fails',
    document: { a: 1 },
    patch: [{ op: 'add', path: '', value: [] }],
    errorCode: 422,
  },
  {
    name: 'null can be added as a value',
    document: {},
    patch: [{ op: 'add', path: '/a', value: null }],
    result: { a: null },
  },
  {
    name: 'the empty string is a valid key',
    document: {},
    patch: [{ op: 'add', path: '/', value: 1 }],
    result: { '': 1 },
  },
  {
    name: 'adding beyond the end of an array fails',
    document: [1],
    patch: [{ op: 'add', path: '/2', value: 2 }],
    errorCode: 422,
  },
  {
    name: 'an index may have a leading zero',
    document: [1, 2],
    patch: [{ op: 'remove', path: '/01' }],
    result: [1],
  },
  {
    name: 'removing the index "-" fails',
    document: [1],
    patch: [{ op: 'remove', path: '/-' }],
    errorCode: 422,
  },
  {
    name: 'replacing a missing field adds it',
    document: {},
    patch: [{ op: 'replace', path: '/a', value: 1 }],
    result: { a: 1 },
  },
  {
    name: 'replacing fails if the parent is missing',
    document: {},
    patch: [{ op: 'replace', path: '/a/b', value: 1 }],
    errorCode: 422,
  },
  {
    name: 'testing below a missing parent fails',
    document: {},
    patch: [{ op: 'test', path: '/a/b', value: null }],
    errorCode: 422,
  },
  {
    name: 'the target of a move is found after the removal',
    document: [{ a: 1 }, { b: 2 }],
    patch: [{ op: 'move', from: '/0', path: '/0/x' }],
    result: [{ b: 2, x: { a: 1 } }],
  },
  {
    name: 'inherited properties count as missing',
    document: {},
    patch: [{ op: 'test', path: '/constructor/name', value: 'Object' }],
    errorCode: 422,
  },
  {
    name: 'a prototype is not changed',
    document: {},
    patch: [{ op: 'add', path: '/__proto__', value: { polluted: true } }],
    errorCode: 422,
  },
  { name: 'an unknown operation', document: {}, patch: [{ op: 'increment', path: '/a' }], errorCode: 422 },
  { name: 'an operation without "op" fails', document: {}, patch: [{ path: '/a' }], errorCode: 422 },
  { name: 'an operation that is not an object', document: {}, patch: ['add'], errorCode: 400 },
  {
    name: 'add without a value adds null',
    document: {},
    patch: [{ op: 'add', path: '/a' }],
    result: { a: null },
  },
  {
    name: 'test without a value compares with null',
    document: { a: 1 },
    patch: [{ op: 'test', path: '/a' }],
    errorCode: 422,
  },
  { name: 'a move without "from"', document: {}, patch: [{ op: 'move', path: '/a' }], errorCode: 422 },
  {
    name: 'a path without a slash fails',
    document: { a: 1 },
    patch: [{ op: 'remove', path: 'a' }],
    errorCode: 422,
  },
  {
    name: 'an invalid escape is taken literally',
    document: { '~2': 1 },
    patch: [{ op: 'remove', path: '/~2' }],
    result: {},
  },
];

for (const row of [...appendixA, ...additionalRows]) {
  t.test(`JSON patch: ${row.name}`, async (t) => {
    const snapshot = structuredClone(row.document);
    if (row.errorCode === undefined) t.strictSame(jsonPatch(row.document, row.patch), row.result);
    else
      t.match(
        apiErrorOf(() => jsonPatch(row.document, row.patch)),
        new RegExp(`^${row.errorCode} `),
      );
    t.strictSame(row.document, snapshot, 'the target is unchanged');
  });
}

t.test('a JSON patch is rejected unless it is a list of at most 10,000 operations', async (t) => {
  t.match(
    apiErrorOf(() => jsonPatch({}, { op: 'add' })),
    /^400 /,
  );
  const tooManyOperations = Array.from({ length: 10_001 }, () => ({ op: 'test', path: '', value: {} }));
  t.equal(
    apiErrorOf(() => jsonPatch({}, tooManyOperations)),
    '413 Request entity too large: The allowed maximum operations in a JSON patch is 10000, got 10001',
  );
});

t.test('repeated copies of a document into itself are refused', async (t) => {
  const copies = Array.from({ length: 40 }, (_, at) => ({ op: 'copy', from: '/a', path: `/a/${at}` }));
  t.throws(
    () => jsonPatch({ a: { b: 'x'.repeat(1000) } }, copies, ({ message }) => new Error(message)),
    /^Unable to complete the copy, the accumulated size increase of copy is \d+, exceeding the limit 3145728$/,
  );
});

t.test('a patch cannot nest a document too deeply', async (t) => {
  const buildNestedObject = (levels: number): object =>
    levels === 0 ? {} : { a: buildNestedObject(levels - 1) };
  const deepestPath = '/a'.repeat(90);
  // Each move puts a 90-level object at the bottom of the next object, which exceeds the limit of 100 levels.
  const nestingMoves = Array.from({ length: 90 }, (_, at) => ({
    op: 'move',
    from: `/${at}`,
    path: `/${at + 1}${deepestPath}`,
  }));
  const nestedObjects = Object.fromEntries(
    Array.from({ length: 91 }, (_, at) => [String(at), buildNestedObject(90)]),
  );
  const expectedError = /^422 .*nested deeper than 100 levels$/;
  t.match(
    apiErrorOf(() => jsonPatch(nestedObjects, nestingMoves)),
    expectedError,
  );
  const movesThenCopy = [...nestingMoves, { op: 'copy', from: '/90', path: '/b' }];
  t.match(
    apiErrorOf(() => jsonPatch(nestedObjects, movesThenCopy)),
    expectedError,
  );
});

/** RFC 7396, appendix A (also in RFC 7386): the original, the patch, and the result. */
const mergeRows: readonly (readonly [unknown, unknown, unknown])[] = [
  [{ a: 'b' }, { a: 'c' }, { a: 'c' }],
  [{ a: 'b' }, { b: 'c' }, { a: 'b', b: 'c' }],
  [{ a: 'b' }, { a: null }, {}],
  [{ a: 'b', b: 'c' }, { a: null }, { b: 'c' }],
  [{ a: ['b'] }, { a: 'c' }, { a: 'c' }],
  [{ a: 'c' }, { a: ['b'] }, { a: ['b'] }],
  [{ a: { b: 'c' } }, { a: { b: 'd', c: null } }, { a: { b: 'd' } }],
  [{ a: [{ b: 'c' }] }, { a: [1] }, { a: [1] }],
  [
    ['a', 'b'],
    ['c', 'd'],
    ['c', 'd'],
  ],
  [{ a: 'b' }, ['c'], ['c']],
  [{ a: 'foo' }, null, null],
  [{ a: 'foo' }, 'bar', 'bar'],
  [{ e: null }, { a: 1 }, { e: null, a: 1 }],
  [[1, 2], { a: 'b', c: null }, { a: 'b' }],
  [{}, { a: { bb: { ccc: null } } }, { a: { bb: {} } }],
];

for (const [original, patch, result] of mergeRows) {
  t.test(`merge patch: ${JSON.stringify(original)} with ${JSON.stringify(patch)}`, async (t) => {
    const snapshot = structuredClone(original);
    t.strictSame(mergePatch(original, patch), result);
    t.strictSame(original, snapshot, 'the target is unchanged');
  });
}

t.test('a merge patch cannot change a prototype', async (t) => {
  const patch: unknown = JSON.parse('{"__proto__":{"polluted":true},"constructor":{"a":1}}');
  const result = mergePatch({}, patch);
  t.equal(JSON.stringify(result), '{"constructor":{"a":1}}');
  t.notOk('polluted' in {});
});
