// Checks that incremental incident updates give the same reports as a full analysis, and that their cost
// stays bounded.

import { readdirSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { violatedInvariants } from '@kubelab/history/invariants';
import { failureCauseOf, type StepKind, type StepRecord } from '@kubelab/telemetry';
import t from 'tap';
import { type ExplainedIncident, explainIncidents } from '../src/incidents/explain.js';
import type { EvidenceRecord } from '../src/incidents/model/evidence.js';
import { convertStepRecord } from '../src/incidents/stored-forms.js';
import { effectiveFromMs, IncidentTracker } from '../src/incidents/updates/tracker.js';
import { atSecond, components, createStep } from './evidence.js';
import { lastingFailures, randomSchedule, recordedSchedule, type Schedule } from './failure-schedule.js';

const seedCount = Number(process.env.KUBELAB_INCREMENTAL_SEEDS ?? 1);

const jsonOf = (incidents: readonly ExplainedIncident[]): string[] =>
  incidents.map(({ incident }) => `${incident.startMs} ${JSON.stringify(incident, null, 1)}`).sort();

/** Feeds a schedule's records to an `IncidentTracker` at their arrival times. */
function createReplay({ arrivals, clusterEvidence }: Schedule) {
  const records: EvidenceRecord[] = [];
  let incidents: ExplainedIncident[] = [];
  // No incident is in progress at this time, so the analysis can start here.
  const quietAtMs = Math.min(...arrivals.map(({ record }) => record.timeMs)) - 10_000;
  let nowMs = 0;
  let pauseCount = 0;
  const tracker = new IncidentTracker({
    readRecords: async (sinceMs) => records.filter(({ timeMs }) => timeMs >= sinceMs),
    loadClusterEvidence: async (period) => clusterEvidence(period),
    pause: async () => {
      pauseCount += 1;
    },
  });
  return {
    /** Returns the number of records that the update has analyzed. */
    updateAt: async (second: number): Promise<number> => {
      nowMs = atSecond(second);
      const newRecords = arrivals
        .slice(records.length)
        .filter(({ arrivalMs }) => arrivalMs <= nowMs)
        .map(({ record }) => convertStepRecord(record));
      records.push(...newRecords);
      const changedSinceMs = Math.min(nowMs, ...newRecords.map(effectiveFromMs));
      const update = await tracker.update({ changedSinceMs, quietAtMs, nowMs });
      incidents = [...incidents.filter(({ finalMs }) => finalMs < update.atMs), ...update.incidents];
      return update.recordCount;
    },
    incidents: () => incidents.map(({ incident }) => incident),
    incrementalReports: () => jsonOf(incidents),
    fullRebuildReports: () =>
      jsonOf(explainIncidents({ ...clusterEvidence({ sinceMs: 0, untilMs: nowMs }), records, nowMs })),
    pauseCount: () => pauseCount,
  };
}

for (const [index, [name, lastingFailure]] of Object.entries(lastingFailures).entries()) {
  t.test(`with ${name}, the work for a new failure does not grow`, async (t) => {
    const schedule = randomSchedule(lastingFailure, { seed: index, count: 100, lateShare: 0 });
    const replay = createReplay(schedule);
    const recordCounts: number[] = [];
    for (const second of schedule.startSeconds) recordCounts.push(await replay.updateAt(second + 5));
    const largestCount = Math.max(...recordCounts);
    t.ok(
      largestCount < 100 && schedule.arrivals.length > 300,
      `${largestCount} of ${schedule.arrivals.length} records`,
    );
    t.strictSame(replay.incrementalReports(), replay.fullRebuildReports());

    const restartedReplay = createReplay(schedule);
    await restartedReplay.updateAt(2_030);
    t.strictSame(
      restartedReplay.incrementalReports(),
      restartedReplay.fullRebuildReports(),
      'a backlog gives the same reports',
    );
    t.ok(restartedReplay.pauseCount() > 0, 'queries can run while the backlog is processed');
  });

  t.test(`with ${name} and late records, updates equal a full rebuild`, async (t) => {
    for (let seed = index * seedCount; seed < (index + 1) * seedCount; seed += 1) {
      const replay = createReplay(randomSchedule(lastingFailure, { seed, count: 25, lateShare: 0.05 }));
      for (let second = 20; second <= 800; second += 20) {
        await replay.updateAt(second);
        if (second % 200 === 0)
          t.strictSame(
            replay.incrementalReports(),
            replay.fullRebuildReports(),
            `seed ${seed}, second ${second}`,
          );
      }
    }
  });
}

t.test('a report that needs a few old records does not keep the rollout around them', async (t) => {
  const rollout = Array.from({ length: 3_000 }, (_, index) =>
    createStep(index / 100, 'controller-manager-0', 'pod.created', { subject: `pod/default/web-${index}` }),
  );
  const failures = lastingFailures['a member that died during another failure']?.(15) ?? [];
  const records = [...rollout, ...failures].sort((a, b) => a.timeMs - b.timeMs);
  const replay = createReplay(
    recordedSchedule({ records, components, services: [], isCompose: true, nowMs: 0 }),
  );
  await replay.updateAt(600);
  const count = await replay.updateAt(620);
  t.ok(count < 300, `${count} records`);
  t.strictSame(replay.incrementalReports(), replay.fullRebuildReports());
});

/** Each pod crashes every 30 s. */
function crashLoopSchedule(seconds: number, pods: readonly string[], becomesReady: boolean): Schedule {
  const records: StepRecord[] = [];
  const endpoints = [{ timeMs: atSecond(-5), ready: 1 }];
  for (let start = 0; start < seconds; start += 30) {
    for (const [index, pod] of pods.entries()) {
      const subject = `pod/default/${pod}` as const;
      const addStep = (delay: number, kind: StepKind, cause: StepKind, overrides = {}) =>
        records.push(
          createStep(start + index + delay, 'node-1', kind, {
            subject,
            causes: [{ kind: cause, subject }],
            ...overrides,
          }),
        );
      const endpoint = { subject: `endpoint/default/web/${pod}` };
      addStep(0, 'container.crashed', 'container.restarted', { group: 'default/web' });
      if (becomesReady || start === 0) addStep(0.1, 'endpoint.removed', 'container.crashed', endpoint);
      addStep(20, 'container.restarted', 'container.crashed');
      if (!becomesReady) continue;
      addStep(21, 'pod.ready', 'container.restarted');
      addStep(21.1, 'endpoint.added', 'pod.ready', endpoint);
    }
    if (becomesReady || start === 0) endpoints.push({ timeMs: atSecond(start + 1), ready: 0 });
    if (becomesReady) endpoints.push({ timeMs: atSecond(start + 21), ready: 1 });
  }
  records.sort((a, b) => a.timeMs - b.timeMs);
  const services = [{ service: 'default/web', endpoints, connections: [] }];
  return recordedSchedule({ records, components, services, isCompose: true, nowMs: 0 });
}

for (const becomesReady of [false, true]) {
  t.test(
    `the work for a crash loop is bounded, if its pods are ${becomesReady ? 'sometimes' : 'never'} ready`,
    async (t) => {
      const schedule = crashLoopSchedule(9_000, ['a', 'b', 'c'], becomesReady);
      const replay = createReplay(schedule);
      await replay.updateAt(9_000);
      const count = await replay.updateAt(9_020);
      t.ok(count < 900, `${count} of ${schedule.arrivals.length} records`);
      await replay.updateAt(11_000);
      const [incident, ...otherIncidents] = replay.incidents();
      t.equal(otherIncidents.length, 0);
      t.match(incident, {
        startMs: atSecond(0),
        stepCount: schedule.arrivals.length,
        state: becomesReady ? 'resolved' : 'ongoing',
      });
      t.strictSame(replay.incidents().flatMap(violatedInvariants), []);
      t.equal(incident?.effect.caveats.join().includes('lower bounds'), becomesReady);
    },
  );
}

/** An exit at an unknown time between second 0 and 3,999, which history-0 infers after its own restart. */
const unseenExit = (name: string) =>
  createStep(3_999, name, 'component.ended', { earliestMs: atSecond(0), inferred: true });
const downtimes = {
  'the whole cluster': [
    createStep(0.5, 'the cluster', 'cluster.ended', {
      subject: 'cluster/all',
      earliestMs: atSecond(-1),
      untilMs: atSecond(4_000),
    }),
    ...components.map(unseenExit),
  ],
  'the API endpoint': [
    createStep(100, 'node-1', 'connection.lost', {
      subject: 'connection/node-1/apiserver',
      causes: [failureCauseOf('endpoint-0')],
    }),
    unseenExit('endpoint-0'),
  ],
};

for (const [name, exitSteps] of Object.entries(downtimes)) {
  t.test(`if ${name} exits while history-0 is down, updates equal a full rebuild`, async (t) => {
    const records = [createStep(0.5, 'history-0', 'component.ended'), ...exitSteps];
    for (const seconds of [[4_010], [3_998, 4_010, 4_200]]) {
      const replay = createReplay(
        recordedSchedule({ records, components, services: [], isCompose: true, nowMs: 0 }),
      );
      for (const second of seconds) await replay.updateAt(second);
      t.strictSame(replay.incrementalReports(), replay.fullRebuildReports());
    }
  });
}

const recordingsDir = new URL('../../test/recordings/', import.meta.url);

for (const file of readdirSync(recordingsDir).filter((name) => name.endsWith('.json.gz'))) {
  t.test(`updates of ${file} equal a full rebuild`, async (t) => {
    const schedule = recordedSchedule(
      JSON.parse(gunzipSync(readFileSync(new URL(file, recordingsDir))).toString()),
    );
    const seconds = schedule.arrivals.map(({ arrivalMs }) => Math.round((arrivalMs - atSecond(0)) / 1_000));
    const replay = createReplay(schedule);
    for (let second = Math.min(...seconds); second < Math.max(...seconds) + 200; second += 20)
      await replay.updateAt(second);
    t.strictSame(replay.incrementalReports(), replay.fullRebuildReports());
  });
}
