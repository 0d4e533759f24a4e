import t from 'tap';
import { explore } from '../src/explore/explore.js';

const statesMax = 100_000;

t.test('every run with two elections and one entry has the required properties', (t) => {
  const bounds = { members: 3, campaigns: 2, proposals: 1, crashes: 0, deviations: 0 };
  const { complete, violation, states } = explore(bounds, { statesMax });
  t.equal(violation, undefined);
  t.ok(complete, 'the search is complete');
  t.ok(states > 1_000, `${states} states`);
  t.end();
});

t.test('the search ends at its limit, and says that it is incomplete', (t) => {
  const bounds = { members: 3, campaigns: 2, proposals: 1, crashes: 1, deviations: 2 };
  const { complete, states } = explore(bounds, { statesMax: 500 });
  t.notOk(complete);
  t.equal(states, 500);
  t.end();
});

t.test('the simulation detects an acknowledgement before the write, with a short example', (t) => {
  const bounds = { members: 3, campaigns: 2, proposals: 1, crashes: 1, deviations: 0 };
  const { violation } = explore(bounds, { statesMax, plantedBug: 'ackBeforeFsync' });
  t.equal(violation?.property, 'election safety', 'a member votes twice');
  t.ok(
    violation?.story.some((line) => line.includes('crashes')),
    'the counterexample includes a crash',
  );
  t.end();
});
