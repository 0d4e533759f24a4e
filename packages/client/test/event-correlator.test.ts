import t from 'tap';
import { EventCorrelator } from '../src/event-correlator.js';

const createNameGenerator = () => {
  let counter = 0;
  return () => {
    counter += 1;
    return `event-${counter}`;
  };
};
const makeEvent = (message: string, subject = 'web', reason = 'Failed') => ({ subject, reason, message });

t.test('a repeated event increases its count', async (t) => {
  const correlator = new EventCorrelator();
  const generateName = createNameGenerator();
  const firstResult = correlator.correlate(makeEvent('no'), 0, generateName);
  t.strictSame(
    [firstResult.message, firstResult.record.count, firstResult.record.name],
    ['no', 1, 'event-1'],
  );
  const secondResult = correlator.correlate(makeEvent('no'), 1_000, generateName);
  t.strictSame([secondResult.record.count, secondResult.record.name], [2, 'event-1']);
  const otherReasonResult = correlator.correlate(makeEvent('no', 'web', 'Pulled'), 1_000, generateName);
  t.strictSame(
    [otherReasonResult.record.count, otherReasonResult.record.name],
    [1, 'event-2'],
    'a different reason starts a new event',
  );
});

t.test(
  'the tenth and later similar events are combined into one Event with the latest message',
  async (t) => {
    const correlator = new EventCorrelator();
    const generateName = createNameGenerator();
    const results = Array.from({ length: 12 }, (_, index) =>
      correlator.correlate(makeEvent(`pod ${index}`), index * 1_000, generateName),
    );
    t.strictSame(
      results.slice(0, 9).map(({ message }) => message),
      Array.from({ length: 9 }, (_, index) => `pod ${index}`),
    );
    t.strictSame(
      results.slice(9).map(({ message }) => message),
      ['pod 9', 'pod 10', 'pod 11'].map((text) => `(combined from similar events): ${text}`),
    );
    t.strictSame(new Set(results.slice(9).map(({ record }) => record.name)).size, 1);
    t.equal(results[11]?.record.count, 3);
    const otherObjectResult = correlator.correlate(makeEvent('pod 0', 'db'), 12_000, generateName);
    t.equal(otherObjectResult.message, 'pod 0', 'events of another object are not combined');
  },
);

t.test('after ten minutes without similar events, events are written one by one again', async (t) => {
  const correlator = new EventCorrelator();
  const generateName = createNameGenerator();
  for (let index = 0; index < 11; index += 1)
    correlator.correlate(makeEvent(`pod ${index}`), 0, generateName);
  t.match(correlator.correlate(makeEvent('pod 11'), 599_000, generateName).message, /^\(combined/);
  t.equal(correlator.correlate(makeEvent('pod 12'), 599_000 + 600_001, generateName).message, 'pod 12');
});

t.test(
  'an object may cause 25 events at once, then one every five minutes; dropped ones are counted',
  async (t) => {
    const correlator = new EventCorrelator();
    const generateName = createNameGenerator();
    const isWrittenAt = (atMs: number) =>
      !correlator.correlate(makeEvent('again'), atMs, generateName).dropped;
    const initialBurst = Array.from({ length: 40 }, () => isWrittenAt(0)).filter(Boolean);
    t.equal(initialBurst.length, 25);
    t.equal(isWrittenAt(299_000), false);
    t.equal(isWrittenAt(300_000), true);
    t.equal(isWrittenAt(300_001), false);
    t.equal(
      correlator.correlate(makeEvent('again', 'db'), 0, generateName).dropped,
      false,
      'the limit is per object',
    );
    // The count includes the burst of 40, the three later events, and this event.
    t.equal(correlator.correlate(makeEvent('again'), 600_000, generateName).record.count, 44);
  },
);

t.test('the cache holds 4,096 events, and evicts the least recently used one', async (t) => {
  const correlator = new EventCorrelator();
  const correlateAndCount = (subject: number) =>
    correlator.correlate({ subject: String(subject), reason: '', message: '' }, 0, () => 'name').record.count;
  for (let subject = 0; subject < 4_096; subject += 1) correlateAndCount(subject);
  // Repeating event 0 keeps it cached, so the new event 4096 evicts event 1, whose count starts again.
  t.strictSame([0, 4_096, 0, 1].map(correlateAndCount), [2, 1, 3, 1]);
});
