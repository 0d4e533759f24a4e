// The history service's queries about one API object: its recorded revisions, and its content at a given
// revision.

import { sortChanges } from '@kubelab/history/change-order';
import type {
  ChangeRecord,
  ObjectAtRevision,
  ObjectLocation,
  ObjectRevisions,
} from '@kubelab/history/changes';
import { WireError } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Query } from '../recorder.js';
import { readPeriod, readString } from '../request-fields.js';
import { type ChangeLog, changeTags, parseFullRecord } from './change-log.js';
import { readLimit, readRevision } from './fields.js';
import { LatestItems } from './latest-items.js';
import { requireObjectAccess } from './permissions.js';

const revisionsMax = 500;
/**
 * How many of the newest changes `getObjectAtRevision` considers. The apiservers' clocks may differ, so the
 * change with the newest timestamp may not have the highest revision.
 */
const candidatesMax = 4;
/**
 * The maximum number of heartbeat records (periodic status writes) that are read for one object. A Node has
 * about 10,000 in a week.
 */
const heartbeatsMax = 20_000;

export function listObjectRevisions(log: ChangeLog, query: Query): Promise<ObjectRevisions> {
  return findLatestRecords(log, query, { limit: readLimit(query.fields, revisionsMax) });
}

export async function getObjectAtRevision(log: ChangeLog, query: Query): Promise<ObjectAtRevision> {
  const untilRevision = readRevision(query.fields, 'revision');
  const { records } = await findLatestRecords(log, query, { limit: candidatesMax, untilRevision });
  const record = records.findLast(({ heartbeats }) => heartbeats === undefined);
  if (record === undefined) return {};
  const { object, ...change } = record;
  // A record's `previous` is the revision that it replaced. Heartbeats after the change still raise the
  // object's modRevision.
  const followingHeartbeats = records.find(({ previous }) => previous === change.revision);
  const metadata = { ...propertiesOf(object?.metadata), resourceVersion: String(change.revision) };
  return {
    change,
    object: change.type === 'deleted' ? undefined : { ...object, metadata },
    modRevision: (followingHeartbeats ?? change).revision,
  };
}

async function findLatestRecords(
  log: ChangeLog,
  { fields, reader, signal }: Query,
  { limit, untilRevision }: { readonly limit: number; readonly untilRevision?: number },
): Promise<ObjectRevisions> {
  const location = readObjectLocation(fields);
  await requireObjectAccess(reader, location);
  const newestRecords = new LatestItems<ChangeRecord>(limit);
  const heartbeats: ChangeRecord[] = [];
  const cutoffMs = () => newestRecords.cutoffMs;
  const search = {
    ...readPeriod(fields),
    tags: [changeTags.name(location.name)],
    untilRevision,
    cutoffMs,
    signal,
  };
  for await (const storedChange of log.search(search)) {
    const { change, line } = storedChange;
    if (!isSameObject(change, location)) continue;
    if (change.heartbeats === undefined)
      newestRecords.add(parseFullRecord(storedChange), change.timeMs, Buffer.byteLength(line));
    else if (heartbeats.length < heartbeatsMax) heartbeats.push(change);
  }
  const changes = newestRecords.finish();
  const recentHeartbeats = heartbeats.filter(({ timeMs }) => timeMs >= (changes[0]?.timeMs ?? 0));
  return {
    records: mergeHeartbeats(sortChanges([...changes, ...recentHeartbeats])),
    hasOlder: newestRecords.omittedCount > 0,
  };
}

/** Merges each run of consecutive heartbeats into one record with a count. */
function mergeHeartbeats(records: readonly ChangeRecord[]): ChangeRecord[] {
  const mergedRecords: ChangeRecord[] = [];
  for (const record of records) {
    const lastRecord = mergedRecords.at(-1);
    if (
      record.heartbeats === undefined ||
      lastRecord?.heartbeats === undefined ||
      lastRecord.revision !== record.previous
    )
      mergedRecords.push(record);
    else
      mergedRecords.splice(-1, 1, {
        ...record,
        previous: lastRecord.previous,
        heartbeats: lastRecord.heartbeats + 1,
      });
  }
  return mergedRecords;
}

function isSameObject(a: ObjectLocation, b: ObjectLocation): boolean {
  return a.name === b.name && a.namespace === b.namespace && a.resource === b.resource && a.group === b.group;
}

function readObjectLocation(fields: Query['fields']): ObjectLocation {
  const [group, resource, namespace, name] = ['group', 'resource', 'namespace', 'name'].map((field) =>
    readString(fields, field),
  );
  if (group === undefined || !resource || namespace === undefined || !name)
    throw new WireError('invalidArgument', 'expected { group, resource, namespace, name }');
  return { group, resource, namespace, name };
}
