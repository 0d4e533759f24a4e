import { useComputed, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { useMessageCapture } from '../messages/capture.js';
import './topology.css';
import { clusterNowMs } from '../../cluster-clock.js';
import { countText } from '../../model/format.js';
import { clientName, showsNodes } from '../../model/layout.js';
import { groupTitles, type MessageGroup, messageGroups } from '../../model/message-groups.js';
import { type LinkRate, LinkRateTracker } from '../../model/rates.js';
import { declaredLinkKeys } from '../../model/routes.js';
import { type Scene, showsAny } from '../../model/scene.js';
import { poll, runLater } from '../../objects/clock.js';
import { route, setQuery } from '../../router.js';
import { onClusterRewind } from '../../tab/browser-cluster.js';
import { CollapsibleFilters } from '../../ui/collapsible-filters.js';
import { isPhone } from '../../ui/phone.js';
import { activeFaults, subscribeToChaos } from '../chaos/chaos.js';
import { connections } from '../connections.js';
import { components, onFlow } from '../live.js';
import { probedService } from '../probe/probed-service.js';
import { raftChangeCount, raftHistory } from '../raft/history.js';
import { lacksMajority, verdict } from '../verdict.js';
import { ActivityStrip } from './activity-strip.js';
import { lazyComponent } from './lazy-component.js';
import { type Placement, usePlacement } from './placement.js';
import { Pod } from './pod.js';
import { animatePodMoves } from './pod-move-animation.js';
import { scene } from './scene.js';
import { TopologyDiagram } from './topology-diagram.js';

const ratesRefreshMs = 1_000;
/** The diagram waits this long for pods and Services, so that it is usually laid out only once. */
const layoutWaitMs = 1_500;
/** Each new pod has no node for a moment. Pods are shown as waiting only after this time. */
const unscheduledDelayMs = 1_000;
const unscheduledMax = 5;
const allLinksSelection = 'links';
/** With this many rows, the view offers to filter them. */
const filterRowsMin = 8;
const applicationParts = ['pods', 'services', 'ingresses', 'kubelet', 'kube-proxy', 'load-balancer'];
const Details = lazyComponent(async () => (await import('./details.js')).DetailsPanel);
const ElectionDiagram = lazyComponent(
  async () => (await import('../raft/election-diagram.js')).ElectionDiagram,
);
const NodeSummary = lazyComponent(async () => (await import('./node-summary.js')).NodeSummary);
const ConnectionsStrip = lazyComponent(async () => (await import('./connections-strip.js')).ConnectionsStrip);
/** The message rate of each link. This is module state, so that it survives a switch to another view. */
let rates = new LinkRateTracker();
onClusterRewind(() => {
  rates = new LinkRateTracker();
});
onFlow((flows) => {
  for (const { from, to, messages, bytes } of flows) rates.add(from, to, messages, bytes, clusterNowMs());
});

/**
 * The dashboard's main view: a live diagram of the cluster. `#/?select=...` opens a panel next to the diagram
 * (details.tsx), and `?show=application` leaves out the control plane. The view fills its container, which is
 * a flex column of any width.
 */
export default function TopologyView() {
  const hiddenGroups = useSignal<ReadonlySet<MessageGroup>>(new Set());
  useMessageCapture();
  // Joining and splitting the names keeps the array's identity stable until a name changes.
  const joinedNames = useComputed(() => components.value.map(({ name }) => name).join()).value;
  const componentNames = useMemo(() => (joinedNames === '' ? [] : joinedNames.split(',')), [joinedNames]);
  const links = useLinks(componentNames);
  const members = useMemo(() => raftHistory.membersAt(Number.POSITIVE_INFINITY), [raftChangeCount.value]);
  const { query } = route.value;
  // An open guide (a tutorial chapter, lab or exercise) can limit the diagram to certain parts.
  const partsShownByGuide = scene.value.show;
  const show = partsShownByGuide ?? (query.get('show') === 'application' ? applicationParts : undefined);
  const placement = usePlacement(componentNames, show, partsShownByGuide ? '' : (query.get('filter') ?? ''));
  const isWaitOver = useDelayed(placement.isLoading, layoutWaitMs);
  const isDrawn = componentNames.length > 0 && (!placement.isLoading || isWaitOver);
  useEffect(() => (isDrawn ? subscribeToChaos() : undefined), [isDrawn]);
  const mainRef = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (mainRef.current !== null) animatePodMoves(mainRef.current, placement.moves);
  }, [placement.moves]);
  const selected = query.get('select') ?? '';
  const select = (selection: string) => toggleSelection(selection, selected);
  const totalRate = links.reduce((sum, { perSecond }) => sum + perSecond, 0);
  return (
    <div class="topology">
      <header class="view-head">
        <h1>Topology</h1>
        {partsShownByGuide ? null : <DiagramFilters placement={placement} />}
        <CollapsibleFilters values={[...hiddenGroups.value]}>
          {show ? null : (
            <button
              type="button"
              class="badge number topology-links"
              title="List all links"
              aria-pressed={selected === allLinksSelection}
              onClick={() => select(allLinksSelection)}
            >
              Links: {totalRate === 0 ? 'no messages received' : `${countText(totalRate)} messages/s`}
            </button>
          )}
          <Legend
            show={show}
            hiddenGroups={hiddenGroups.value}
            toggle={(group) => (hiddenGroups.value = toggleGroup(hiddenGroups.value, group))}
          />
        </CollapsibleFilters>
        <ProblemBadges error={placement.error} />
      </header>
      {isPhone.value && !show ? <NodeSummary placement={placement} /> : null}
      <div class="topology-body">
        <div class="topology-main" ref={mainRef}>
          {!isDrawn ? (
            <div class="plane card">
              <div class="loading" aria-busy="true" />
            </div>
          ) : partsShownByGuide?.join() === 'etcd-raft' ? (
            <ElectionDiagram
              selected={selected}
              select={select}
              showsMessages={!hiddenGroups.value.has('raft')}
            />
          ) : (
            <TopologyDiagram
              componentNames={componentNames}
              states={components.value}
              members={members}
              isQuorumLost={lacksMajority.value}
              stalledServers={verdict.value?.stalledServers}
              placement={placement}
              faults={activeFaults.value}
              onFlow={onFlow}
              links={links}
              hiddenGroups={hiddenGroups.value}
              selected={selected}
              select={select}
            />
          )}
          {showsNodes(show) ? <UnscheduledPods pods={placement.unscheduledPods} /> : null}
        </div>
        {selected === '' ? null : (
          <aside class="topology-side card" aria-label="Details">
            <Details key={selected} selected={selected} select={select} links={links} members={members} />
          </aside>
        )}
      </div>
      <div class="topology-status card">
        {connections.value.length > 0 && placement.rows.some(({ headers }) => headers.length > 0) ? (
          <ConnectionsStrip select={select} />
        ) : null}
        {isDrawn && showsAny(partsShownByGuide, ['etcd-raft']) ? <ActivityStrip /> : null}
      </div>
    </div>
  );
}

/** Selecting a Service also starts the live client, which continues when the selection changes. */
function toggleSelection(selection: string, selected: string): void {
  const isNew = selection !== selected;
  if (isNew && selection.startsWith('service/')) probedService.value = selection.slice('service/'.length);
  setQuery({ select: isNew ? selection : undefined });
}

/** Returns the links between the drawn components, busiest first, including links without messages so far. */
function useLinks(componentNames: readonly string[]): readonly LinkRate[] {
  const measuredLinks = useSignal<readonly LinkRate[]>(rates.list(clusterNowMs()));
  useEffect(
    () =>
      poll(async () => {
        measuredLinks.value = rates.list(clusterNowMs());
      }, ratesRefreshMs),
    [],
  );
  const plannedKeys = useMemo(() => declaredLinkKeys(componentNames), [componentNames]);
  return useMemo(() => {
    // Leave out the dashboard's own server and the messages that it receives.
    const drawnNames = new Set([clientName, ...componentNames]);
    const usedLinks = measuredLinks.value.filter(({ a, b }) => drawnNames.has(a) && drawnNames.has(b));
    const usedKeys = new Set(usedLinks.map(({ key }) => key));
    const unusedLinks = [...plannedKeys]
      .filter((key) => !usedKeys.has(key))
      .map((key) => {
        const [a = '', b = ''] = key.split('|');
        return { key, a, b, perSecond: 0, bytesPerSecond: 0 };
      });
    return [...usedLinks, ...unusedLinks];
  }, [measuredLinks.value, plannedKeys]);
}

/** Returns whether `condition` has been true for `delayMs`. */
function useDelayed(condition: boolean, delayMs: number): boolean {
  const hasElapsed = useSignal(false);
  useEffect(() => {
    hasElapsed.value = false;
    return condition ? runLater(() => (hasElapsed.value = true), delayMs) : undefined;
  }, [condition]);
  return condition && hasElapsed.value;
}

function UnscheduledPods({ pods }: { readonly pods: Placement['unscheduledPods'] }) {
  if (!useDelayed(pods.length > 0, unscheduledDelayMs)) return null;
  return (
    <section class="unscheduled card" aria-label="Pods without a node">
      <strong>Waiting for a node</strong>
      {pods.slice(0, unscheduledMax).map((pod) => (
        <Pod key={pod.uid} pod={pod} variant="wide" isNodeNotReady={false} />
      ))}
      {pods.length > unscheduledMax ? (
        <a href="#/objects/pods">and {pods.length - unscheduledMax} more</a>
      ) : null}
    </section>
  );
}

/** Lets the user hide the control plane, and filter the rows by name. */
function DiagramFilters({ placement: { show, rows, isTruncated } }: { readonly placement: Placement }) {
  const filter = route.value.query.get('filter') ?? '';
  return (
    <>
      <fieldset class="topology-parts" aria-label="Parts to show">
        <button type="button" aria-pressed={!show} onClick={() => setQuery({ show: undefined })}>
          Cluster
        </button>
        <button type="button" aria-pressed={Boolean(show)} onClick={() => setQuery({ show: 'application' })}>
          Application
        </button>
      </fieldset>
      {rows.length < filterRowsMin && filter === '' && !isTruncated ? null : (
        <input
          class="input topology-filter"
          type="search"
          placeholder="Service or pod"
          aria-label="Filter Services and pods by name"
          value={filter}
          onInput={({ currentTarget }) => setQuery({ filter: currentTarget.value })}
        />
      )}
      {isTruncated ? <span class="badge badge-warn">Too many to show all</span> : null}
    </>
  );
}

function toggleGroup(set: ReadonlySet<MessageGroup>, group: MessageGroup): ReadonlySet<MessageGroup> {
  const updatedGroups = new Set(set);
  if (!updatedGroups.delete(group)) updatedGroups.add(group);
  return updatedGroups;
}

/** Shows the active faults, and a warning if nodes and pods cannot be watched. */
function ProblemBadges({ error }: { readonly error: string }) {
  const faults = activeFaults.value;
  return (
    <span class="topology-troubles">
      {faults.length === 0 ? null : (
        <a class="badge badge-bad" href="#/chaos" title={faults.map(({ text }) => text).join('\n')}>
          {faults.length === 1 ? faults[0]?.text : `${faults.length} faults`}
        </a>
      )}
      {error === '' ? null : (
        <span class="badge badge-warn" title={error}>
          Pods may be outdated
        </span>
      )}
    </span>
  );
}

/** The components that must be shown for the messages of a group to appear. */
const requiredComponents: Readonly<Record<MessageGroup, readonly string[]>> = {
  raft: ['etcd-raft'],
  store: ['etcd-raft', 'apiserver'],
  request: ['apiserver'],
  watch: ['apiserver'],
  node: ['apiserver', 'kubelet'],
  other: ['apiserver', 'chaos'],
};

function Legend(props: {
  readonly show: Scene['show'];
  readonly hiddenGroups: ReadonlySet<MessageGroup>;
  readonly toggle: (group: MessageGroup) => void;
}) {
  const isShown = (kind: string) => props.show?.some((part) => part.startsWith(kind)) ?? true;
  return (
    <fieldset class="legend" aria-label="Message types to show">
      {messageGroups
        .filter((group) => requiredComponents[group].every(isShown))
        .map((group) => (
          <button
            type="button"
            key={group}
            aria-pressed={!props.hiddenGroups.has(group)}
            onClick={() => props.toggle(group)}
          >
            <span class={`swatch swatch-${group}`} aria-hidden="true" />
            {groupTitles[group]}
          </button>
        ))}
    </fieldset>
  );
}
