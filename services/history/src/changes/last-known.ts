import { isKubeObject, type KubeObject } from '@kubelab/api';
import { type ApiTransport, keyOf } from '@kubelab/client';
import type { Change } from '@kubelab/history/changes';
import type { LastKnownObjects, LastKnownQuery } from '@kubelab/history/last-known';
import { limits, WireError } from '@kubelab/wire';
import { waitForAbort } from '@kubelab/world';
import type { Recorder, RecorderContext, Source } from '../recorder.js';
import { readString } from '../request-fields.js';
import { type ChangeLog, changeTags, parseFullRecord } from './change-log.js';
import { decodeObjects, type Snapshot, Snapshots, withoutFieldsV1 } from './snapshots.js';

const responseBytesMax = 6 * 2 ** 20;
/**
 * Two writes within this interval are ordered by revision. Writes that are further apart are ordered by time,
 * because restoring a backup lowers the revision.
 */
const revisionOrderWindowMs = 60_000;

const isApiserver = ({ name }: Source) => name.startsWith('apiserver');

/**
 * Serves `history.objects`, which returns the last known objects of a kind without querying an apiserver. It
 * replays the recorded writes on top of the kind's latest snapshot (a periodic full list). It stores no
 * record streams of its own.
 */
export function recordLastKnown(context: RecorderContext, api: ApiTransport, changes: ChangeLog): Recorder {
  const { sources, telemetry } = context;
  const snapshots = new Snapshots(context, api, changes);
  /**
   * Estimates when an apiserver last responded. An RPC connection counts as unresponsive only after it has
   * been idle for `pingAfterMs`. `silentMs` is the time since then, so both are subtracted.
   */
  const lastContactAtMs = (silentMs: number) => telemetry.tracer.nowMs() - silentMs - limits.pingAfterMs;
  let contactLostAtMs = 0;
  const sourceWatch = sources.runForEach(async (source) => {
    if (!isApiserver(source)) return;
    const unsubscribe = source.onConnectionChange((event) => {
      if (event === 'refused') return;
      // Contact with the apiserver was lost, so its last writes may not have been recorded. Take new
      // snapshots.
      snapshots.invalidate();
      contactLostAtMs = Math.max(
        contactLostAtMs,
        lastContactAtMs(event === 'silent' ? limits.silenceMaxMs : 0),
      );
    });
    await waitForAbort(source.stopSignal);
    unsubscribe();
  });
  const backgroundTasks = Promise.all([sourceWatch, snapshots.run()]);
  return {
    lanes: {},
    methods: {
      objects: async ({ fields, reader, signal }): Promise<LastKnownObjects> => {
        const [group, resource, namespace] = ['group', 'resource', 'namespace'].map((field) =>
          readString(fields, field),
        );
        if (group === undefined || !resource)
          throw new WireError('invalidArgument', 'expected { group, resource, namespace? }');
        const query = { group, resource, namespace: namespace || undefined };
        await reader.require({ verb: 'list', ...query });
        const snapshot = snapshots.get(query);
        const connectedApiservers = sources
          .list()
          .filter((source) => isApiserver(source) && source.client.connected);
        const contactAtMs = Math.max(
          contactLostAtMs,
          ...connectedApiservers.map(({ client }) => lastContactAtMs(client.silentMs)),
        );
        return {
          items: await replayChanges(changes, snapshot, query, signal),
          asOfMs: contactAtMs || changes.log.newestMs,
          lastWriteMs: changes.log.newestMs,
          isComplete: snapshots.isComplete(query),
        };
      },
    },
    close: async () => {
      await backgroundTasks;
    },
  };
}

type WriteStamp = Pick<Change, 'revision' | 'timeMs'>;

function isNewer(version: WriteStamp, other: WriteStamp | undefined): boolean {
  if (other === undefined) return true;
  const differenceMs = version.timeMs - other.timeMs;
  return Math.abs(differenceMs) > revisionOrderWindowMs
    ? differenceMs > 0
    : version.revision > other.revision;
}

async function replayChanges(
  changes: ChangeLog,
  snapshot: Snapshot | undefined,
  { group, resource, namespace }: LastKnownQuery,
  signal: AbortSignal,
): Promise<KubeObject[]> {
  const versions = new Map<string, WriteStamp>();
  const objects = new Map<string, KubeObject>();
  let bytes = 0;
  const addObject = (object: KubeObject) => {
    objects.set(keyOf(object), object);
    bytes += Buffer.byteLength(JSON.stringify(object));
    if (bytes > responseBytesMax)
      throw new WireError('resourceExhausted', `the list of ${resource} is too large for one response`);
  };
  const requiredTags = [
    changeTags.resource(resource),
    ...(namespace ? [changeTags.namespace(namespace)] : []),
  ];
  const search = { requiredTags, after: snapshot?.position, afterRevision: snapshot?.revision, signal };
  for await (const storedChange of changes.search(search)) {
    const { change } = storedChange;
    if (change.group !== group || change.resource !== resource || change.heartbeats !== undefined) continue;
    const key = change.namespace === '' ? change.name : `${change.namespace}/${change.name}`;
    if ((namespace ?? change.namespace) !== change.namespace || !isNewer(change, versions.get(key))) continue;
    versions.set(key, { revision: change.revision, timeMs: change.timeMs });
    objects.delete(key);
    const object = change.type === 'deleted' ? undefined : parseFullRecord(storedChange).object;
    if (!isKubeObject(object)) continue;
    addObject(
      withoutFieldsV1({
        ...object,
        metadata: { ...object.metadata, resourceVersion: `${change.revision}` },
      }),
    );
  }
  for (const object of snapshot ? decodeObjects(snapshot) : []) {
    if (!versions.has(keyOf(object)) && (!namespace || object.metadata.namespace === namespace))
      addObject(object);
  }
  return [...objects].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, object]) => object);
}
