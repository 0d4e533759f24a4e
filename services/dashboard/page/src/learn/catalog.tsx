import type { ComponentChildren } from 'preact';
import './catalog.css';
import TopologyView from '../live/topology/topology-view.js';
import { isGuideRoute } from './open-guide.js';

/**
 * The layout shared by the lists of chapters, labs and exercises. While a list item is open, shows the
 * topology diagram instead.
 */
export function Catalog(props: {
  readonly title: string;
  readonly intro: string;
  readonly children: ComponentChildren;
}) {
  if (isGuideRoute.value) return <TopologyView />;
  return (
    <div class="catalog">
      <header>
        <h1>{props.title}</h1>
        <p class="catalog-lead">{props.intro}</p>
      </header>
      {props.children}
    </div>
  );
}

export interface CatalogEntry {
  readonly href: string;
  readonly title: string;
  readonly text: ComponentChildren;
  readonly isDone: boolean;
  readonly badges?: ComponentChildren;
}

export function CatalogEntries(props: {
  readonly entries: readonly CatalogEntry[];
  /** The label of a completed entry, such as "read" or "solved". */
  readonly doneLabel: string;
  readonly onReset: () => void;
}) {
  const { entries, doneLabel } = props;
  const doneCount = entries.filter(({ isDone }) => isDone).length;
  const confirmReset = () => {
    if (confirm('Reset your progress in this list?')) props.onReset();
  };
  return (
    <>
      <p class="catalog-progress">
        <progress value={doneCount} max={entries.length} aria-label="Progress" />
        <span class="number">
          {doneCount} of {entries.length} {doneLabel}
        </span>
        {doneCount === 0 ? null : (
          <button type="button" class="button button-quiet button-small" onClick={confirmReset}>
            Reset progress
          </button>
        )}
      </p>
      <ol class="entries">
        {entries.map(({ href, title, text, isDone, badges }, index) => (
          <li key={href}>
            <a class={`card entry ${isDone ? 'entry-done' : ''}`} href={href}>
              <span class="entry-number number" aria-hidden="true">
                {isDone ? '✓' : index + 1}
              </span>
              <h2>{title}</h2>
              <p>{text}</p>
              <span class="entry-badges">
                {isDone ? <span class="badge badge-good">{doneLabel}</span> : null}
                {badges}
              </span>
            </a>
          </li>
        ))}
      </ol>
    </>
  );
}
