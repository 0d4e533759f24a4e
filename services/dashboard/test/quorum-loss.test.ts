import t from 'tap';
import { buildCard } from '../page/src/model/cards.js';
import { quorumRemedies } from '../page/src/model/quorum.js';

t.test('without a quorum, a running apiserver is not shown as serving', async (t) => {
  const report = { name: 'apiserver-0', role: 'serving', ready: true, restarts: 0 };
  const cardOf = (state: string) => buildCard(report.name, { state, ...report }, [], { isQuorumLost: true });
  t.match(cardOf('running'), { variant: 'unready', statusText: 'no etcd quorum' });
  t.match(cardOf('down'), { variant: 'down' });
});

t.test('the banner has each next step of the open etcd incidents once', async (t) => {
  const incidentOf = (name: string) => ({
    subjects: [`component/${name}`],
    open: [`${name} is down`],
    remedies: [`start ${name}`],
  });
  const incidents = [
    ...['etcd-raft-1', 'etcd-raft-1', 'dns-0'].map(incidentOf),
    { ...incidentOf('etcd-raft-2'), open: [] },
  ];
  t.strictSame(quorumRemedies(incidents), ['start etcd-raft-1']);
});
