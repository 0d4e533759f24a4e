import type { ComponentChildren } from 'preact';

/** The title of the panel next to the diagram, with the button that closes it. */
export function SidePanelHeader(props: { readonly children: ComponentChildren; readonly close: () => void }) {
  return (
    <div class="side-head">
      <h2>{props.children}</h2>
      <button
        type="button"
        class="button button-quiet button-small"
        onClick={props.close}
        aria-label="Close the details"
      >
        ✕
      </button>
    </div>
  );
}
