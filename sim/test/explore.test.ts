// Tests `explore`, which searches all states of a small Raft group, within given bounds, for safety
// violations. In the bounds, `campaigns` counts elections, and `deviations` counts lost or reordered
// messages. A violation's `story` lists the steps that lead to it.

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

t.test('the search stops at statesMax and reports that it is incomplete', (t) => {
  const bounds = { members: 3, campaigns: 2, proposals: 1, crashes: 1, deviations: 2 };
  const { complete, states } = explore(bounds, { statesMax: 500 });
  t.notOk(complete);
  t.equal(states, 500);
  t.end();
});

t.test('the search finds a counterexample if members acknowledge before fsync', (t) => {
  const bounds = { members: 3, campaigns: 2, proposals: 1, crashes: 1, deviations: 0 };
  const { violation } = explore(bounds, { statesMax, plantedBug: 'ackBeforeFsync' });
  t.equal(violation?.property, 'election safety', 'a member votes twice');
  t.ok(
    violation?.story.some((line) => line.includes('crashes')),
    'the counterexample includes a crash',
  );
  t.end();
});
