import t from 'tap';
import {
  assertSelectable,
  configMapKind,
  duplicateFields,
  matchesAll,
  matchesFields,
  matchesSelector,
  parseFieldSelector,
  parseLabelSelector,
  podKind,
} from '../../src/index.js';
import { apiErrorOf } from '../support.js';

const selectorMatches = (selector: string, labels: Record<string, string>) =>
  matchesAll(parseLabelSelector(selector), labels);

t.test('an object matches a label selector if it matches all requirements', async (t) => {
  const rows: [string, Record<string, string>, boolean][] = [
    ['', {}, true],
    ['  ', { a: '1' }, true],
    ['a=1', { a: '1' }, true],
    ['a==1', { a: '1' }, true],
    ['a = 1 , b != 2', { a: '1', b: '3' }, true],
    ['a=1,b=2', { a: '1' }, false],
    ['a!=1', {}, true],
    ['a!=', { a: '' }, false],
    ['a=', { a: '' }, true],
    ['a', { a: '' }, true],
    ['!a', { a: '' }, false],
    ['! a', {}, true],
    ['a in (1, 2)', { a: '2' }, true],
    ['a in (1,2),b', { a: '2' }, false],
    ['a in ()', { a: '' }, true],
    ['a in (,)', { a: '' }, true],
    ['a in (1,,2)', { a: '' }, true],
    ['a in (,1)', { a: '1' }, true],
    ['notin notin (in)', { notin: 'x' }, true],
    ['a==', { a: '' }, true],
    ['a in (1),!b,c!=3', { a: '1', c: '4' }, true],
    ['a notin (1,2)', {}, true],
    ['a notin (1,2)', { a: '1' }, false],
    ['example.com/a=1', { 'example.com/a': '1' }, true],
    ['a>5', { a: '6' }, true],
    ['a<5', { a: '6' }, false],
    ['a>9007199254740992', { a: '9007199254740993' }, true],
    ['in in (notin)', { in: 'notin' }, true],
  ];
  for (const [selector, labels, expected] of rows)
    t.equal(selectorMatches(selector, labels), expected, `${selector} of ${JSON.stringify(labels)}`);
});

t.test('Gt and Lt compare integers only', async (t) => {
  for (const value of ['', 'x', '0x10', '1.5', '1e3'])
    t.equal(selectorMatches('a<9999', { a: value }), false, value);
});

t.test("invalid label selectors are refused with Kubernetes' error messages", async (t) => {
  const requirementError = (reason: string) => `400 unable to parse requirement: ${reason}`;
  const rows: [string, string][] = [
    ['a,', "400 found '', expected: identifier after ','"],
    [',a', "400 found ',', expected: !, identifier, or 'end of string'"],
    ['a,,b', "400 found ',', expected: identifier after ','"],
    ['()', "400 found '(', expected: !, identifier, or 'end of string'"],
    ['=1', "400 found '=', expected: !, identifier, or 'end of string'"],
    ['a=1=2', "400 found '=', expected: ',' or 'end of string'"],
    ['a=b c', "400 found 'c', expected: ',' or 'end of string'"],
    ['!a=1', "400 found '=', expected: ',' or 'end of string'"],
    ['!', requirementError("found '', expected: identifier")],
    ['!=1', "400 found '!=', expected: !, identifier, or 'end of string'"],
    ['a b', requirementError("found 'b', expected: in, notin, =, ==, !=, gt, lt")],
    ['a in 1', requirementError("found '1' expected: '('")],
    ['a in (1', requirementError("found '', expected: ',' or ')'")],
    ['a in (1,,)', requirementError("found ')', expected: ',', or identifier")],
    ['a in (1 2)', requirementError("found '2', expected: ',' or ')'")],
    ['a=(', requirementError("found '(', expected: identifier")],
    [
      'a>b',
      requirementError(
        "values[0]: Invalid value: \"b\": for 'Gt', 'Lt' operators, the value must be an integer",
      ),
    ],
  ];
  for (const [selector, text] of rows)
    t.equal(
      apiErrorOf(() => parseLabelSelector(selector)),
      text,
      selector,
    );
  t.match(
    apiErrorOf(() => parseLabelSelector('a/b/c')),
    /^400 unable to parse requirement: .*Invalid value: "a\/b\/c": /,
  );
});

t.test('a selector with an invalid label value is rejected', async (t) => {
  t.match(
    apiErrorOf(() => parseLabelSelector('a=$$')),
    /^400 .*a valid label must be an empty string or consist/,
  );
  t.match(
    apiErrorOf(() => parseLabelSelector(`a=${'x'.repeat(64)}`)),
    /^400 .*must be no more than 63 characters/,
  );
});

t.test('an absent selector selects nothing, and an empty selector selects everything', async (t) => {
  t.equal(matchesSelector(undefined, { a: '1' }), false);
  t.equal(matchesSelector(null, { a: '1' }), false);
  t.equal(matchesSelector({}, undefined), true);
});

t.test('an object must match both the labels and the expressions of a selector', async (t) => {
  const selector = {
    matchLabels: { a: '1' },
    matchExpressions: [
      { key: 'b', operator: 'In', values: ['2', '3'] },
      { key: 'c', operator: 'DoesNotExist' },
    ],
  };
  t.equal(matchesSelector(selector, { a: '1', b: '3' }), true);
  t.equal(matchesSelector(selector, { a: '1', b: '3', c: '' }), false);
  t.equal(matchesSelector(selector, { a: '1' }), false);
});

t.test('a field selector compares fields as strings, and treats an absent field as empty', async (t) => {
  const pod = { metadata: { name: 'x' }, spec: { nodeName: 'n' }, status: {} };
  t.equal(matchesFields(parseFieldSelector('metadata.name=x,spec.nodeName!=m'), pod), true);
  // The last argument of `matchesFields` below marks the object as a custom resource.
  const customResource = { status: { successful: true } };
  t.equal(
    matchesFields(parseFieldSelector('status.successful=true,status.replicas='), customResource, true),
    true,
  );
  t.equal(matchesFields(parseFieldSelector('status.phase='), pod), true);
  t.equal(matchesFields(parseFieldSelector('spec.hostNetwork=false'), pod), true);
  t.equal(matchesFields(parseFieldSelector('spec.nodeName==m'), pod), false);
});

t.test('separators in a field selector can be escaped', async (t) => {
  t.strictSame(parseFieldSelector('a=x\\,y\\=z,,b!=1'), [
    { field: 'a', equal: true, value: 'x,y=z' },
    { field: 'b', equal: false, value: '1' },
  ]);
  t.match(
    apiErrorOf(() => parseFieldSelector('a=\\n')),
    /^400 invalid field selector/,
  );
});

t.test('a field selector may use only the selectable fields of the kind', async (t) => {
  assertSelectable(podKind, parseFieldSelector('spec.nodeName=n'));
  t.equal(
    apiErrorOf(() => assertSelectable(configMapKind, parseFieldSelector('data.x=n'))),
    '400 "data.x" is not a known field selector: only "metadata.name", "metadata.namespace"',
  );
  t.equal(
    apiErrorOf(() => assertSelectable(podKind, parseFieldSelector('data.x=n'))),
    '400 field label not supported: data.x',
  );
  t.equal(
    apiErrorOf(() => assertSelectable({ group: 'batch', kind: 'Job' }, parseFieldSelector('spec.x=n'))),
    '400 field label "spec.x" not supported for Job',
  );
  t.equal(
    apiErrorOf(() => parseFieldSelector('metadata.name=x,y')),
    "400 invalid selector: 'metadata.name=x,y'; can't understand 'y'",
  );
  t.match(
    apiErrorOf(() => parseFieldSelector('metadata.name')),
    /^400 invalid selector: 'metadata.name'/,
  );
});

t.test('duplicateFields returns the path of each duplicate JSON key', async (t) => {
  const text = '{"a":1,"b":{"c":[{"d":1,"d":2},{"e":"\\"d\\":"}]},"a":{"a":3},"x":["b","b"]}';
  t.strictSame(duplicateFields(text), ['b.c[0].d', 'a']);
  t.strictSame(duplicateFields('{"a":{"x":1},"b":{"x":1}}'), []);
  t.strictSame(
    duplicateFields('{"a" : 1, "\\u0061"\n: 2}'),
    ['a'],
    'escapes and spaces do not hide a duplicate',
  );
});
