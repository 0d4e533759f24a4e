// Tests how transcripts are masked and compared. A transcript holds the responses that a scenario recorded on
// Kubernetes (`expected`) or on kubelab (`actual`).

import t from 'tap';
import type { Scenario, Session } from '../src/contract.js';
import { searchSeed, subjects } from '../src/random/search.js';
import { verdictOf } from '../src/report.js';
import {
  failureLabel,
  findDifferences,
  type Transcript,
  timeoutMarker,
} from '../src/transcript/differences.js';
import { Mask } from '../src/transcript/mask.js';
import { buildSnapshot } from '../src/transcript/snapshot.js';

const emptyScenario: Scenario = { name: 'idle', run: async () => undefined };

function makeOutcome(scenario: Scenario, expected: Transcript, actual: Transcript) {
  return { scenario, expected, actual, differences: findDifferences(expected, actual), tookMs: 0 };
}

/** Returns the masked snapshot of one ReplicaSet per hash, and of pods with the given names. */
function snapshotRollout(hashes: string[], podNames: string[], podFields = {}) {
  const mask = new Mask();
  const objects = [
    ...hashes.map((hash) => ({
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: { name: `web-${hash}`, labels: { 'pod-template-hash': hash } },
    })),
    ...podNames.map((name) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, uid: crypto.randomUUID(), creationTimestamp: new Date().toISOString() },
      ...podFields,
    })),
  ];
  for (const object of objects) mask.observe(object);
  return buildSnapshot(objects, mask, []);
}

t.test(
  'hashes, suffixes and uids are masked, but revisions, numbers and empty values are compared',
  async (t) => {
    const expected = snapshotRollout(['5d8f7c9b4', '66b6c48dd5'], ['web-66b6c48dd5-x7k2p']);
    const hashes = ['kkkhwkttpp', 'cfhkmprtw'];
    const differingPaths = (actual: Transcript) =>
      findDifferences(expected, actual).map(({ path }) => path.join(' '));
    t.strictSame(differingPaths(snapshotRollout(hashes, ['web-cfhkmprtw-bq9zd'])), []);
    t.strictSame(differingPaths(snapshotRollout(hashes, ['web-kkkhwkttpp-bq9zd'])), [
      'Pod/web-<hash 2>-*****',
      'Pod/web-<hash 1>-*****',
    ]);
    t.strictSame(differingPaths(snapshotRollout(hashes, ['web-cfhkmprtw-bq9zd', 'web-cfhkmprtw-22bcd'])), [
      'Pod/web-<hash 2>-***** (2)',
    ]);
    t.strictSame(differingPaths(snapshotRollout(hashes, ['web-cfhkmprtw-bq9zd'], { status: null })), [
      'Pod/web-<hash 2>-***** status',
    ]);
  },
);

t.test('ages are masked, but quantities, fixed times and the order of conditions are kept', async (t) => {
  const mask = new Mask();
  t.strictSame(mask.maskOutput('NAME   CPU   AGE\nweb    5m    5m'), ['NAME  CPU  AGE', 'web  5m  <age>']);
  const stableValue = { since: '2020-01-01T00:00:00Z', conditions: [{ type: 'b' }, { type: 'a' }] };
  t.strictSame(mask.maskValue(stableValue), stableValue);
});

t.test(
  'the rows of a described LimitRange may come in any order, but their amounts are compared',
  async (t) => {
    const maskRows = (...rows: string[]) => new Mask().maskOutput(rows.join('\n'));
    const cpuRow = 'Container   cpu       -    2    2      2    2';
    const memoryRow = 'Container   memory    1Mi  -    1Mi    -    -';
    t.strictSame(maskRows(memoryRow, cpuRow), maskRows(cpuRow, memoryRow));
    t.strictNotSame(maskRows(memoryRow, cpuRow), maskRows(cpuRow.replace('2', '3'), memoryRow));
  },
);

t.test('a scenario that fails on both control planes is reported as broken', async (t) => {
  for (const transcript of [{ [failureLabel]: 'TypeError' }, { 'until ready': timeoutMarker }])
    t.equal(verdictOf(makeOutcome(emptyScenario, transcript, transcript), false), 'broken');
});

t.test('a random sequence is shrunk to the steps that reproduce the difference', async (t) => {
  // This fake comparison reports a difference when a Service is patched after its creation.
  const runFakeComparison = async (scenario: Scenario) => {
    const expected: Record<string, boolean> = {};
    const actual: Record<string, boolean> = {};
    let [serviceExists, differs] = [false, false];
    const session: Partial<Session> = {
      create: async (object) => {
        serviceExists ||= JSON.stringify(object).includes('"Service"');
      },
      patch: async (target) => {
        differs ||= serviceExists && target.startsWith('services/');
      },
      delete: async () => undefined,
      list: async () => [],
      snapshot: async (label) => {
        expected[label] = false;
        actual[label] = differs;
      },
    };
    await scenario.run(session as Session);
    return makeOutcome(scenario, expected, actual);
  };
  // Generates random steps from the seed, and returns the reduced steps that still cause a difference, or ''
  // if there is no difference.
  const shrinkSeed = async (seed: number) =>
    (await searchSeed(subjects[0], seed, runFakeComparison)).steps.join('\n');
  const seeds = Array.from({ length: 20 }, (_, index) => index + 1);
  const results = await Promise.all(seeds.map(shrinkSeed));
  const failingSequences = results.filter((text) => text !== '');
  t.ok(failingSequences.length > 0 && failingSequences.length < seeds.length);
  for (const text of failingSequences) t.match(text, /^create .*"Service".*\npatch services\/.*$/);
  t.strictSame(await Promise.all(seeds.map(shrinkSeed)), results, 'the same seed produces the same sequence');
});
