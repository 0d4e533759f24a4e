import './objects.css';
import { useMemo } from 'preact/hooks';
import { route, setQuery } from '../router.js';
import { CollapsibleFilters } from '../ui/collapsible-filters.js';
import { Notice } from '../ui/notice.js';
import { usePods, useReplicaSets, useWorkloads } from './cluster-feeds.js';
import type { Feed } from './feed.js';
import { objectLink } from './links.js';
import type { PodInfo } from './model/pods.js';
import { type Progress, progressOf } from './model/progress.js';
import { groupByRevision, podsByOwner, type ReplicaSetInfo, type Workload } from './model/workloads.js';
import {
  Age,
  ErrorNotice,
  NamespaceField,
  PodCells,
  PodStateLegend,
  Spinner,
  StaleDataBanner,
} from './parts.js';
import { WorkloadActions } from './workload-actions.js';

const resources = ['deployments', 'statefulsets', 'daemonsets', 'jobs'] as const;
const systemNamespaces: ReadonlySet<string> = new Set(['kube-system', 'kube-public', 'kube-node-lease']);

/** Shows workloads and the progress of their rollouts, with a cell for each pod, grouped by revision. */
export default function WorkloadsView() {
  const namespace = route.value.query.get('ns') ?? '';
  const searchText = (route.value.query.get('q') ?? '').toLowerCase();
  // Each hook returns a feed, which is a list that a watch keeps up to date. A feed's `version` is never
  // negative: the legend below reads it only to subscribe to changes.
  const pods = usePods(namespace);
  const replicaSets = useReplicaSets(namespace);
  const feeds = [
    useWorkloads('deployments', namespace),
    useWorkloads('statefulsets', namespace),
    useWorkloads('daemonsets', namespace),
    useWorkloads('jobs', namespace),
  ].filter((feed) => feed !== undefined);
  const areFeedsOpen = pods !== undefined && replicaSets !== undefined && feeds.length === resources.length;
  return (
    <div class="o-page">
      <header class="view-head">
        <h1>Workloads</h1>
        <CollapsibleFilters values={[namespace, searchText]}>
          <NamespaceField allowsAll value={namespace} onChange={(ns) => setQuery({ ns })} />
          <label class="o-inline">
            <span>Find</span>
            <input
              class="input"
              type="search"
              value={searchText}
              onInput={(event) => setQuery({ q: event.currentTarget.value })}
            />
          </label>
        </CollapsibleFilters>
        <span class="spacer" />
        {pods === undefined || pods.version.value < 0 ? null : (
          <PodStateLegend pods={pods.items.toSortedArray()} />
        )}
      </header>
      {areFeedsOpen ? (
        <WorkloadList
          feeds={feeds}
          pods={pods}
          replicaSets={replicaSets}
          searchText={searchText}
          showsAllNamespaces={namespace === ''}
        />
      ) : (
        <Spinner subject="workloads" />
      )}
    </div>
  );
}

function WorkloadList(props: {
  readonly feeds: readonly Feed<Workload>[];
  readonly pods: Feed<PodInfo>;
  readonly replicaSets: Feed<ReplicaSetInfo>;
  readonly searchText: string;
  /** Whether workloads of all namespaces are shown. */
  readonly showsAllNamespaces: boolean;
}) {
  const { feeds, pods, replicaSets, searchText, showsAllNamespaces } = props;
  const versions = [...feeds, replicaSets].map(({ version }) => version.value).join();
  const podVersion = pods.version.value;
  const byOwner = useMemo(() => podsByOwner(pods.items.toSortedArray()), [pods, podVersion]);
  const workloads = useMemo(
    () =>
      feeds
        .flatMap(({ items }) => items.toSortedArray())
        .filter(({ name }) => name.includes(searchText))
        .sort(byNamespaceAndName),
    [versions, searchText],
  );
  const states = [...feeds, replicaSets, pods].map(({ state }) => state.value);
  const errorState = states.find((state) => state.kind === 'broken');
  if (states.some(({ kind }) => kind === 'loading')) return <Spinner subject="workloads" />;
  if (errorState !== undefined && workloads.length === 0)
    return <ErrorNotice error={errorState.error} subject="Workloads" />;
  if (workloads.length === 0)
    return (
      <Notice title={searchText === '' ? 'There are no workloads yet' : 'No workload has this name'}>
        {searchText === '' ? (
          <>
            Try <code>kubectl create deployment web --image=nginx --replicas=3</code>
          </>
        ) : (
          <button type="button" class="button" onClick={() => setQuery({ q: '' })}>
            Show all
          </button>
        )}
      </Notice>
    );
  return (
    <>
      {errorState === undefined ? null : <StaleDataBanner state={errorState} />}
      <ul class="o-workloads">
        {workloads.map((workload) => (
          <WorkloadCard
            key={workload.key}
            workload={workload}
            byOwner={byOwner}
            showsAllNamespaces={showsAllNamespaces}
            replicaSets={replicaSets.items.toSortedArray()}
          />
        ))}
      </ul>
    </>
  );
}

/** Sorts the users' namespaces before those of the system. */
function byNamespaceAndName(a: Workload, b: Workload): number {
  const sortKeyOf = ({ namespace }: Workload) => `${systemNamespaces.has(namespace) ? 1 : 0}${namespace}`;
  if (sortKeyOf(a) !== sortKeyOf(b)) return sortKeyOf(a) < sortKeyOf(b) ? -1 : 1;
  return a.name < b.name ? -1 : a.name > b.name ? 1 : 0;
}

function WorkloadCard(props: {
  readonly workload: Workload;
  readonly replicaSets: readonly ReplicaSetInfo[];
  readonly byOwner: ReadonlyMap<string, readonly PodInfo[]>;
  readonly showsAllNamespaces: boolean;
}) {
  const { workload, replicaSets, byOwner, showsAllNamespaces } = props;
  const progress = progressOf(workload.object);
  const groups = groupByRevision(workload, replicaSets, byOwner);
  const { kind, namespace, name, createdAtMs } = workload;
  const resource = `${kind.toLowerCase()}s`;
  return (
    <li class="card o-workload" data-workload={workload.key}>
      <div class="o-workload-head">
        <h2>
          <a href={objectLink({ group: kind === 'Job' ? 'batch' : 'apps', resource }, namespace, name)}>
            {name}
          </a>
        </h2>
        <span class="muted">
          {kind}
          {showsAllNamespaces ? ` in ${namespace}` : ''}, <Age sinceMs={createdAtMs} />
        </span>
        <span class="spacer" />
        <WorkloadActions workload={workload} />
      </div>
      <ProgressLine progress={progress} />
      <div class="o-revisions">
        {groups.map((group) => (
          <section key={group.key} class={`o-revision${group.isNewest ? ' o-newest' : ''}`}>
            <h3>
              {group.title}
              {group.isNewest && groups.length > 1 ? <span class="badge badge-accent">new</span> : null}
              <span class="muted number">
                {group.pods.filter(({ tone }) => tone === 'ready' || tone === 'done').length}
                {group.desired === undefined ? '' : ` of ${group.desired}`}
              </span>
            </h3>
            {group.images.length === 0 ? null : <p class="o-images mono">{group.images.join(', ')}</p>}
            {group.pods.length === 0 ? <p class="o-faint">No pods</p> : <PodCells pods={group.pods} />}
          </section>
        ))}
        {groups.length === 0 ? <p class="o-faint">No pods</p> : null}
      </div>
    </li>
  );
}

const stateLabels: Readonly<Record<Progress['state'], { readonly label: string; readonly tone: string }>> = {
  complete: { label: 'Up to date', tone: 'good' },
  progressing: { label: 'Rolling out', tone: 'accent' },
  paused: { label: 'Paused', tone: 'warn' },
  stalled: { label: 'Stuck', tone: 'bad' },
};

function ProgressLine({ progress }: { readonly progress: Progress }) {
  const { state, text, done, total } = progress;
  const { label, tone } = stateLabels[state];
  return (
    <div class="o-progress">
      <span class={`badge badge-${tone}`}>{progress.label ?? label}</span>
      <progress
        class={`o-bar-${tone}`}
        value={total === 0 ? 1 : done}
        max={total === 0 ? 1 : total}
        aria-label={text}
      />
      <span class="o-progress-text">{text}</span>
    </div>
  );
}
