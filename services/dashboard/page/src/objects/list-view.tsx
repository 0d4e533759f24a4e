import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { route, setQuery } from '../router.js';
import { CollapsibleFilters } from '../ui/collapsible-filters.js';
import { DraftInput } from '../ui/draft-input.js';
import { Notice } from '../ui/notice.js';
import { isPhone } from '../ui/phone.js';
import { apiState } from './api-health.js';
import { kinds, kindsError } from './discovery.js';
import type { Feed } from './feed.js';
import { KindPicker } from './kind-picker.js';
import { listLink, objectLink } from './links.js';
import { commonKinds, type Kind, kindKey, pathOf } from './model/kinds.js';
import {
  compareRows,
  matchesWords,
  parseRow,
  type Row,
  type SortOrder,
  selectColumns,
  splitWords,
} from './model/table.js';
import { ErrorNotice, NamespaceField, Spinner, StaleDataBanner } from './parts.js';
import { useFeed } from './use-feed.js';
import { VirtualTable } from './virtual-table.js';

/** Lists all objects of a kind live, with the apiserver's columns. */
export function ListView({ kind }: { readonly kind: Kind }) {
  const { query } = route.value;
  const namespace = kind.namespaced ? (query.get('ns') ?? '') : '';
  const labels = query.get('labels') ?? '';
  const searchText = query.get('q') ?? '';
  const isWide = query.get('wide') === '1';
  // A feed is a list of objects that a watch keeps up to date.
  const feed = useFeed(`${kindKey(kind)} ${kind.version} ${namespace} ${labels}`, () => ({
    path: pathOf(kind, { namespace }),
    includeObject: 'Metadata' as const,
    labelSelector: labels,
    watchable: kind.verbs.includes('watch'),
    toItem: parseRow,
  }));
  const searchRef = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const isTyping =
        event.target instanceof HTMLElement && /^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName);
      if (event.key !== '/' || isTyping) return;
      event.preventDefault();
      searchRef.current?.focus();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  return (
    <div class="o-list">
      <header class="view-head">
        <h1>{kind.kind}</h1>
        <KindPicker
          kinds={kinds.value ?? []}
          currentKind={kind}
          onPick={(pickedKind) => {
            location.hash = listLink(pickedKind, { ns: namespace }).slice(1);
          }}
        />
        <CollapsibleFilters values={[namespace, labels, searchText]}>
          {kind.namespaced ? (
            <NamespaceField allowsAll value={namespace} onChange={(ns) => setQuery({ ns })} />
          ) : null}
          {/* biome-ignore lint/a11y/noLabelWithoutControl: DraftInput is the control */}
          <label class="o-inline">
            <span>Labels</span>
            <DraftInput
              placeholder="app=web,tier!=cache"
              value={labels}
              onChange={(labels) => setQuery({ labels })}
            />
          </label>
          <label class="o-inline">
            <span>Find</span>
            <input
              ref={searchRef}
              class="input"
              type="search"
              placeholder="any text (press /)"
              value={searchText}
              onInput={(event) => setQuery({ q: event.currentTarget.value })}
            />
          </label>
          <label class="o-inline o-check">
            <input
              type="checkbox"
              checked={isWide}
              onChange={(event) => setQuery({ wide: event.currentTarget.checked ? '1' : '' })}
            />
            <span>All columns</span>
          </label>
        </CollapsibleFilters>
      </header>
      <KindLinks currentKind={kind} namespace={query.get('ns') ?? ''} />
      {feed === undefined ? (
        <Spinner subject={kind.resource} />
      ) : (
        <Rows
          feed={feed}
          kind={kind}
          searchText={searchText}
          isWide={isWide}
          showNamespace={kind.namespaced && namespace === ''}
        />
      )}
    </div>
  );
}

/** Links to the most used kinds. The picker lists all kinds. */
function KindLinks({ currentKind, namespace }: { readonly currentKind: Kind; readonly namespace: string }) {
  return (
    <nav class="o-kinds" aria-label="Common kinds">
      {commonKinds(kinds.value ?? []).map((kind) => (
        <a
          key={kindKey(kind)}
          class="badge"
          href={listLink(kind, { ns: namespace })}
          aria-current={kindKey(kind) === kindKey(currentKind) ? 'page' : undefined}
        >
          {kind.kind}
        </a>
      ))}
    </nav>
  );
}

function Rows(props: {
  readonly feed: Feed<Row>;
  readonly kind: Kind;
  readonly searchText: string;
  readonly isWide: boolean;
  readonly showNamespace: boolean;
}) {
  const { feed, kind, showNamespace } = props;
  // Column -1 means that the user has not chosen a sort column.
  const [order, setOrder] = useState<SortOrder>({ column: -1, descending: false });
  const version = feed.version.value;
  const allColumns = feed.columns.value;
  const layout = { isWide: props.isWide, isPhone: isPhone.value, showNamespace };
  const visibleColumns = useMemo(
    () => selectColumns(allColumns, layout),
    [allColumns, ...Object.values(layout)],
  );
  const columns = useMemo(() => visibleColumns.map(({ column }) => column), [visibleColumns]);
  const rows = useMemo(() => {
    const words = splitWords(props.searchText);
    const projectedRows = feed.items.toSortedArray().map((row) => {
      return { ...row, cells: visibleColumns.map(({ cellOf }) => cellOf(row)) };
    });
    const matchingRows =
      words.length === 0 ? projectedRows : projectedRows.filter((row) => matchesWords(row, words));
    return order.column === -1 ? matchingRows : matchingRows.sort(compareRows(columns, order));
  }, [version, columns, props.searchText, order]);
  const state = feed.state.value;
  const total = feed.items.size;
  if (state.kind === 'loading') return <Spinner subject={kind.resource} />;
  if (state.kind === 'broken' && total === 0)
    return <ErrorNotice error={state.error} subject={kind.resource} />;
  return (
    <>
      <StaleDataBanner state={state} />
      <p class="o-count" role="status">
        <span class="number">{rows.length === total ? total : `${rows.length} of ${total}`}</span>{' '}
        {total === 1 ? kind.kind.toLowerCase() : kind.resource}
        {feed.items.overflowCount > 0
          ? `; ${feed.items.overflowCount} more are not shown: filter by namespace or labels`
          : ''}
      </p>
      {rows.length === 0 ? (
        <EmptyList kind={kind} isFiltered={total > 0} />
      ) : (
        <VirtualTable
          label={kind.resource}
          columns={columns}
          rows={rows}
          order={order}
          onSort={setOrder}
          linkOf={(row) => objectLink(kind, row.namespace, row.name)}
        />
      )}
    </>
  );
}

function EmptyList({ kind, isFiltered }: { readonly kind: Kind; readonly isFiltered: boolean }) {
  const { query } = route.value;
  if (apiState.value !== 'current' && !isFiltered) return <Notice title={`No ${kind.resource} are known`} />;
  const hasFilter = isFiltered || query.has('ns') || query.has('labels');
  return (
    <Notice title={hasFilter ? `No ${kind.resource} match` : `There are no ${kind.resource} yet`}>
      {hasFilter ? (
        <button type="button" class="button" onClick={() => setQuery({ ns: '', labels: '', q: '' })}>
          Show all
        </button>
      ) : (
        <>
          Create one: <code>kubectl create -f FILE</code>. The list updates automatically.
        </>
      )}
    </Notice>
  );
}

/** Shown while discovery has not responded, or if there is no such kind. */
export function UnknownKind({ kindName }: { readonly kindName: string }) {
  if (kindsError.value !== '') return <ErrorNotice error={new Error(kindsError.value)} subject="The kinds" />;
  if (kinds.value === undefined) return <Spinner subject="kinds" />;
  return (
    <>
      <header class="view-head">
        <h1>Objects</h1>
        <KindPicker
          kinds={kinds.value}
          currentKind={undefined}
          onPick={(pickedKind) => {
            location.hash = listLink(pickedKind).slice(1);
          }}
        />
      </header>
      <Notice title={`The cluster has no kind '${kindName}'`}>
        Choose another kind above. Custom resources appear once their CRD is established.
      </Notice>
    </>
  );
}
