// Tests the trace recording of an etcd simulation run. A run's `story` is its timeline as text lines, which
// the recording stores as `note` entries.

import { parseRecording } from '@kubelab/telemetry';
import t from 'tap';
import { type RunResult, runSeed } from '../src/run.js';

t.test('recording does not change a run, and the recording is complete', async (t) => {
  const lines: string[] = [];
  const unrecordedRun = await runSeed({ seed: 10 });
  const recordedRun = await runSeed({ seed: 10, record: (text) => void lines.push(text) });
  t.equal(recordedRun.hash, unrecordedRun.hash);
  t.strictSame(recordedRun.story, unrecordedRun.story);
  const { header, entries } = parseRecording(lines.join(''));
  t.match(header, { source: 'simulation', seed: 10 });
  const notes = entries.flatMap((entry) => ('note' in entry ? [entry.note] : []));
  t.strictSame(
    notes,
    unrecordedRun.story.map((line) => line.replace(/^ *[\d.]+ s {2}/, '')),
    'the recording has a note for each timeline line',
  );
  const leaders = entries.flatMap((entry) =>
    'raft' in entry ? entry.raft.filter(({ role }) => role === 'leader').map(({ name }) => name) : [],
  );
  t.ok(new Set(leaders).size > 1, 'the leader changes');
  t.ok(entries.filter((entry) => 'message' in entry && entry.message.kind === 'AppendEntries').length > 50);
  const faults = entries.flatMap((entry) => ('fault' in entry ? [entry.fault] : []));
  const faultIdsIn = (state: string) => faults.filter((fault) => fault.state === state).map(({ id }) => id);
  t.ok(faultIdsIn('active').length > 5);
  t.strictSame(faultIdsIn('healed').sort(), faultIdsIn('active').sort(), 'each fault is healed');
  const partition = faults.find(({ fault }) => /partition/.test(JSON.stringify(fault)));
  t.match(partition?.fault, { groups: [[String], [String, String]] }, 'a partition names its sides');
});

t.test('the last note of a recording reports the violation that an injected bug caused', async (t) => {
  let lines: string[] = [];
  let violation: RunResult['violation'];
  for (let seed = 1; violation === undefined && seed <= 20; seed += 1) {
    lines = [];
    const record = (text: string) => void lines.push(text);
    ({ violation } = await runSeed({ seed, plantedBug: 'followerReadsLocally', record }));
  }
  const lastNote = parseRecording(lines.join('')).entries.findLast((entry) => 'note' in entry);
  t.ok(violation !== undefined);
  t.match(lastNote, { note: `VIOLATION ${violation?.property}` });
});
