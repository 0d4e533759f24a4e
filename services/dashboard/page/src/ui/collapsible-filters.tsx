import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { isPhone } from './phone.js';

/** On a phone, hides a view's filters behind a button, so that the results are on the first screen. */
export function CollapsibleFilters(props: {
  /** The value of each filter. The button counts those that are set. */
  readonly values: readonly unknown[];
  readonly children: ComponentChildren;
}) {
  const [isOpen, setOpen] = useState(false);
  const activeCount = props.values.filter(Boolean).length;
  return (
    <>
      {isPhone.value ? (
        <button
          type="button"
          class="button button-small"
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          Filters{activeCount === 0 ? '' : ` (${activeCount})`}{' '}
          <span aria-hidden="true">{isOpen ? '▾' : '▸'}</span>
        </button>
      ) : null}
      <div class="filters" hidden={isPhone.value && !isOpen}>
        {props.children}
      </div>
    </>
  );
}
