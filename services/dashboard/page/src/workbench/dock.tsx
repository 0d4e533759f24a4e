import { useComputed, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import './dock.css';
import { Icon } from '../ui/icon.js';
import { useKeys } from '../ui/use-keys.js';
import { Editor } from './editor.js';
import { MessageFilters, MessagesPane } from './messages.js';
import { runningCommand } from './shell.js';
import { openPane, panes, showPane } from './state.js';
import { Terminal } from './terminal.js';

const paneDefinitions = {
  Terminal: { Content: Terminal, key: 'T', icon: 'm5 7 5 5-5 5m8 0h6' },
  Editor: { Content: Editor, key: 'E', icon: 'M4 20l1-4L16 5l3 3L8 19zM14 7l3 3' },
  Messages: { Content: MessagesPane, key: 'M', icon: 'M4 6h16v12H4zM4 7l8 6 8-6' },
};

/**
 * The panel below every view of an in-browser cluster, with tabs for the terminal, the file editor and the
 * message stepper.
 */
export function Dock() {
  const dockRef = useRef<HTMLElement>(null);
  const isTall = useSignal(false);
  const focusRequests = useSignal(0);
  const focusPane = (name: typeof openPane.value) => {
    showPane(name);
    focusRequests.value += 1;
  };
  useLayoutEffect(() => {
    if (focusRequests.value > 0) dockRef.current?.querySelector('textarea')?.focus({ preventScroll: true });
  }, [focusRequests.value]);
  const isEditing = useComputed(() => runningCommand.value?.edit !== undefined).value;
  useEffect(() => {
    if (!isEditing) return undefined;
    focusPane('Editor');
    return () => focusPane('Terminal');
  }, [isEditing]);
  useKeys({ t: () => focusPane('Terminal'), e: () => focusPane('Editor'), m: () => focusPane('Messages') });
  const activePane = openPane.value;
  const Content = activePane === undefined ? undefined : paneDefinitions[activePane].Content;
  return (
    <section
      class={`dock ${isTall.value ? 'dock-tall' : ''}`}
      data-pane={activePane}
      aria-label="Tools"
      ref={dockRef}
    >
      <div class="dock-head">
        {panes.map((name) => (
          <button
            type="button"
            class="dock-tab"
            key={name}
            title={`Key: ${paneDefinitions[name].key}`}
            aria-expanded={activePane === name}
            onClick={() => focusPane(activePane === name ? undefined : name)}
          >
            <Icon path={paneDefinitions[name].icon} size={16} />
            {name}
          </button>
        ))}
        <span class="dock-options">{activePane === 'Messages' ? <MessageFilters /> : null}</span>
        {activePane === undefined ? null : (
          <>
            <button
              type="button"
              class="button button-quiet button-small dock-size"
              onClick={() => (isTall.value = !isTall.value)}
            >
              {isTall.value ? 'Smaller' : 'Larger'}
            </button>
            <button
              type="button"
              class="button button-quiet button-small dock-size"
              onClick={() => showPane(undefined)}
            >
              Hide
            </button>
          </>
        )}
      </div>
      {Content === undefined ? null : <Content />}
    </section>
  );
}
