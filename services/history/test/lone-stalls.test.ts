// Tests the incidents of an apiserver that loses etcd while another one keeps serving.

import t from 'tap';
import { apiStall, atSecond, createStep, impactOf, incidentReports } from './evidence.js';

const moveOf = (client: string, second: number) => {
  const subject = `link/${client}/apiserver` as const;
  const stall = { kind: 'api.stalled', subject: 'api/apiserver-1/writes' } as const;
  return [
    createStep(second, client, 'connection.lost', { subject, causes: [stall] }),
    createStep(second + 0.1, client, 'connection.moved', {
      subject,
      causes: [{ kind: 'connection.lost', subject }],
    }),
  ];
};
const stallUntil = (second: number) => apiStall(101, second, ['apiserver-1']);
const fault = createStep(100, 'chaos-0', 'fault.injected', {
  subject: 'fault/f1',
  targets: ['apiserver-1', 'etcd-raft-0'],
});

t.test("the stall and the clients' moves belong to the fault", async (t) => {
  const incidents = incidentReports([fault, ...stallUntil(150).slice(0, 1), ...moveOf('node-1', 103.5)]);
  t.strictSame(
    incidents.map(({ state, steps }) => [state, steps.map(({ kind }) => kind)]),
    [['recovered', ['fault.injected', 'api.stalled', 'connection.lost', 'connection.moved']]],
  );
  t.match(impactOf(incidents[0]), /stalled through apiserver-1 .* another apiserver kept serving/);
});

t.test('without a known cause, the stall is an incident that stays open until it ends', async (t) => {
  const [open, ...others] = incidentReports(stallUntil(150).slice(0, 1));
  t.strictSame([open?.open, others], [['apiserver-1 cannot write to etcd'], []]);
  const [ended] = incidentReports(stallUntil(150));
  t.equal(ended?.state, 'resolved');
  t.match(impactOf(ended), 'API writes stalled through apiserver-1 for 49.0 s');
});

t.test('a busy machine explains a stall only if it is brief', async (t) => {
  const shortage = createStep(95, 'apiserver-1', 'machine.overloaded', { untilMs: atSecond(160) });
  const originsWith = (endSecond: number) =>
    incidentReports([shortage, ...stallUntil(endSecond)]).map(({ origin }) => origin);
  t.strictSame([originsWith(108), originsWith(150)], [['overload'], ['unknown']]);
});

t.test('a short stall opens no incident, even if a client has moved', async (t) => {
  t.strictSame(incidentReports([...stallUntil(104), ...moveOf('node-1', 103.5)]), []);
});

t.test('a stall that is dated to just before a fault belongs to it', async (t) => {
  for (const second of [99.987, 99.5])
    t.strictSame(
      incidentReports([...apiStall(second, 117, ['apiserver-1']), fault]).map(({ subjects }) => subjects),
      [['fault/f1']],
    );
});
