import './objects.css';
import { messageOf } from '@kubelab/world/helpers';
import { useMemo, useState } from 'preact/hooks';
import { route, setQuery } from '../router.js';
import { Notice } from '../ui/notice.js';
import { useNodeMetrics, useNodes, usePods } from './cluster-feeds.js';
import type { Feed } from './feed.js';
import { objectLink } from './links.js';
import {
  computeNodeLoads,
  isUnhealthyCondition,
  missingFeatureNotes,
  type NodeInfo,
  type NodeLoad,
  taintText,
  usageFractions,
  zoneOf,
} from './model/nodes.js';
import { cordonPatch } from './model/patches.js';
import { bytesText, cpuText, type PodInfo } from './model/pods.js';
import { Age, ErrorNotice, PodCells, PodStateLegend, Spinner, StaleDataBanner } from './parts.js';
import { PermittedButton } from './permitted-button.js';
import { patchObject } from './writes.js';

/** Sorts `node-2` before `node-10`. */
const nameCollator = new Intl.Collator('en', { numeric: true });
/** At most this many nodes are shown. The search field finds the remaining nodes. */
const cardsMax = 200;

/** Shows the capacity, requests and usage of nodes, and their pods. */
export default function NodesView() {
  const nodes = useNodes();
  // Watches the pods of all namespaces. Their `version` is never negative: the legend below reads it only to
  // subscribe to changes.
  const pods = usePods('');
  const searchText = route.value.query.get('q') ?? '';
  return (
    <div class="o-page">
      <header class="view-head">
        <h1>Nodes</h1>
        <label class="o-inline">
          <span>Find</span>
          <input
            class="input"
            type="search"
            placeholder="name, label or taint"
            value={searchText}
            onInput={(event) => setQuery({ q: event.currentTarget.value })}
          />
        </label>
        <span class="spacer" />
        {pods === undefined || pods.version.value < 0 ? null : (
          <PodStateLegend pods={pods.items.toSortedArray()} />
        )}
      </header>
      {nodes === undefined || pods === undefined ? (
        <Spinner subject="nodes" />
      ) : (
        <NodeGrid nodes={nodes} pods={pods} searchText={searchText.toLowerCase()} />
      )}
    </div>
  );
}

function NodeGrid(props: {
  readonly nodes: Feed<NodeInfo>;
  readonly pods: Feed<PodInfo>;
  readonly searchText: string;
}) {
  const { nodes, pods, searchText } = props;
  const { byNode, unavailableReason } = useNodeMetrics();
  const versions = `${nodes.version.value} ${pods.version.value}`;
  const loads = useMemo(
    () =>
      computeNodeLoads(nodes.items.toSortedArray(), pods.items.toSortedArray(), byNode)
        .filter(({ node }) => matchesSearch(node, searchText))
        .sort((a, b) => compareByTaints(a.node, b.node) || nameCollator.compare(a.node.name, b.node.name)),
    [versions, byNode, searchText],
  );
  const state = nodes.state.value;
  if (state.kind === 'loading' || pods.state.value.kind === 'loading') return <Spinner subject="nodes" />;
  if (state.kind === 'broken' && nodes.items.size === 0)
    return <ErrorNotice error={state.error} subject="Nodes" />;
  if (loads.length === 0)
    return (
      <Notice title={searchText === '' ? 'The cluster has no nodes' : 'No node matches'}>
        {searchText === '' ? (
          <>
            Start nodes: <code>./kubelab up --nodes 3</code>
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
      <StaleDataBanner state={state} />
      <p class="o-count" role="status">
        {loads.filter(({ node }) => node.ready).length} of {loads.length} nodes are ready
        {unavailableReason === '' ? '' : `. Usage is not shown: ${unavailableReason}`}
        {loads.length > cardsMax ? `. The first ${cardsMax} are shown; search for others by name` : ''}
      </p>
      <ul class="o-nodes">
        {loads.slice(0, cardsMax).map((load) => (
          <Card key={load.node.key} load={load} />
        ))}
      </ul>
    </>
  );
}

/** Sorts nodes without taints before those with taints. */
function compareByTaints(a: NodeInfo, b: NodeInfo): number {
  return Number(a.taints.length > 0) - Number(b.taints.length > 0);
}

function matchesSearch({ name, labels, taints }: NodeInfo, searchText: string): boolean {
  if (searchText === '') return true;
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  return [name, ...pairs, ...taints.map(taintText)].some((text) => text.toLowerCase().includes(searchText));
}

function Card({ load }: { readonly load: NodeLoad }) {
  const { node, pods, requests, limits, used } = load;
  return (
    <li class="card o-node" data-node={node.name}>
      <div class="o-workload-head">
        <h2>
          <a href={objectLink({ group: '', resource: 'nodes' }, '', node.name)}>{node.name}</a>
        </h2>
        <span
          class={`badge ${node.ready ? (node.unschedulable ? 'badge-warn' : 'badge-good') : 'badge-bad'}`}
        >
          {node.status.replace(',SchedulingDisabled', ', cordoned')}
        </span>
        <span class="spacer" />
        <CordonButton node={node} />
      </div>
      <p class="muted o-about">
        {zoneOf(node) === undefined ? null : `zone ${zoneOf(node)}, `}
        {node.systemSummary}, <Age sinceMs={node.createdAtMs} />
      </p>
      <Meter
        title="CPU"
        amounts={{
          requested: requests.cpu,
          limit: limits.cpu,
          used: used?.cpu,
          allocatable: node.allocatable.cpu,
          capacity: node.capacity.cpu,
        }}
        format={cpuText}
      />
      <Meter
        title="Memory"
        amounts={{
          requested: requests.memoryBytes,
          limit: limits.memoryBytes,
          used: used?.memoryBytes,
          allocatable: node.allocatable.memoryBytes,
          capacity: node.capacity.memoryBytes,
        }}
        format={bytesText}
      />
      <div class="o-node-pods">
        <h3>
          Pods{' '}
          <span class="muted number">
            {pods.length} of {node.podsMax}
          </span>
        </h3>
        {pods.length === 0 ? <p class="o-faint">None</p> : <PodCells pods={pods} max={120} />}
      </div>
      <NodeBadges node={node} />
    </li>
  );
}

/** Shows taints and problematic conditions. */
function NodeBadges({ node }: { readonly node: NodeInfo }) {
  const unhealthyConditions = node.conditions.filter(isUnhealthyCondition);
  const missingFeatures = node.conditions.filter(
    ({ type, status }) => missingFeatureNotes.has(type) && status !== 'True',
  );
  const healthyTypes = node.conditions
    .filter((condition) => !isUnhealthyCondition(condition) && !missingFeatures.includes(condition))
    .map(({ type }) => type);
  return (
    <ul class="o-signs">
      {unhealthyConditions.map(({ type, status, message }) => (
        <li key={type} class="badge badge-bad" title={message}>
          {type} {status}
        </li>
      ))}
      {missingFeatures.map(({ type, message }) => (
        <li key={type} class="badge" title={message}>
          {missingFeatureNotes.get(type)}
        </li>
      ))}
      {node.taints.map((taint) => (
        <li
          key={taintText(taint)}
          class="badge badge-warn"
          title="Only pods that tolerate this taint are scheduled here"
        >
          {taintText(taint)}
        </li>
      ))}
      {healthyTypes.length === 0 ? null : (
        <li class="o-faint" title={healthyTypes.join(', ')}>
          {unhealthyConditions.length === 0
            ? 'No pressure'
            : `${healthyTypes.length} other conditions are fine`}
        </li>
      )}
    </ul>
  );
}

interface MeterAmounts {
  readonly requested: number;
  readonly limit: number;
  readonly used: number | undefined;
  readonly allocatable: number;
  readonly capacity: number;
}

/** Two bars, relative to the allocatable amount: requests above, usage below. */
function Meter(props: {
  readonly title: string;
  readonly amounts: MeterAmounts;
  readonly format: (amount: number) => string;
}) {
  const { title, amounts, format } = props;
  const fractions = usageFractions(amounts.requested, amounts.used, amounts.allocatable);
  const summary = `${format(amounts.requested)} requested${amounts.used === undefined ? '' : `, ${format(amounts.used)} used`}`;
  const tooltip = `${format(amounts.allocatable)} allocatable of ${format(amounts.capacity)}; limits add up to ${format(amounts.limit)}`;
  return (
    <div class="o-meter" title={tooltip}>
      <div class="o-meter-head">
        <h3>{title}</h3>
        <span class={fractions.isOvercommitted ? 'o-bad' : 'muted'}>{summary}</span>
        <span class="spacer" />
        <span class="number">{format(amounts.allocatable)}</span>
      </div>
      <meter
        class="visually-hidden"
        min={0}
        max={amounts.allocatable}
        value={amounts.requested}
        aria-label={`${title}: ${summary}, ${tooltip}`}
      />
      <div class="o-track" aria-hidden="true">
        <div
          class={`o-fill${fractions.isOvercommitted ? ' o-over' : ''}`}
          style={{ width: `${(fractions.requested * 100).toFixed(1)}%` }}
        />
        {fractions.used === undefined ? null : (
          <div class="o-used" style={{ width: `${(fractions.used * 100).toFixed(1)}%` }} />
        )}
      </div>
    </div>
  );
}

function CordonButton({ node }: { readonly node: NodeInfo }) {
  const [error, setError] = useState('');
  const label = node.unschedulable ? 'Uncordon' : 'Cordon';
  const toggleCordon = () => {
    const path = `/api/v1/nodes/${encodeURIComponent(node.name)}`;
    patchObject({ path, version: node.version }, cordonPatch(!node.unschedulable)).then(
      () => setError(''),
      (failure: unknown) => setError(messageOf(failure)),
    );
  };
  return (
    <>
      {error === '' ? null : (
        <span class="o-bad" role="alert">
          {error}
        </span>
      )}
      <PermittedButton
        permission={{ verbs: ['patch'], group: '', resource: 'nodes', namespace: '', name: node.name }}
        class="button button-small"
        aria-label={`${label} ${node.name}`}
        title={
          node.unschedulable
            ? 'Allow new pods on this node'
            : 'Stop scheduling new pods on this node. Existing pods keep running'
        }
        onClick={toggleCordon}
      >
        {label}
      </PermittedButton>
    </>
  );
}
