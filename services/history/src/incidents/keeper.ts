import type { Incident, IncidentList } from '@kubelab/history/incidents';
import type { StepRecord } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import type { Keeper, KeeperContext, Question } from '../keeper.js';
import { numberIn, periodIn } from '../request-fields.js';
import { parseLines } from '../storage/block.js';
import { Archive } from './archive.js';
import { Chronicle, isOpen } from './chronicle.js';
import { watchSources } from './watcher.js';

const stepsShare = 0.016;
const incidentsShare = 0.04;
/** A fixed limit, whatever the history's size, because all steps may be in memory at once. */
const stepsBytesMax = 16 * 2 ** 20;

export async function keepIncidents(context: KeeperContext): Promise<Keeper> {
  const { world, folder, gaps } = context;
  const { limits } = folder;
  const steps = await folder.openLog('steps', Math.min(stepsShare, stepsBytesMax / limits.bytesMax));
  const bytesMax = Math.floor(limits.bytesMax * incidentsShare);
  const archive = await Archive.open(world, `${folder.path}/incidents`, { ...limits, bytesMax });
  folder.add('incidents', archive);
  const chronicle = new Chronicle({
    world,
    folder,
    steps,
    archive,
    components: () => context.sources.list().map(({ name }) => name),
  });
  const watcher = await watchSources(context, {
    store: (record) => chronicle.record(record),
    isKnown: (source) => steps.cursor(source) !== undefined,
    awaited: archive.entries().flatMap(({ summary }) => (isOpen(summary) ? summary.subjects : [])),
  });
  const earlierRuns = new Map(context.sources.list().map(({ name }) => [name, steps.cursor(name)?.run]));
  const current = async ({ reader }: Question) => {
    reader.requireOperator('incidents');
    await chronicle.update();
    return archive.entries().map(({ summary }) => summary);
  };
  return {
    lanes: {
      steps: {
        cursor: (source) => steps.cursor(source),
        opened: (source, run) => {
          if (earlierRuns.get(source) === run) watcher.ranOn();
        },
        append: (head, body) => chronicle.append(head.cursor, parseLines<StepRecord>(body), body),
      },
    },
    methods: {
      incidents: async (question): Promise<IncidentList> => {
        const { sinceMs = 0, untilMs = Number.POSITIVE_INFINITY } = periodIn(question.fields);
        const all = await current(question);
        return { incidents: all.filter(({ startMs, lastMs }) => lastMs >= sinceMs && startMs <= untilMs) };
      },
      incident: async (question): Promise<Incident> => {
        const all = await current(question);
        const id = question.fields.id === 'last' ? all.at(-1)?.id : numberIn(question.fields, 'id');
        const incident = id === undefined ? undefined : await archive.read(id);
        if (incident === undefined)
          throw new WireError(
            'notFound',
            all.length === 0 ? 'there has been no incident' : `there is no incident ${id}`,
          );
        const period = { sinceMs: incident.startMs, untilMs: incident.lastMs + 60_000 };
        return { ...incident, gaps: await gaps.find(period, ({ lane }) => lane === 'steps') };
      },
    },
    close: async () => {
      await watcher.stop();
      await chronicle.close();
    },
  };
}
