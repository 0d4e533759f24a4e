// Opens the folders that earlier releases of history-0 wrote, and compares the responses with those that the
// release itself gave. testing/e2e/fixtures/README.md describes the fixtures.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { countedSeconds } from '@kubelab/history/count-totals';
import { renderIncidentHtml } from '@kubelab/history/incident-file';
import { impactText } from '@kubelab/history/incident-text';
import type { Incident, IncidentList } from '@kubelab/history/incidents';
import type { TrafficCounts } from '@kubelab/telemetry/counts';
import { convertEarlierRecord } from '@kubelab/telemetry/messages';
import { createSimulation } from '@kubelab/world';
import t, { type Test } from 'tap';
import { convertHead, convertStep, convertStepRecord } from '../src/incidents/stored-forms.js';
import { createRunner, createSimulatedHistory } from './simulated-history.js';

interface Exchange {
  readonly method: string;
  readonly request: object;
  readonly response: Record<string, unknown>;
}

type OldIncident = Pick<Incident, 'id' | 'title' | 'state' | 'startMs' | 'recoveredMs' | 'steps'> & {
  readonly effect?: { readonly noticed: string; readonly noWrites: readonly object[] };
};

const listsByMethod: Readonly<Record<string, string>> = {
  changes: 'changes',
  logs: 'lines',
  messages: 'records',
  usage: 'series',
};

async function openFixture(t: Test, release: string) {
  const folder = t.testdir();
  const archive = new URL(`../../../../testing/e2e/fixtures/${release}/history-0.tar.gz`, import.meta.url);
  execFileSync('tar', ['xzf', fileURLToPath(archive), '--no-same-owner', '-C', folder]);
  const { timeMs, results }: { timeMs: number; results: Exchange[] } = JSON.parse(
    readFileSync(join(folder, 'responses.json'), 'utf8'),
  );
  const simulation = createSimulation({ seed: 1, startMs: timeMs + 60_000 });
  const run = createRunner(simulation);
  const { disk } = simulation.world('history-0');
  const root = join(folder, 'history-0');
  for (const entry of readdirSync(root, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const directory = join('/data', relative(root, entry.parentPath));
    await run(disk.makeDirectory(directory));
    await run(
      disk.writeFileAtomic(join(directory, entry.name), readFileSync(join(entry.parentPath, entry.name))),
    );
  }
  const { startHistory, queryHistory } = createSimulatedHistory([], {}, simulation);
  const query = <T>(method: string, request: object = {}) => run(queryHistory<T>(method, request));
  const readManifest = async (): Promise<object> =>
    JSON.parse(Buffer.from(await run(disk.readFile('/data/history.json'))).toString());
  return { results, query, start: () => run(startHistory()), run, readManifest };
}

for (const release of ['4bd68e00', '2e51b1652', '90b82c918'])
  await t.test(`the history of ${release} is whole`, async (t) => {
    const { results, query, start, run, readManifest } = await openFixture(t, release);
    const oldManifest = await readManifest();
    const oldIncidents = results.flatMap(({ method, response }) =>
      method === 'incident' ? (response as OldIncident) : [],
    );
    t.ok(oldIncidents.length >= 2);
    // The second start reads what the first one has written.
    for (const label of ['first start', 'second start']) {
      const { running } = await start();
      t.strictSame(await readManifest(), { ...oldManifest, format: 2 });
      const { incidents } = await query<IncidentList>('incidents');
      const oldIds = oldIncidents.map(({ id }) => id);
      const endMs = Math.max(...oldIncidents.map(({ startMs }) => startMs)) + 5_000;
      t.strictSame(
        incidents.flatMap(({ id, startMs }) => (startMs < endMs ? id : [])),
        oldIds,
        `${label}: no incident is lost or reported twice`,
      );
      for (const old of oldIncidents) {
        const incident = await query<Incident>('incident', { id: old.id });
        t.equal(incident.effect.isUnknown === true, old.effect === undefined);
        t.match(renderIncidentHtml(incident, { all: true }), `Incident ${old.id}`);
        // An open incident is analyzed again, and may get other words.
        if (old.state !== 'resolved') {
          t.strictSame(incident.subjects, ['component/dns-0']);
          continue;
        }
        const factsOf = ({ title, state, startMs, recoveredMs, steps }: Omit<OldIncident, 'effect'>) => ({
          title,
          state,
          startMs,
          recoveredMs,
          steps: steps.map((step) => (step.kind === 'app.changed' ? { ...step, text: '' } : step)),
        });
        t.strictSame(factsOf(incident), factsOf(old), `${label}: ${old.title}`);
        // A report that is computed again no longer has the general caveats.
        const [text, oldText] = [impactText(incident.effect), old.effect?.noticed].map((impact) =>
          impact?.replace(/ (No Service traffic|A successful connection) [^.]*\./, ''),
        );
        // In this release's recording, kube-proxy-1 waited for a CPU, so its counts prove no success.
        const expected =
          release === '90b82c918'
            ? oldText?.replace('connections succeeded', 'the impact on clients is unknown')
            : oldText;
        t.equal(text, expected ?? 'The impact was not measured.');
        t.strictSame(incident.effect.noWrites, old.effect?.noWrites ?? []);
      }
      for (const { method, request, response } of results) {
        const list = listsByMethod[method];
        if (list === undefined) continue;
        const current = await query<Exchange['response']>(method, request);
        const old = response[list];
        const expected =
          method === 'messages' && Array.isArray(old)
            ? JSON.parse(JSON.stringify(old.map(convertEarlierRecord)))
            : old;
        t.strictSame(current[list], expected, `${label}: ${method}`);
      }
      const period = { sinceMs: endMs - 65_000, untilMs: endMs };
      const counts = await query<TrafficCounts>('counts', period);
      t.strictSame([counts.rows, countedSeconds(counts)], [[], 0], `${label}: the traffic is unknown`);
      await run(running.stop());
    }
  });

t.test('the outages of a Service without `down` follow from its endpoints and connections', async (t) => {
  const convert = (succeeded: number) => {
    const outages = { noPod: [{ fromMs: 2, toMs: 4 }], failing: [{ fromMs: 1, toMs: 6 }] };
    const services = [{ service: 'default/web', ...outages, failed: 3, succeeded }];
    const effect = { failure: '', noWrites: [], noReads: [], unmeasured: [], servers: [], services };
    const facts = { id: 1, title: '', startMs: 1, lastMs: 6, subjects: [], stepCount: 0, effect };
    const open = ['node-1 is down', 'fault f1 is active'];
    return convertHead({ summary: { ...facts, state: 'recovered', open }, marks: [] }).summary;
  };
  t.strictSame(convert(0).down, ['node-1']);
  const outagesOf = (succeeded: number) =>
    convert(succeeded).effect.services.flatMap(({ down, degraded }) => [down, degraded]);
  t.strictSame(outagesOf(0), [[{ fromMs: 1, toMs: 6 }], []]);
  t.strictSame(outagesOf(1), [
    [{ fromMs: 2, toMs: 4 }],
    [
      { fromMs: 1, toMs: 2 },
      { fromMs: 4, toMs: 6 },
    ],
  ]);
});

t.test('stored steps get a title and a current rule, and lose their values', async (t) => {
  const step = { timeMs: 1, instance: 'chaos-0', subject: 'fault/f1', causes: [] } as const;
  const injection = { ...step, kind: 'fault.injected', text: 'injects fault f1: kill leader' } as const;
  t.strictSame(convertStepRecord(injection), { ...injection, title: 'fault f1: kill leader' });
  const change = 'changes ConfigMap shop/web: data.login: ';
  t.equal(
    convertStepRecord({ ...step, kind: 'app.changed', text: `${change}"a" -> "b"` }).text,
    `${change}changed (the values are hidden)`,
  );
  const causes = [{ step: 1, inferred: true, rule: 'cpu-limit' }] as const;
  t.strictSame(convertStep({ ...injection, number: 2, inferred: false, isMain: true, causes }).causes, [
    { step: 1, inferred: true, rule: 'cpu-shortage' },
  ]);
});
