import t from 'tap';
import { isAbsent } from '../src/control/component-status.js';

t.test('a component is absent if it has no reachable process', async (t) => {
  const needsDocker = 'advice';
  for (const state of ['stopped', 'restarting', 'unreachable', 'starting'] as const)
    t.ok(isAbsent({ state, needsDocker }), state);
  for (const state of ['running', 'paused', 'unresponsive'] as const)
    t.notOk(isAbsent({ state, needsDocker }), state);
  t.notOk(isAbsent({ state: 'starting' }));
  t.notOk(isAbsent({ state: 'starting', needsDocker, startTime: '2026-01-01T00:00:00Z' }), 'it responds');
});
