import { parseRecording } from '@kubelab/telemetry';
import t, { type Test } from 'tap';
import { runClusterSeed } from '../src/kubernetes/run.js';

// Only one virtual minute of faults, to keep this test short. `npm run sim -- --cluster`
// runs two minutes and many seeds.
const minutes = 1;

t.test('a cluster under faults keeps its invariants, converges, and replays identically', async (t) => {
  const firstRun = await runClusterSeed({ seed: 2, minutes });
  // `story` is the run's timeline, with one line per event.
  if (firstRun.violation !== undefined) t.comment(firstRun.story.join('\n'));
  t.strictSame(firstRun.violation, undefined, 'every property holds');
  const { faults, clients } = firstRun.schedule;
  t.ok(faults.length > 0 && clients.length > 0, 'the schedule has faults and clients');
  const lines: string[] = [];
  const replay = await runClusterSeed({ seed: 2, minutes, record: (text) => void lines.push(text) });
  t.strictSame(
    [replay.hash, replay.story],
    [firstRun.hash, firstRun.story],
    'a recorded replay is identical',
  );
  checkRecording(t, lines.join(''), faults.length);
});

t.test('the simulation detects a deliberately injected controller bug', async (t) => {
  const statefulSetRun = await runClusterSeed({ seed: 1, minutes, plantedBug: 'unorderedStatefulSet' });
  t.equal(statefulSetRun.violation?.property, 'order');
  const rolloutRun = await runClusterSeed({ seed: 2, minutes: 2, plantedBug: 'rolloutIgnoresSurge' });
  t.equal(rolloutRun.violation?.property, 'surge');
});

/** Checks that the recording has the active components, the kubelets' requests and every fault. */
function checkRecording(t: Test, text: string, faultCount: number): void {
  const { entries } = parseRecording(text);
  const activeKinds = entries.flatMap((entry) =>
    'status' in entry ? entry.status.filter(({ role }) => role === 'active').map(({ kind }) => kind) : [],
  );
  t.strictSame([...new Set(activeKinds)].sort(), ['controller-manager', 'scheduler']);
  const senders = new Set(entries.flatMap((entry) => ('message' in entry ? [entry.message.from] : [])));
  for (const name of ['etcd-raft-0', 'apiserver-0', 'scheduler-0', 'node-1']) t.ok(senders.has(name), name);
  const injectedFaultIds = entries.flatMap((entry) =>
    'fault' in entry && entry.fault.state === 'active' ? entry.fault.id : [],
  );
  // One scheduled fault can be recorded as several, with IDs such as f3 and f3.1. Only the first is counted.
  t.equal(injectedFaultIds.filter((id) => !id.includes('.')).length, faultCount);
}
