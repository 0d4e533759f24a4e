// Tests the queries that read logs from the oldest line to the newest, while lines arrive and expire.

import { unpackLines } from '@kubelab/history/log-lines';
import type { LogQuery, LogResponse } from '@kubelab/history/logs';
import t from 'tap';
import { createPodOrigin, createSimulatedStore, textsOf } from './log-store.js';

const batchOf = (name: string, count: number, padding = 300) =>
  Array.from({ length: count }, (_, at) => `${name} ${at}`.padEnd(padding));

async function readAll(
  queryHistory: (query: LogQuery) => Promise<LogResponse>,
  { tail, ...query }: LogQuery,
  betweenPages: () => Promise<unknown> = async () => {},
) {
  const pages: LogResponse[] = [await queryHistory({ ...query, from: 'start', tail })];
  for (let from = pages[0]?.newer; from !== undefined; from = pages.at(-1)?.newer) {
    await betweenPages();
    pages.push(await queryHistory({ ...query, from }));
  }
  return { pages, texts: pages.flatMap(textsOf), hasExpired: pages.some((page) => page.hasExpired) };
}

t.test('the pages have each line once and in time order; later lines are left to following', async (t) => {
  const { writeLines, queryHistory } = await createSimulatedStore();
  const batches = batchOf('batch', 40, 0).map((name) => batchOf(name, 30));
  for (const [index, texts] of batches.entries())
    await writeLines(createPodOrigin('loud'), 10 + (index >> 1), texts);
  await writeLines(createPodOrigin('partitioned'), 5, ['late']);
  const stored = ['late', ...batches.flat()];
  for (const tail of [0, 1, 100, stored.length, stored.length + 1]) {
    const { pages, texts } = await readAll(queryHistory, { limit: 77, tail });
    t.equal(texts.join(), stored.slice(Math.max(0, stored.length - tail)).join(), `a tail of ${tail}`);
    t.equal(pages[0]?.older !== undefined, tail < stored.length);
  }
  let arrivals = 0;
  const { pages, texts, hasExpired } = await readAll(queryHistory, { limit: 77 }, () =>
    writeLines(createPodOrigin('other'), 20, [`new ${arrivals++}`]),
  );
  t.equal(texts.join(), stored.join());
  t.equal(hasExpired, false);
  t.strictSame(textsOf(await queryHistory({ after: pages.at(-1)?.position })), batchOf('new', arrivals, 0));
});

t.test('packed lines equal decoded lines, and reveal no labels', async (t) => {
  const { writeLines, queryHistory } = await createSimulatedStore();
  await writeLines(createPodOrigin('a', { labels: { team: 'hidden' } }), 2, [
    '',
    'é\u0001"',
    `trace_id=${'a'.repeat(32)}`,
  ]);
  await writeLines(createPodOrigin('b', { namespace: 'other' }), 1, ['earlier'], 'node-2');
  const { packed } = await queryHistory({ from: 'start' });
  t.strictSame(packed && [...unpackLines(packed, 3)].flat(), (await queryHistory()).lines);
  t.notMatch(JSON.stringify(packed), /hidden/);
});

t.test('a tail may be longer than a page, and its lines larger than a response', async (t) => {
  const { writeLines, queryHistory } = await createSimulatedStore(256 * 2 ** 20);
  const stored = [...batchOf('short', 30_000, 0), ...batchOf('long', 100, 60_000)];
  await writeLines(createPodOrigin('a'), 1, stored.slice(0, 30_000));
  await writeLines(createPodOrigin('a'), 2, stored.slice(30_000));
  const { texts } = await readAll(queryHistory, { limit: 10_000, tail: 26_000 });
  t.ok(texts.join() === stored.slice(-26_000).join());
});

t.test('a slow search returns its first lines before it has read all segments', async (t) => {
  const { writeLines, queryHistory, world } = await createSimulatedStore();
  for (let step = 0; step < 10; step++)
    await writeLines(createPodOrigin('a'), step, [`hit ${step}`, ...batchOf('miss', 100, 1_000)]);
  let nowMs = 0;
  t.capture(world.clock, 'monotonicMs', () => (nowMs += 100));
  const { pages, texts } = await readAll(queryHistory, { grep: 'hit' });
  t.ok(pages.length > 2);
  t.strictSame(texts, batchOf('hit', 10, 0));
});

t.test('lines that expire before they are read are reported, and others are not', async (t) => {
  const { writeLines, queryHistory } = await createSimulatedStore();
  let step = 0;
  const flood = async (count: number) => {
    for (const end = step + count; step < end; step++)
      await writeLines(createPodOrigin('flood'), step, batchOf(`step ${step}`, 100, 1_000));
  };
  const { position: emptyPosition } = await queryHistory({ limit: 0 });
  await flood(30);
  const keepingUp = await readAll(queryHistory, { limit: 500 }, () => flood(1));
  t.equal(keepingUp.hasExpired, false);
  const firstPage = await queryHistory({ from: 'start', limit: 10 });
  t.equal((await queryHistory({ after: firstPage.position })).hasExpired, false);
  await flood(30);
  t.equal((await queryHistory({ from: firstPage.newer })).hasExpired, true);
  t.equal((await queryHistory({ after: emptyPosition })).hasExpired, true);
  t.equal((await queryHistory({ after: firstPage.position, of: 'components' })).hasExpired, false);
  const { hasExpired, position } = await queryHistory({ after: firstPage.position });
  t.equal(hasExpired, true);
  t.equal((await queryHistory({ after: position })).hasExpired, false, 'it is reported once');
});
