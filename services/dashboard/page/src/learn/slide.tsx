import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { useKeys } from '../ui/use-keys.js';
import { pendingSteps } from './steps.js';

/** One page of a guide. Its text scrolls, and its buttons stay visible. */
export function Slide(props: {
  readonly title: string;
  /** A small line above the title. */
  readonly overline?: string | undefined;
  /** The text scrolls back to the top when this changes. */
  readonly page: number;
  readonly children: ComponentChildren;
  readonly footer: ComponentChildren;
}) {
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so it must be reachable by keys. */}
      <article class="slide prose" key={props.page} tabIndex={0}>
        <h2>
          {props.overline === undefined ? null : <span class="slide-above">{props.overline}</span>}
          {props.title}
        </h2>
        {props.children}
      </article>
      <footer class="slide-foot">{props.footer}</footer>
    </>
  );
}

/** Shows the page number, and how many of the page's commands are not done yet. */
export function PageIndicator({ page, pageCount }: { readonly page: number; readonly pageCount: number }) {
  const { length: pendingCount } = pendingSteps.value;
  return (
    <>
      {page} / {pageCount}
      {pendingCount === 0 ? null : <strong class="slide-open"> · {pendingCount} to run</strong>}
    </>
  );
}

/**
 * Back and Next buttons. Also handles the arrow keys, and Page Up and Page Down, which presentation remotes
 * send.
 */
export function Pager(props: {
  readonly onBack: (() => void) | undefined;
  readonly onNext: (() => void) | undefined;
  readonly nextLabel?: string;
  readonly children?: ComponentChildren;
}) {
  const { onBack, onNext, nextLabel = 'Next' } = props;
  useKeys({ ArrowLeft: onBack, PageUp: onBack, ArrowRight: onNext, PageDown: onNext });
  return (
    <>
      <button
        type="button"
        class="button"
        title="Left arrow or Page Up"
        disabled={onBack === undefined}
        onClick={onBack}
      >
        <span aria-hidden="true">←</span> Back
      </button>
      <span class="slide-place muted number">{props.children}</span>
      <button
        type="button"
        class="button button-primary"
        title="Right arrow or Page Down"
        disabled={onNext === undefined}
        onClick={onNext}
      >
        {nextLabel} <span aria-hidden="true">→</span>
      </button>
    </>
  );
}

/**
 * A message box that appears on an already open slide. The box scrolls into view, and screen readers announce
 * it.
 */
export function Callout(props: { readonly class?: string; readonly children: ComponentChildren }) {
  const boxRef = useRef<HTMLDivElement>(null);
  useEffect(() => {
    boxRef.current?.scrollIntoView({ block: 'nearest' });
  }, []);
  return (
    <div class={`callout ${props.class ?? ''}`} role="status" ref={boxRef}>
      {props.children}
    </div>
  );
}
