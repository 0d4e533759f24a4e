// The history service's queries over the recorded writes to API objects.

import { sortChanges } from '@kubelab/history/change-order';
import type { Change, ChangeList, DifferenceList, RolloutList } from '@kubelab/history/changes';
import { WireError } from '@kubelab/wire';
import type { Query } from '../recorder.js';
import { readNumber, readPeriod, readString } from '../request-fields.js';
import type { Gaps } from '../storage/gaps.js';
import { type ChangeLog, type ChangeSearch, changeTags } from './change-log.js';
import { formatPosition, readLimit, readPosition, readRevision, readStrings } from './fields.js';
import { LatestItems } from './latest-items.js';
import { createAccessCheck } from './permissions.js';

const changesMax = 2_000;
const differencesMax = 10_000;
const excludedResourcesMax = 100;

/**
 * Returns the latest matching writes. `more` counts the omitted writes, and `gaps` lists where records of
 * writes were lost.
 */
export async function listChanges(changeLog: ChangeLog, gaps: Gaps, query: Query): Promise<ChangeList> {
  const { fields } = query;
  const { position, oldestMs } = changeLog.log;
  const search = { after: readPosition(fields), afterRevision: readNumber(fields, 'afterRevision') };
  const { changes, more } = await findLatestChanges(changeLog, query, search);
  return {
    changes,
    more,
    position: formatPosition(position),
    oldestMs,
    gaps: await gaps.find(readPeriod(fields), ({ lane }) => lane === 'changes'),
  };
}

export async function listRollouts(changeLog: ChangeLog, query: Query): Promise<RolloutList> {
  const search = { tags: [changeTags.rollout] };
  const { changes } = await findLatestChanges(
    changeLog,
    query,
    search,
    ({ isRollout }) => isRollout === true,
  );
  return {
    rollouts: changes.map(({ timeMs, kind, namespace, name, revision }) => ({
      timeMs,
      kind,
      namespace,
      name,
      revision,
    })),
  };
}

/** Lists the objects that were created, updated or deleted between the etcd revisions `from` and `to`. */
export async function listDifferences(changeLog: ChangeLog, query: Query): Promise<DifferenceList> {
  const [fromRevision, toRevision] = [readRevision(query.fields, 'from'), readRevision(query.fields, 'to')];
  const search = {
    afterRevision: Math.min(fromRevision, toRevision),
    untilRevision: Math.max(fromRevision, toRevision),
  };
  const firstAndLastByKey = new Map<string, { first: Change; last: Change }>();
  for await (const change of matchingChanges(changeLog, query, search)) {
    const key = `${change.group}/${change.resource}/${change.namespace}/${change.name}`;
    const { first, last } = firstAndLastByKey.get(key) ?? { first: change, last: change };
    firstAndLastByKey.set(key, {
      first: change.revision < first.revision ? change : first,
      last: change.revision > last.revision ? change : last,
    });
    if (firstAndLastByKey.size > differencesMax)
      throw new WireError(
        'resourceExhausted',
        `more than ${differencesMax} objects have changed: choose a namespace or an object`,
      );
  }
  const differences = [...firstAndLastByKey]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, { first, last }]): DifferenceList['differences'] => {
      const { group, resource, namespace, name } = last;
      const existsBeforeAndAfter = [first.type !== 'created', last.type !== 'deleted'];
      const [existsAtFrom, existsAtTo] =
        fromRevision <= toRevision ? existsBeforeAndAfter : existsBeforeAndAfter.reverse();
      if (!existsAtFrom && !existsAtTo) return [];
      return [
        {
          group,
          resource,
          namespace,
          name,
          type: existsAtFrom ? (existsAtTo ? 'updated' : 'deleted') : 'created',
        },
      ];
    });
  return { differences };
}

async function findLatestChanges(
  changeLog: ChangeLog,
  query: Query,
  search: Partial<ChangeSearch>,
  matchesFilter?: (change: Change) => boolean,
): Promise<Pick<ChangeList, 'changes' | 'more'>> {
  const newestChanges = new LatestItems<Change>(readLimit(query.fields, changesMax));
  for await (const change of matchingChanges(
    changeLog,
    query,
    { ...search, cutoffMs: () => newestChanges.cutoffMs },
    matchesFilter,
  ))
    newestChanges.add(change, change.timeMs, JSON.stringify(change).length);
  return { changes: sortChanges(newestChanges.finish()), more: newestChanges.omittedCount };
}

/**
 * Yields the changes that match the fields of a ChangeQuery, and that the requesting user is authorized to
 * see.
 */
async function* matchingChanges(
  changeLog: ChangeLog,
  { fields, reader, signal }: Query,
  search: Partial<ChangeSearch>,
  matchesFilter: (change: Change) => boolean = () => true,
): AsyncGenerator<Change> {
  const filterFields = ['group', 'resource', 'namespace', 'name', 'kind'] as const;
  const [group, resource, namespace, name, kind] = filterFields.map((field) => readString(fields, field));
  const objectFilter = { group, resource, namespace, name, kind };
  const excludedResources = readStrings(fields, 'without', excludedResourcesMax);
  const isVisible = await createAccessCheck(reader, objectFilter);
  const requiredTags = [
    changeTags.change,
    name ? changeTags.name(name) : [],
    resource ? changeTags.resource(resource) : [],
    namespace ? changeTags.namespace(namespace) : [],
  ].flat();
  // `byPeople` leaves out the writes of components and service accounts.
  const filter = { requiredTags, byPeople: fields.byPeople === true, ...readPeriod(fields) };
  for await (const { change } of changeLog.search({ signal, ...filter, ...search })) {
    // Heartbeat records stand for periodic status writes, which are not listed.
    if (change.heartbeats !== undefined || !matchesFilter(change)) continue;
    if (filterFields.some((field) => (objectFilter[field] ?? change[field]) !== change[field])) continue;
    if (
      excludedResources.includes(change.group === '' ? change.resource : `${change.resource}.${change.group}`)
    )
      continue;
    if (await isVisible(change)) yield change;
  }
}
