import t from 'tap';
import type { Outcome } from '../src/contract.js';
import { absent, findMismatch, including } from '../src/match.js';
import {
  countsByArea,
  findRegressions,
  parseRecord,
  renderKubernetesReport,
  renderReport,
  serializeRecord,
} from '../src/record.js';
import { mergeAttempts } from '../src/run.js';

const makeOutcome = (title: string, state: Outcome['state'], note = ''): Outcome => ({
  area: 'apps',
  title,
  state,
  note,
  tookMs: 0,
});

t.test('conformance results round-trip through record.json, and are rendered as Markdown', async (t) => {
  const outcomes = [
    makeOutcome('pods | run', 'passes'),
    makeOutcome('pods end', 'fails', 'status is "a|b" <none>'),
    makeOutcome('new pods', 'not applicable', 'requires Kubernetes 1.38'),
    { ...makeOutcome('names', 'not run', 'needs cluster DNS'), area: 'network' },
  ];
  const introduction = '# Conformance\n\nOutside suites.\n\n';
  const markdown = renderReport(renderReport(introduction, [], 'v1.32.0'), outcomes, 'v1.33.0');
  t.ok(markdown.startsWith(`${introduction}## kubelab's own checks`), 'the text above the results is kept');
  t.notMatch(markdown, 'v1.32.0', 'the earlier results are replaced');
  t.strictSame(parseRecord(serializeRecord(outcomes)), outcomes);
  t.strictSame(parseRecord(serializeRecord(outcomes).replaceAll('\n', '\r\n')), outcomes, 'with CRLF');
  t.notMatch(markdown, 'pods \\| run', 'the Markdown report has no row for a check that passes');
  t.match(markdown, '| pods end | fails | status is "a\\|b" &lt;none> |');
  t.match(markdown, 'On v1.33.0, 1 of 4 pass');
  // The columns count the states: passes, second try, fails, not run, not applicable.
  t.match(renderKubernetesReport(outcomes, 'v1.33.0'), /\| apps \| 1 \| 0 \| 1 \| 0 \| 1 \|/);
  t.strictSame([...countsByArea(outcomes).keys()], ['apps', 'network']);
});

t.test('a check that passed before and fails now is a regression', async (t) => {
  const recordedOutcomes = [
    makeOutcome('a', 'passes'),
    makeOutcome('b', 'fails'),
    makeOutcome('c', 'passes'),
  ];
  const currentOutcomes = [
    makeOutcome('a', 'fails'),
    makeOutcome('b', 'fails'),
    makeOutcome('c', 'not run'),
    makeOutcome('d', 'fails'),
  ];
  t.strictSame(findRegressions(recordedOutcomes, currentOutcomes), [makeOutcome('a', 'fails')]);
});

t.test('a check that passes only when it is repeated is recorded with its first failure', async (t) => {
  const failure = makeOutcome('a', 'fails', 'too slow');
  const retriedOutcome = mergeAttempts(failure, makeOutcome('a', 'passes'));
  t.strictSame(parseRecord(serializeRecord([retriedOutcome])), [makeOutcome('a', 'second try', 'too slow')]);
  t.strictSame(mergeAttempts(failure, failure), failure);
  t.strictSame(findRegressions([retriedOutcome], [failure]), [failure]);
});

t.test('the first difference from a pattern is reported', async (t) => {
  const pod = { metadata: { name: 'web' }, spec: { containers: [{ image: 'busybox' }] } };
  for (const [pattern, expectedMessage] of [
    [{ metadata: { name: /^w/ }, spec: { containers: [{}] } }, undefined],
    [{ metadata: { labels: absent } }, undefined],
    [{ spec: { containers: including({ image: 'busybox' }) } }, undefined],
    [{ metadata: { name: 'db' } }, 'metadata.name is "web", not "db"'],
    [{ metadata: { name: absent } }, 'metadata.name is there: "web"'],
    [{ spec: { containers: [] } }, 'spec.containers is [{"image":"busybox"}], not []'],
    [{ status: { phase: 'Running' } }, 'status is missing, not {"phase":"Running"}'],
  ] as const)
    t.equal(findMismatch(pod, pattern), expectedMessage);
});
