import { type ApiTransport, Client } from '@kubelab/client';
import { freshnessWarnings } from '@kubelab/history/freshness';
import type {
  Incident,
  IncidentList,
  IncidentResponse,
  IncidentSummary,
  RecoveryDelay,
} from '@kubelab/history/incidents';
import type { StepRecord } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import type { Query, Recorder, RecorderContext } from '../recorder.js';
import { readNumber, readPeriod } from '../request-fields.js';
import { parseLines } from '../storage/block.js';
import type { SegmentLog } from '../storage/segment-log.js';
import { IncidentArchive, isOpen } from './archive.js';
import { DockerRecorder } from './docker-recorder.js';
import { startIncidentExport } from './export/exporter.js';
import { FreshnessMeter } from './freshness.js';
import { IncidentUpdater } from './incident-updater.js';
import { resolveLastIncident } from './last-incident.js';
import { LiveCheck } from './live-check.js';
import { LiveState } from './live-state.js';
import { isComponentKind } from './model/names.js';
import { intervalOf, overlap } from './model/spans.js';
import { type Watcher, watchSources } from './watcher.js';

const periodDefaultMs = 900_000;
const overlappingIncidentsMax = 4;
/**
 * The fraction of the history's disk budget for trace steps, which are the events that components report,
 * such as exits and elections.
 */
const stepsShare = 0.016;
const incidentsShare = 0.04;
/** A fixed limit, whatever the history's size, because all steps may be in memory at once. */
const stepsBytesMax = 16 * 2 ** 20;

/**
 * Starts the recorder that stores trace steps, derives incidents from them, and serves incident and
 * availability queries. Service measurements come from one of the `otherRecorders`, which start later.
 */
export async function recordIncidents(
  context: RecorderContext,
  api: ApiTransport,
  otherRecorders: readonly Recorder[],
): Promise<Recorder> {
  const { world, folder } = context;
  const { limits } = folder;
  const stepLog = await folder.openLog('steps', Math.min(stepsShare, stepsBytesMax / limits.bytesMax));
  const bytesMax = Math.floor(limits.bytesMax * incidentsShare);
  const archive = await IncidentArchive.open(world, `${folder.path}/incidents`, { ...limits, bytesMax });
  folder.add('incidents', archive);
  const liveCheck = new LiveCheck({
    instance: context.telemetry.instance,
    nowMs: () => context.telemetry.tracer.nowMs(),
    readLiveState: () => new LiveState(context.sources, new Client(api)),
    store: (record) => updater.recordOwnStep(record),
  });
  const docker = await DockerRecorder.open(context, (...news) => updater.recordDockerNews(...news));
  let watcher: Watcher | undefined;
  const updater: IncidentUpdater = new IncidentUpdater({
    world,
    folder,
    steps: stepLog,
    archive,
    log: context.telemetry.log,
    loadClusterEvidence: async (period) => ({
      ...(await loadEvidence(context, stepLog, period.sinceMs)),
      ...(await otherRecorders
        .find((recorder) => recorder.readServiceMeasurements)
        ?.readServiceMeasurements?.(period)),
      containers: watcher?.containers(),
      dockerCoverage: context.compose && docker.coverage,
    }),
    readCounts: async (period) =>
      (await otherRecorders.find((recorder) => recorder.readStoredCounts)?.readStoredCounts?.(period)) ?? [],
    onUpdated: (open) => void liveCheck.run(open),
  });
  const freshnessMeter = new FreshnessMeter(context, stepLog, archive);
  // A lane is one type of record that the history service stores, such as steps or connection counts.
  context.progress.onStored((lane, fromMs) => {
    if (lane === 'connections' || lane === 'changes') updater.onEvidenceStored(fromMs);
  });
  // A run identifies one process of a component by its start time.
  const earlierRuns = new Map(context.sources.list().map(({ name }) => [name, stepLog.cursor(name)?.run]));
  const summaries = archive.entries().map(({ summary }) => summary);
  watcher = await watchSources(context, {
    store: (record) => updater.recordOwnStep(record),
    previousRunIdOf: (source) => earlierRuns.get(source),
    // An expired incident lists a component as down forever, so also check that the component has not
    // restarted since.
    isExitKnown: (source) =>
      summaries.some(
        (summary) => summary.down.includes(source) && Number(earlierRuns.get(source)) <= summary.lastMs,
      ),
    openSubjects: summaries.filter(isOpen).flatMap(({ subjects }) => subjects),
  });
  const exporter = await exportIncidents(context, { updater, archive });
  return {
    lanes: {
      steps: {
        cursor: (source) => stepLog.cursor(source),
        onJournalOpened: (source, run) => {
          freshnessMeter.onJournalOpened(source, run);
          watcher.onJournalOpened(source, run);
        },
        append: (head, body) => updater.append(head.cursor, parseLines<StepRecord>(body), body),
      },
    },
    methods: createMethods(context, { updater, archive, freshnessMeter, docker }),
    close: async () => {
      docker.stop();
      await watcher.stop();
      await exporter?.done;
      await updater.close();
    },
  };
}

interface Parts {
  readonly updater: IncidentUpdater;
  readonly archive: IncidentArchive;
  readonly freshnessMeter: FreshnessMeter;
  readonly docker: DockerRecorder;
}

function createMethods(
  { world, gaps }: RecorderContext,
  { updater, archive, freshnessMeter, docker }: Parts,
): Recorder['methods'] {
  const loadCurrentIncidents = async ({ reader }: Query) => {
    reader.requireOperator('incidents');
    const freshness = freshnessMeter.read(await updater.refresh());
    return { allIncidents: archive.entries().map(({ summary }) => summary), freshness };
  };
  return {
    availability: async ({ reader, fields }) => {
      reader.requireOperator('the availability');
      const { untilMs = world.clock.nowMs(), sinceMs = untilMs - periodDefaultMs } = readPeriod(fields);
      return updater.availability({ sinceMs, untilMs });
    },
    dockerEvents: async ({ reader, fields }) => {
      reader.requireOperator('incidents');
      await docker.add(fields.output);
      return {};
    },
    incidents: async (query): Promise<IncidentList> => {
      const { sinceMs = 0, untilMs = Number.POSITIVE_INFINITY } = readPeriod(query.fields);
      const { allIncidents, freshness } = await loadCurrentIncidents(query);
      return {
        incidents: allIncidents.filter(({ startMs, lastMs }) => lastMs >= sinceMs && startMs <= untilMs),
        freshness,
      };
    },
    incident: async (query): Promise<IncidentResponse> => {
      const { allIncidents, freshness } = await loadCurrentIncidents(query);
      const id =
        query.fields.id === 'last' ? resolveLastIncident(allIncidents)?.id : readNumber(query.fields, 'id');
      const incident = id === undefined ? undefined : await archive.read(archive.resolveMergedId(id));
      if (incident === undefined)
        throw new WireError(
          'notFound',
          [notFoundMessage(id, allIncidents), ...freshnessWarnings(freshness)].join('. '),
        );
      return {
        ...incident,
        requestedId: id === incident.id ? undefined : id,
        freshness: {
          ...freshness,
          incomplete: freshness.incomplete.filter(
            ({ reason }) => reason !== 'data-lost' || incident.isPartial,
          ),
        },
        delays: incident.delays?.map((delay) => identifyDelay(delay, allIncidents)),
        overlapping: findOverlapping(incident, allIncidents),
        gaps: await findLostSteps(gaps, incident),
      };
    },
  };
}

async function loadEvidence(context: RecorderContext, stepLog: SegmentLog, sinceMs: number) {
  const { folder, gaps, sources } = context;
  return {
    services: [],
    gaps: await gaps.find({ sinceMs }, ({ lane }) => lane === 'steps'),
    notStoringSinceMs: folder.notStoringSinceMs(),
    recordingSinceMs: folder.createdMs,
    isCompose: context.compose !== undefined,
    hasNodeNetworks: context.hasNodeNetworks === true,
    isProxyInKernel: context.isProxyInKernel === true,
    // Skip apiservers that have never sent steps, such as a replacement implementation. They report no
    // stalls, so they would appear always available.
    components: sources
      .list()
      .map(({ name }) => name)
      .filter((name) => !isComponentKind(name, 'apiserver') || stepLog.cursor(name) !== undefined),
  };
}

function exportIncidents(context: RecorderContext, { updater, archive }: Pick<Parts, 'updater' | 'archive'>) {
  return startIncidentExport(context, {
    list: () => archive.entries().map(({ summary }) => summary),
    refresh: () => updater.refresh(),
    read: async (id) => {
      const incident = await archive.read(id);
      return incident && { ...incident, gaps: await findLostSteps(context.gaps, incident) };
    },
  });
}

function findLostSteps(gaps: RecorderContext['gaps'], { startMs, lastMs }: IncidentSummary) {
  return gaps.find({ sinceMs: startMs, untilMs: lastMs + 60_000 }, ({ lane }) => lane === 'steps');
}

function notFoundMessage(id: number | undefined, allIncidents: readonly IncidentSummary[]): string {
  if (allIncidents.length === 0) return 'there has been no incident';
  const wasUsed = id !== undefined && id > 0 && allIncidents.some((other) => other.id > id);
  return `there is no incident ${id}${wasUsed ? ': it has expired' : ''}`;
}

function identifyDelay(delay: RecoveryDelay, allIncidents: readonly IncidentSummary[]): RecoveryDelay {
  const cause =
    allIncidents.find(
      ({ startMs, subjects }) => startMs === delay.incidentStartMs && subjects.includes(delay.subject),
    ) ?? allIncidents.find(({ startMs }) => startMs === delay.incidentStartMs);
  return { ...delay, incident: cause && { id: cause.id, title: cause.title } };
}

function findOverlapping(
  incident: IncidentSummary,
  allIncidents: readonly IncidentSummary[],
): Incident['overlapping'] {
  const spanOf = (summary: IncidentSummary) => ({
    fromMs: summary.startMs,
    toMs: isOpen(summary) ? Number.POSITIVE_INFINITY : (summary.repairedMs ?? summary.lastMs),
  });
  const distance = ({ startMs }: IncidentSummary) => Math.abs(startMs - incident.startMs);
  return allIncidents
    .filter((other) => other.id !== incident.id && overlap(spanOf(other), spanOf(incident)))
    .sort((a, b) => distance(a) - distance(b))
    .slice(0, overlappingIncidentsMax)
    .map((other) => ({
      id: other.id,
      title: other.title,
      effect: other.effect,
      ...intervalOf(spanOf(other)),
    }));
}
