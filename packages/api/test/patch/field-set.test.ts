// Tests `FieldSet`, the tree of field paths that managedFields entries store in the FieldsV1 format.

import t from 'tap';
import { podKind } from '../../src/index.js';
import { compareObjects } from '../../src/patch/compare.js';
import {
  difference,
  type FieldSet,
  intersection,
  memberPaths,
  pathText,
  union,
} from '../../src/patch/field-set.js';

/** A random number generator with a seed, so that a failure can be reproduced. */
function seededRandom(seed: number): (max: number) => number {
  let state = seed;
  return (max) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * max);
  };
}

/** Generates field paths from only two field names, so that one path is often a prefix of another. */
function randomPaths(randomInt: (max: number) => number): string[][] {
  return Array.from({ length: randomInt(6) }, () =>
    Array.from({ length: 1 + randomInt(3) }, () => `f:${'ab'[randomInt(2)] ?? 'a'}`),
  );
}

const uniqueSortedPaths = (fieldPaths: readonly (readonly string[])[]) =>
  [...new Set(fieldPaths.map((path) => path.join('')))].sort();
const sortedPathsOf = (set: FieldSet) => uniqueSortedPaths(memberPaths(set));

function buildFieldSet(pathList: readonly (readonly string[])[]): FieldSet {
  const setOfPath = (path: readonly string[]) =>
    path.reduceRight<FieldSet>((inner, element) => ({ [element]: inner }), {});
  return pathList.map(setOfPath).reduce(union, {});
}

t.test('operations on field sets give the same results as on sets of paths', async (t) => {
  for (let seed = 1; seed <= 3000; seed += 1) {
    const randomInt = seededRandom(seed);
    const [leftPaths, rightPaths] = [randomPaths(randomInt), randomPaths(randomInt)];
    const [a, b] = [buildFieldSet(leftPaths), buildFieldSet(rightPaths)];
    const [pathsInA, pathsInB] = [uniqueSortedPaths(leftPaths), uniqueSortedPaths(rightPaths)];
    const expected = {
      itself: pathsInA,
      union: [...new Set([...pathsInA, ...pathsInB])].sort(),
      difference: pathsInA.filter((path) => !pathsInB.includes(path)),
      intersection: pathsInA.filter((path) => pathsInB.includes(path)),
    };
    const actual = {
      itself: sortedPathsOf(a),
      union: sortedPathsOf(union(a, b)),
      difference: sortedPathsOf(difference(a, b)),
      intersection: sortedPathsOf(intersection(a, b)),
    };
    if (JSON.stringify(actual) !== JSON.stringify(expected)) t.strictSame(actual, expected, `seed ${seed}`);
  }
});

t.test('paths are formatted as in server-side apply conflict messages', async (t) => {
  const rows: [string[], string][] = [
    [['f:spec', 'f:replicas'], '.spec.replicas'],
    [
      ['f:ports', 'k:{"containerPort":80,"protocol":"TCP"}', 'f:name'],
      '.ports[containerPort=80,protocol="TCP"].name',
    ],
    [['f:metadata', 'f:finalizers', 'v:"a/b"'], '.metadata.finalizers[="a/b"]'],
    [['f:metadata', 'f:labels', 'f:example.com/a'], '.metadata.labels.example.com/a'],
  ];
  for (const [path, text] of rows) t.equal(pathText(path), text);
});

t.test('differences between two objects are listed by item and field', async (t) => {
  const podWith = (...containers: object[]) => ({ spec: { containers } });
  const oldPod = podWith({ name: 'a', image: '1', args: ['x'] }, { name: 'b', image: '1' });
  const newPod = podWith(
    { name: 'b', image: '2' },
    { name: 'a', image: '1', args: ['x', 'y'] },
    { name: 'c' },
  );
  const { changed, removed } = compareObjects(podKind.schema, oldPod, newPod);
  t.strictSame(uniqueSortedPaths(memberPaths(changed).map((path) => [pathText(path)])), [
    '.spec.containers[name="a"].args',
    '.spec.containers[name="b"].image',
    '.spec.containers[name="c"]',
    '.spec.containers[name="c"].name',
  ]);
  t.strictSame(memberPaths(removed), []);
  t.strictSame(
    uniqueSortedPaths(
      memberPaths(compareObjects(podKind.schema, oldPod, podWith({ name: 'a', image: '1' })).removed).map(
        (path) => [pathText(path)],
      ),
    ),
    [
      '.spec.containers[name="a"].args',
      '.spec.containers[name="b"]',
      '.spec.containers[name="b"].image',
      '.spec.containers[name="b"].name',
    ],
  );
});
