import '../objects.css';
import type { ChangeList, ChangeQuery } from '@kubelab/history/changes';
import { clusterNowMs } from '../../cluster-clock.js';
import { countText } from '../../model/format.js';
import { route, setQuery } from '../../router.js';
import { CollapsibleFilters } from '../../ui/collapsible-filters.js';
import { Notice } from '../../ui/notice.js';
import { UntilField } from '../../ui/until-field.js';
import { kinds, useKinds } from '../discovery.js';
import { parseNamespaceSegment } from '../links.js';
import { formatDateTime, indexAt, searchChanges } from '../model/history.js';
import { findKind } from '../model/kinds.js';
import { ErrorNotice, NamespaceField, Spinner, StaleDataBanner } from '../parts.js';
import { ChangeDetail, RevisionComparison } from './history-detail.js';
import { ChangeTable, Slider } from './history-parts.js';
import { useChanges } from './use-changes.js';

/** Leases and Events are left out by default, because they would hide other changes. */
const noisyResources = ['leases.coordination.k8s.io', 'events'];

/**
 * The "Time travel" view: past changes to API objects from the history service, each with its time, author
 * and diff.
 */
export default function HistoryView() {
  useKinds();
  const { query } = route.value;
  const objectPath = query.get('object') ?? '';
  const namespace = query.get('ns') ?? '';
  const showsNoisyResources = query.get('all') === '1';
  const [kindName = '', namespaceSegment = '', name = ''] = objectPath.split('/');
  const kind = findKind(kinds.value ?? [], kindName);
  const untilMs = Number(query.get('until')) || undefined;
  const isKindUnresolved = objectPath !== '' && kind === undefined;
  const scope: ChangeQuery =
    kind !== undefined && objectPath !== ''
      ? {
          group: storedGroup(kind),
          resource: kind.resource,
          namespace: parseNamespaceSegment(namespaceSegment),
          name,
        }
      : {
          ...(namespace === '' ? {} : { namespace }),
          ...(showsNoisyResources ? {} : { without: noisyResources }),
        };
  return (
    <div class="o-page">
      <header class="view-head">
        <h1>Time travel</h1>
        <CollapsibleFilters values={[query.get('q'), objectPath, namespace, showsNoisyResources, untilMs]}>
          <label class="o-inline">
            <span>Find</span>
            <input
              class="input"
              type="search"
              placeholder="name, kind or author"
              value={query.get('q') ?? ''}
              onInput={(event) => setQuery({ q: event.currentTarget.value, at: '' })}
            />
          </label>
          {objectPath === '' ? (
            <>
              <NamespaceField
                allowsAll
                value={namespace}
                onChange={(ns) => setQuery({ ns, at: '', from: '' })}
              />
              <label class="o-inline o-check">
                <input
                  type="checkbox"
                  checked={showsNoisyResources}
                  onChange={(event) => setQuery({ all: event.currentTarget.checked ? '1' : '' })}
                />
                <span>Show Events and Leases</span>
              </label>
            </>
          ) : (
            <span class="o-chip">
              {kind?.kind ?? kindName} {name}
              <button
                type="button"
                class="button button-quiet button-small"
                onClick={() =>
                  setQuery({ object: '', at: '', from: '', ns: parseNamespaceSegment(namespaceSegment) })
                }
              >
                Show all objects
              </button>
            </span>
          )}
          <UntilField untilMs={untilMs} onChange={(until) => setQuery({ until, at: '' })} />
        </CollapsibleFilters>
      </header>
      {isKindUnresolved && kinds.value === undefined ? (
        <Spinner subject="kinds" />
      ) : (
        <ChangeBrowser key={JSON.stringify([scope, untilMs])} scope={{ ...scope, untilMs }} />
      )}
    </div>
  );
}

/** Events are served in two API groups, but are stored in the core group. */
function storedGroup({ group }: { readonly group: string }): string {
  return group === 'events.k8s.io' ? '' : group;
}

function ChangeBrowser({ scope }: { readonly scope: ChangeQuery }) {
  const { changeList, error } = useChanges(scope);
  const { query } = route.value;
  // In the URL, `at` is the selected revision and `from` is the revision to compare it with. 0 means unset.
  const requestedRevision = Number(query.get('at') ?? 0);
  const comparisonRevision = Number(query.get('from') ?? 0);
  if (error !== undefined && changeList === undefined)
    return <ErrorNotice error={error} subject="The history" />;
  if (changeList === undefined) return <Spinner subject="the changes" />;
  const changes = searchChanges(changeList.changes, query.get('q') ?? '');
  const isOpenEnded = scope.untilMs === undefined;
  const coverageNotices = (
    <>
      <HistoryCoverage page={changeList} />
      {error === undefined ? null : <StaleDataBanner state={{ kind: 'broken', error }} />}
    </>
  );
  const index = requestedRevision === 0 ? changes.length - 1 : indexAt(changes, requestedRevision);
  const change = changes[index];
  if (change === undefined)
    return (
      <>
        {coverageNotices}
        <Notice title={changeList.changes.length === 0 ? 'No changes recorded' : 'No loaded change matches'}>
          {isOpenEnded ? 'New changes appear here within two seconds.' : 'Choose a later time.'}
        </Notice>
      </>
    );
  const selectChange = (targetIndex: number) => {
    const revision = changes[targetIndex]?.revision;
    setQuery({ at: targetIndex === changes.length - 1 || revision === undefined ? '' : String(revision) });
  };
  return (
    <>
      {coverageNotices}
      {requestedRevision !== 0 && requestedRevision < change.revision ? (
        <p class="o-banner" role="status">
          Revision {requestedRevision} is older than the listed changes. The oldest listed change is shown.
        </p>
      ) : null}
      <Slider
        changes={changes}
        index={index}
        isLive={requestedRevision === 0 && isOpenEnded}
        pinnedRevision={comparisonRevision || undefined}
        onMove={selectChange}
        onGoLive={() => setQuery({ at: '', until: '' })}
        onPin={() => setQuery({ from: comparisonRevision === 0 ? String(change.revision) : '' })}
      />
      <div class="o-travel">
        <ChangeTable changes={changes} index={index} onMove={selectChange} />
        {comparisonRevision === 0 ? (
          <ChangeDetail key={`${change.revision}${change.name}`} change={change} />
        ) : (
          <RevisionComparison from={comparisonRevision} to={change.revision} scope={scope} />
        )}
      </div>
    </>
  );
}

/** Shows how far back the history and the shown changes reach, and what is missing. */
function HistoryCoverage({
  page: { changes, more: omittedCount, oldestMs, gaps },
}: {
  readonly page: ChangeList;
}) {
  const droppedCount = gaps.reduce((sum, { count }) => sum + count, 0);
  const showOlder = () => setQuery({ until: String(Math.ceil(changes[0]?.timeMs ?? 0)), at: '' });
  return (
    <p class="o-count">
      {oldestMs === undefined
        ? ''
        : `The history begins at ${formatDateTime(oldestMs, clusterNowMs()).slice(0, -4)}. `}
      {droppedCount === 0
        ? ''
        : `The apiservers have dropped ${countText(droppedCount)} changes before they were stored. `}
      {omittedCount === 0 ? null : (
        <>
          {countText(changes.length)} changes are loaded.{' '}
          <button type="button" class="button button-small" onClick={showOlder}>
            Show older ones
          </button>
        </>
      )}
    </p>
  );
}
