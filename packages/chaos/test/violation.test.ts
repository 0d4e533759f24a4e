import t from 'tap';
import { describeViolation } from '../src/index.js';

t.test('describeViolation reports a Service outage, but gives precedence to a watch violation', async (t) => {
  const store = { operations: 9, unknown: 0, checkedTo: 0, linearizable: true };
  const watch = { watches: 1, events: 9, gaps: 0, duplicates: 0, backwards: 0 };
  const services = { requests: 300, failed: 250 };
  t.equal(describeViolation({ store, watch, services }), undefined);
  const servicesWithOutage = { ...services, outageMs: 12_300 };
  t.match(
    describeViolation({ store, watch, services: servicesWithOutage }),
    /^the Service did not respond for 12\.3 s/,
  );
  const example = 'an event came twice';
  t.equal(describeViolation({ store, watch: { ...watch, example }, services: servicesWithOutage }), example);
});
