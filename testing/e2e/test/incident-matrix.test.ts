// Replays a recording of the whole incident matrix (../incidents/README.md), and compares the reports of the
// current code with what the clients measured then.
import { explainIncidents } from '@kubelab/history-service/incidents';
import t from 'tap';
import { faultCases } from '../incidents/fault-matrix.js';
import { readRecording } from '../incidents/recording.js';
import { judgeReports } from '../src/incident-judge.js';

const { evidence, faults } = readRecording();
const incidents = explainIncidents(evidence).map(({ incident }) => incident);

t.strictSame(
  faults.map(({ name }) => name),
  faultCases.map(({ name }) => name),
  'the recording has all rows',
);
for (const fault of faults)
  for (const { summary, problems } of judgeReports(fault, incidents))
    t.strictSame(problems, [], `${fault.name}: ${summary}`);
