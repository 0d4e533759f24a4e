import t from 'tap';
import { parseJsonPath, parseJsonPathTemplate } from '../src/index.js';

t.test('recursive descent (..) finds fields at any depth, and stays fast when it is repeated', async (t) => {
  const object = { a: { a: { a: 1 } }, b: [{ a: 2 }] };
  t.strictSame(parseJsonPath('..a')?.(object), [object.a, object.a.a, 1, 2]);
  t.strictSame(parseJsonPath('..a..a')?.(object), [object.a.a, 1, 1]);
  let deepObject: object = { a: 'end' };
  for (let level = 0; level < 90; level += 1) deepObject = { a: deepObject };
  const cpuAtStart = process.cpuUsage();
  t.ok(parseJsonPath('..a'.repeat(12))?.(deepObject).includes('end'));
  const { user, system } = process.cpuUsage(cpuAtStart);
  t.ok(user + system < 1_000_000, `${user + system} µs`);
});

const sampleDocument = { a: [{ n: 1 }, { n: 'x' }, { n: 3 }], 'k.y': '<' };

t.test('JSONPath templates handle slices, unions, ranges and errors as Kubernetes does', async (t) => {
  const evaluate = (text: string) => parseJsonPathTemplate(text)(sampleDocument);
  t.strictSame(evaluate(String.raw`{.a[::2].n}{.a[-1,0].n}{.k\.y}{['k.y']}`), [[1, 3], [3, 1], ['<'], []]);
  t.strictSame(evaluate('{range .a[:2]}{.n},{end}').flat(), [1, ',', 'x', ',']);
  t.throws(() => evaluate('{.a[3]}'), /out of bounds: index 3, length 3/);
  t.throws(() => evaluate('{.a[?(@.n==1)]}'), /incompatible types/);
});

t.test(
  'the JSONPath dialect of scenario files takes quoted keys literally, and skips values of other types',
  async (t) => {
    const results = ['["k.y"]', '.a[?(@.n==x)].n', '.a[?(@.n>1.5)].n', '.a[9]'].map((path) =>
      parseJsonPath(path)?.(sampleDocument),
    );
    t.strictSame(results, [['<'], ['x'], [3], []]);
  },
);
