import t from 'tap';
import { shortSummaryOf } from '../src/incident-summary.js';
import { buildIncident } from './incidents.js';

t.test('a short summary keeps the repairs, and moves details and alternatives to its rest', async (t) => {
  const repairs = [0, 1, 2].map((index) => `To reconnect etcd-raft-${index}, run: docker network connect`);
  const incident = buildIncident([], {
    state: 'ongoing',
    open: ['etcd has no quorum'],
    remedies: ['To resume dns-0, run: a', 'If it is not paused, run: b', ...repairs.slice(1)],
  });
  const countLines = (text: string) => (text.includes('Still open') ? 3 : text.startsWith('To ') ? 2 : 1);
  const { sections } = shortSummaryOf(incident, countLines);
  t.strictSame(sections.find(({ heading }) => heading === 'Next step')?.paragraphs, [
    'To resume dns-0, run: a',
    ...repairs.slice(1),
  ]);
});
