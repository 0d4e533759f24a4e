import type { EventList } from '@kubelab/history/changes';
import type { Query } from '../recorder.js';
import { readPeriod, readString } from '../request-fields.js';
import { type ChangeLog, changeTags, involvedObjectOf, isEvent, parseFullRecord } from './change-log.js';
import { readLimit } from './fields.js';
import { LatestItems } from './latest-items.js';
import { createAccessCheck } from './permissions.js';

const eventsMax = 1_000;

/**
 * Serves the `history.events` RPC: returns the last recorded state of each matching Kubernetes Event. Skips
 * deletions, so an Event that has expired is still listed.
 */
export async function listEvents(log: ChangeLog, { fields, reader, signal }: Query): Promise<EventList> {
  const namespace = readString(fields, 'namespace');
  const objectFilter = {
    uid: readString(fields, 'uid'),
    kind: readString(fields, 'kind'),
    name: readString(fields, 'name'),
  };
  const newestEvents = new LatestItems<EventList['events'][number]>(readLimit(fields, eventsMax));
  const isVisible = await createAccessCheck(reader, { group: '', resource: 'events', namespace });
  const uidOrName = objectFilter.uid ?? objectFilter.name;
  const tag = uidOrName === undefined ? changeTags.resource('events') : changeTags.involvedObject(uidOrName);
  const cutoffMs = () => newestEvents.cutoffMs;
  for await (const storedChange of log.search({ ...readPeriod(fields), tags: [tag], cutoffMs, signal })) {
    const { change, line } = storedChange;
    if (!isEvent(change) || change.type === 'deleted') continue;
    if ((namespace ?? change.namespace) !== change.namespace) continue;
    const record = parseFullRecord(storedChange);
    const involvedObject = involvedObjectOf(record);
    if (
      Object.entries(objectFilter).some(
        ([field, value]) => value !== undefined && involvedObject[field] !== value,
      )
    )
      continue;
    if (!(await isVisible(change))) continue;
    const { timeMs, uid } = change;
    newestEvents.add({ timeMs, event: record.object ?? {} }, timeMs, Buffer.byteLength(line), uid);
  }
  return { events: newestEvents.finish(), hasOlder: newestEvents.omittedCount > 0 };
}
