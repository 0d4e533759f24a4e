// The recording of the whole matrix, which test/incident-matrix.test.ts replays.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { explainIncidents } from '@kubelab/history-service/incidents';
import { type ComposeCluster, docker } from '../containers/compose-cluster.js';
import { root } from '../src/cluster.js';
import type { MeasuredFault } from '../src/incident-judge.js';
import { mustRun } from '../src/run.js';

interface Recording {
  /** All that history-0 has observed. */
  readonly evidence: Parameters<typeof explainIncidents>[0];
  readonly faults: readonly MeasuredFault[];
}

const recordingPath = join(root, 'testing/e2e/fixtures/incident-matrix.json.gz');
const readCompressed = (path: string) => JSON.parse(gunzipSync(readFileSync(path)).toString());

export const readRecording = (): Recording => readCompressed(recordingPath);

export async function saveRecording(
  cluster: ComposeCluster,
  faults: readonly MeasuredFault[],
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-incidents-'));
  const [data, evidencePath] = [join(folder, 'data'), join(folder, 'evidence.json.gz')];
  await docker('cp', `${await cluster.containerIdOf('history-0')}:/data`, data);
  const converter = join(root, 'services/history/dist/test/record-main.js');
  await mustRun(process.execPath, [converter, data, evidencePath, 'compose']);
  const recording: Recording = { evidence: readCompressed(evidencePath), faults };
  writeFileSync(recordingPath, gzipSync(JSON.stringify(recording), { level: 9 }));
  rmSync(folder, { recursive: true });
}
