// Small components shared by the views that show API objects.

import { formatAge } from '@kubelab/api/names';
import { pluralize } from '@kubelab/world/helpers';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ApiError, list } from '../api.js';
import { DraftInput } from '../ui/draft-input.js';
import { Notice } from '../ui/notice.js';
import { apiState } from './api-health.js';
import { nowMs } from './clock.js';
import type { FeedState } from './feed.js';
import { podLink } from './links.js';
import { type PodInfo, type PodTone, podTones, toneLabels } from './model/pods.js';

/** Shows an error and advice about it. */
export function ErrorNotice({ error, subject }: { readonly error: Error; readonly subject: string }) {
  return (
    <Notice tone="bad" title={`${subject} could not be read`}>
      {error.message}
      <br />
      {adviceFor(error)}
    </Notice>
  );
}

function adviceFor(error: Error): string {
  if (!(error instanceof ApiError)) return 'The dashboard retries automatically.';
  if (error.code === 401) return "Run './kubelab dashboard' to get a sign-in link.";
  if (error.code === 403) return 'Ask for the required RBAC role, or choose a namespace that you can read.';
  if (error.code === 404) return 'It may have been deleted. Go back to the list.';
  if (error.code === 400 || error.code === 422) return 'Correct the filter.';
  return 'The dashboard retries automatically.';
}

/** Shown together with the previous data while the connection is interrupted. */
export function StaleDataBanner({ state }: { readonly state: FeedState }) {
  if (state.kind !== 'broken') return null;
  return (
    <p class="o-banner" role="status">
      <span class="dot dot-warn" aria-hidden="true" /> Not up to date: {state.error.message}
    </p>
  );
}

export function Spinner({ subject }: { readonly subject: string }) {
  return (
    <div class="loading" role="status" aria-busy="true">
      <span class="visually-hidden">{`Reading ${subject}`}</span>
    </div>
  );
}

/** Returns the names of the namespaces, or undefined if they cannot be listed. */
function useNamespaces(): readonly string[] | undefined {
  const [namespaces, setNamespaces] = useState<readonly string[] | undefined>([]);
  useEffect(() => {
    if (apiState.value === 'unreachable') return setNamespaces(undefined);
    const abortController = new AbortController();
    list(
      '/api/v1/namespaces',
      apiState.value === 'cached' ? { resourceVersion: 0 } : {},
      abortController.signal,
    ).then(
      ({ items }) => setNamespaces(items.map(({ metadata }) => metadata.name)),
      () => abortController.signal.aborted || setNamespaces(undefined),
    );
    return () => abortController.abort();
  }, [apiState.value]);
  return namespaces;
}

/** A namespace dropdown. Falls back to a text field if namespaces cannot be listed. */
export function NamespaceField(props: {
  readonly value: string;
  /** Whether `''`, which stands for all namespaces, can be selected. */
  readonly allowsAll: boolean;
  readonly onChange: (namespace: string) => void;
}) {
  const { value, allowsAll, onChange } = props;
  const namespaces = useNamespaces();
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is one of two
    <label class="o-inline">
      <span>Namespace</span>
      {namespaces === undefined ? (
        <DraftInput placeholder={allowsAll ? 'All' : ''} value={value} onChange={onChange} />
      ) : (
        <select class="input" value={value} onChange={(event) => onChange(event.currentTarget.value)}>
          {allowsAll ? <option value="">All</option> : null}
          {(value === '' || namespaces.includes(value) ? namespaces : [...namespaces, value]).map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      )}
    </label>
  );
}

/** Shows an age that updates itself, without redrawing anything else. */
export function Age({ sinceMs }: { readonly sinceMs: number }) {
  return <>{formatAge(nowMs.value - sinceMs)}</>;
}

/**
 * Shows pods as cells. Each is a link with the colour of its state, and its name is available as a tooltip
 * and for screen readers. Redrawn only when a pod has changed.
 */
export function PodCells({ pods, max = 400 }: { readonly pods: readonly PodInfo[]; readonly max?: number }) {
  const previousPods = useRef(pods);
  if (!areSame(previousPods.current, pods)) previousPods.current = pods;
  const stablePods = previousPods.current;
  return useMemo(
    () => (
      <ul class="o-cells">
        {stablePods.slice(0, max).map((pod) => {
          const label = `${pod.name}: ${pod.status}${pod.restarts > 0 ? `, ${pluralize(pod.restarts, 'restart')}` : ''}`;
          const className = `o-cell o-tone-${pod.tone}`;
          return (
            <li key={pod.key}>
              <a class={className} href={podLink(pod.namespace, pod.name)} title={label}>
                {label}
              </a>
            </li>
          );
        })}
        {stablePods.length > max ? <li class="o-cells-more">and {stablePods.length - max} more</li> : null}
      </ul>
    ),
    [stablePods, max],
  );
}

function areSame(left: readonly PodInfo[], right: readonly PodInfo[]): boolean {
  return left.length === right.length && left.every((pod, index) => pod === right[index]);
}

/** Shows the colour and the number of pods for each simplified pod state (`tone`). */
export function PodStateLegend({ pods }: { readonly pods: readonly PodInfo[] }) {
  const counts = new Map<PodTone, number>();
  for (const { tone } of pods) counts.set(tone, (counts.get(tone) ?? 0) + 1);
  return (
    <ul class="o-legend" aria-label="Pods by state">
      {pods.length === 0 ? null : <li>Pods:</li>}
      {podTones
        .filter((tone) => counts.has(tone))
        .map((tone) => (
          <li key={tone}>
            <span class={`o-cell o-tone-${tone}`} aria-hidden="true" />
            {toneLabels[tone]} <span class="number">{counts.get(tone)}</span>
          </li>
        ))}
    </ul>
  );
}

/** The tabs of a page. Arrow keys move between them, as in the ARIA pattern. */
export function Tabs(props: {
  readonly label: string;
  readonly tabs: readonly { readonly id: string; readonly title: string }[];
  readonly current: string;
  readonly onChange: (id: string) => void;
}) {
  const tabListRef = useRef<HTMLDivElement>(null);
  const onArrowKey = (event: KeyboardEvent) => {
    const step = event.key === 'ArrowRight' ? 1 : event.key === 'ArrowLeft' ? -1 : 0;
    if (step === 0) return;
    event.preventDefault();
    const index = props.tabs.findIndex(({ id }) => id === props.current);
    const nextTab = props.tabs[(index + step + props.tabs.length) % props.tabs.length];
    if (nextTab === undefined) return;
    props.onChange(nextTab.id);
    tabListRef.current?.querySelector<HTMLElement>(`[data-tab="${nextTab.id}"]`)?.focus();
  };
  return (
    <div class="o-tabs" role="tablist" aria-label={props.label} ref={tabListRef} onKeyDown={onArrowKey}>
      {props.tabs.map(({ id, title }) => (
        <button
          type="button"
          role="tab"
          key={id}
          data-tab={id}
          id={`tab-${id}`}
          aria-selected={props.current === id}
          aria-controls="tab-panel"
          tabIndex={props.current === id ? 0 : -1}
          onClick={() => props.onChange(id)}
        >
          {title}
        </button>
      ))}
    </div>
  );
}
