import fc from 'fast-check';
import t from 'tap';
import { attributeOutages, type RiskTable } from '../src/incidents/inference/attribution.js';
import { mergeSpans } from '../src/incidents/model/spans.js';

const timing = { nowMs: 1_000, holdMs: 0, gapMs: 0 };
const span = (fromMs: number, toMs: number) => ({ fromMs, toMs });
const risk = (owner: string | undefined, fromMs: number, toMs: number) => ({ owner, fromMs, toMs });

function piecesOf(outages: { fromMs: number; toMs: number }[], table: RiskTable<string>, overrides = {}) {
  return attributeOutages(outages, table, { ...timing, ...overrides }).map(
    ({ owner = 'unexplained', fromMs, toMs }) => `${owner} ${fromMs}-${toMs}`,
  );
}

t.test('the pieces cover each outage exactly, and every owner has a risk', async (t) => {
  const spans = fc.tuple(fc.nat(200), fc.integer({ min: 1, max: 60 })).map(([at, ms]) => span(at, at + ms));
  const risks = fc
    .tuple(spans, fc.constantFrom('a', 'b', 'c', undefined), fc.nat(10))
    .map(([period, owner, leadMs]) => ({ ...period, owner, leadMs }));
  const timings = fc.record({ nowMs: fc.nat(300), holdMs: fc.nat(20), gapMs: fc.nat(20) });
  const property = fc.property(fc.array(spans), fc.array(fc.array(risks)), timings, (raw, table, times) => {
    const outages = mergeSpans(raw);
    const pieces = attributeOutages(outages, table, times);
    const owners = [undefined, ...table.flat().map(({ owner }) => owner)];
    const covered = mergeSpans(pieces).map(({ fromMs, toMs }) => span(fromMs, toMs));
    return (
      JSON.stringify(covered) === JSON.stringify(outages) &&
      pieces.every(({ fromMs, toMs }, index) => fromMs < toMs && (pieces[index - 1]?.toMs ?? 0) <= fromMs) &&
      pieces.every(({ owner }) => owners.includes(owner))
    );
  });
  t.doesNotThrow(() => fc.assert(property, { seed: 1, numRuns: 1_000 }));
});

t.test('a more certain cause takes over, and an equal one does not', async (t) => {
  const outages = [span(0, 100)];
  t.strictSame(piecesOf(outages, [[risk('b', 40, 60)], [risk('a', 0, 50)]]), ['a 0-40', 'b 40-100']);
  t.strictSame(piecesOf(outages, [[risk('a', 0, 50), risk('b', 40, 60)]]), ['a 0-50', 'b 50-100']);
});

t.test('the time before the first possible cause is unexplained', async (t) => {
  t.strictSame(piecesOf([span(0, 100)], [[risk('a', 30, 50)]]), ['unexplained 0-30', 'a 30-100']);
  t.strictSame(piecesOf([span(0, 100)], [[{ ...risk('a', 30, 50), leadMs: 30 }]]), ['a 0-100']);
  t.strictSame(piecesOf([span(60, 100)], [[risk('a', 30, 50)]]), ['unexplained 60-100']);
});

t.test('failures outlast their cause, and continue after a short gap', async (t) => {
  const table = [[risk('a', 0, 50)], [risk('b', 0, 100)]];
  t.strictSame(piecesOf([span(0, 100)], table, { holdMs: 10 }), ['a 0-60', 'b 60-100']);
  t.strictSame(piecesOf([span(0, 55), span(60, 70), span(90, 95)], [[risk('a', 0, 50)]], { gapMs: 10 }), [
    'a 0-55',
    'a 60-70',
    'unexplained 90-95',
  ]);
});
