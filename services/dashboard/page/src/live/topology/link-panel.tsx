import type { LinkFault } from '@kubelab/chaos';
import type { ListedMessage } from '@kubelab/telemetry/contents';
import { type Signal, signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { bytesText, clockText } from '../../model/format.js';
import { messageGroupOf } from '../../model/message-groups.js';
import { filterMessages, formatRow, mergeMessages } from '../../model/message-rows.js';
import { route, setQuery } from '../../router.js';
import { Checkbox } from '../../ui/checkbox.js';
import { Segments } from '../../ui/segments.js';
import { ActiveFaults } from '../chaos/active-faults.js';
import { activeFaults, injectFault } from '../chaos/chaos.js';
import { chaosMessage } from '../chaos/chaos-message.js';
import { watchEdge } from '../live.js';
import { isCaptureAllowed, setCaptureAllowed } from '../messages/capture.js';
import { MessageDialog } from '../messages/message-dialog.js';
import { lazyComponent } from './lazy-component.js';
import { SidePanelHeader } from './side-panel-header.js';

const LiveLinkTraffic = lazyComponent(
  async () => (await import('../../traffic/link-traffic.js')).LiveLinkTraffic,
);

/** New messages are collected and shown at this interval, because nobody could read them faster. */
const renderIntervalMs = 250;

/** Follows the messages of a link, latest first. */
function useMessages(linkEnds: readonly [string, string], isFrozen: () => boolean): readonly ListedMessage[] {
  const visibleMessages = useSignal<readonly ListedMessage[]>([]);
  useEffect(() => {
    let receivedMessages = visibleMessages.peek();
    const stopWatching = watchEdge(linkEnds, (newMessages) => {
      receivedMessages = mergeMessages(receivedMessages, newMessages);
    });
    const timer = setInterval(() => {
      if (!isFrozen() || visibleMessages.peek().length === 0) visibleMessages.value = receivedMessages;
    }, renderIntervalMs);
    return () => {
      stopWatching();
      clearInterval(timer);
    };
  }, [linkEnds.join()]);
  return visibleMessages.value;
}

const partTitles = [
  ['traffic', 'Traffic'],
  ['messages', 'Recent messages'],
  ['faults', 'Faults'],
] as const;
/** This is module state, so that the panel of the next link shows the same part. */
const selectedPart = signal<(typeof partTitles)[number][0]>('traffic');

/**
 * Shows the traffic counts or the messages between two components, and offers network faults. `link` has the
 * form `A|B`. `NAME|*` stands for all links of a component.
 */
export function LinkPanel({ link, close }: { readonly link: string; readonly close: () => void }) {
  const [a = '', b = ''] = link.split('|');
  const filterText = useSignal('');
  const urlFilter = route.value.query.get('filter');
  useEffect(() => {
    if (urlFilter === null) return;
    filterText.value = urlFilter;
    selectedPart.value = 'messages';
    // Remove the filter from the URL, so that it does not apply to the next panel that opens.
    setQuery({ filter: undefined });
  }, [urlFilter]);
  // A fault needs both ends of a link.
  const titles = partTitles.filter(([name]) => name !== 'faults' || b !== '*');
  const part = titles.some(([name]) => name === selectedPart.value) ? selectedPart.value : 'traffic';
  return (
    <>
      <SidePanelHeader close={close}>
        {a} <span class="muted">↔</span> {b === '*' ? 'all' : b}
      </SidePanelHeader>
      <div class="link-tools">
        <Segments
          label="What is shown"
          titles={titles}
          value={part}
          onChange={(name) => (selectedPart.value = name)}
        />
      </div>
      {part === 'traffic' ? <LiveLinkTraffic link={link} /> : null}
      {part === 'messages' ? <LinkMessages a={a} b={b} filterText={filterText} /> : null}
      {part === 'faults' ? <LinkFaults a={a} b={b} /> : null}
    </>
  );
}

function LinkMessages(props: {
  readonly a: string;
  readonly b: string;
  readonly filterText: Signal<string>;
}) {
  const { a, b, filterText } = props;
  const isPaused = useSignal(false);
  const selectedMessage = useSignal<ListedMessage | undefined>(undefined);
  const listRef = useRef<HTMLUListElement>(null);
  // The rows stop updating while hovered, so that a click hits the intended one.
  const records = useMessages(
    [a, b],
    () =>
      isPaused.peek() ||
      selectedMessage.peek() !== undefined ||
      (matchMedia('(hover)').matches && listRef.current?.matches(':hover') === true),
  );
  const visibleMessages = filterMessages(records, filterText.value);
  return (
    <>
      <div class="link-tools">
        <button
          type="button"
          class="button button-small"
          aria-pressed={isPaused.value}
          onClick={() => (isPaused.value = !isPaused.value)}
        >
          {isPaused.value ? 'Continue' : 'Pause'}
        </button>
        <input
          class="input"
          type="search"
          placeholder="Filter: binding, web"
          aria-label="Filter messages by kind or key"
          value={filterText.value}
          onInput={(event) => (filterText.value = event.currentTarget.value)}
        />
        <Checkbox
          label="Capture contents, without secrets"
          checked={isCaptureAllowed.value}
          onChange={setCaptureAllowed}
        />
      </div>
      <ul ref={listRef} class="messages" aria-label={`Messages between ${a} and ${b}`}>
        {visibleMessages.length === 0 ? (
          <li class="muted">{records.length === 0 ? 'There are no messages yet.' : 'No message matches.'}</li>
        ) : null}
        {visibleMessages.map((record) => (
          <MessageRow
            key={record.id}
            record={record}
            ends={[a, b]}
            onOpen={() => (selectedMessage.value = record)}
          />
        ))}
      </ul>
      {selectedMessage.value && (
        <MessageDialog messageRef={selectedMessage.value} close={() => (selectedMessage.value = undefined)} />
      )}
    </>
  );
}

function MessageRow(props: {
  readonly record: ListedMessage;
  readonly ends: readonly [string, string];
  readonly onOpen: () => void;
}) {
  const { from, to, kind, timeMs, bytes } = props.record;
  const [a, b] = props.ends;
  const { title, subject } = formatRow(props.record);
  return (
    <li>
      <button
        type="button"
        class={`message message-${messageGroupOf(props.record)}`}
        title={`${kind} from ${from} to ${to}. Click to open it`}
        onClick={props.onOpen}
      >
        <span class="message-kind">
          <span class="muted">{from === a ? '→' : '←'}</span> {title}
        </span>
        <span class="message-time number">{clockText(timeMs)}</span>
        <span class="message-key">
          <span class="mono">{subject}</span>{' '}
          <span class="muted">{b !== '*' ? bytesText(bytes) : from === a ? `to ${to}` : `from ${from}`}</span>
        </span>
      </button>
    </li>
  );
}

const faultPresets: readonly {
  readonly title: string;
  readonly fault: Omit<LinkFault, 'kind' | 'from' | 'to'>;
}[] = [
  { title: 'Block', fault: { blocked: true } },
  { title: 'Delay 200 ms', fault: { delayMs: 200, jitterMs: 50 } },
  { title: 'Lose 20%', fault: { lossRate: 0.2 } },
  { title: '64 KB/s', fault: { bandwidthBytesPerSecond: 64 * 1024 } },
];

function LinkFaults({ a, b }: { readonly a: string; readonly b: string }) {
  const isReversed = useSignal(false);
  const [from, to] = isReversed.value ? [b, a] : [a, b];
  const linkFaults = activeFaults.value.filter(
    ({ fault }) => fault.kind === 'link' && [fault.from, fault.to].every((end) => end === a || end === b),
  );
  return (
    <div class="actions">
      <div class="actions-head">
        <h3>
          Break {from} → {to}
        </h3>
        <button
          type="button"
          class="button button-small"
          onClick={() => (isReversed.value = !isReversed.value)}
          aria-label="Swap the direction"
        >
          ⇄
        </button>
      </div>
      <div class="actions-row">
        {faultPresets.map(({ title, fault }) => (
          <button
            type="button"
            key={title}
            class="button button-danger button-small"
            onClick={() => void injectFault({ kind: 'link', from, to, ...fault }, `${title} ${from} → ${to}`)}
          >
            {title}
          </button>
        ))}
      </div>
      <ActiveFaults faults={linkFaults} />
      <p class="muted" role="status" aria-live="polite">
        {chaosMessage.value}
      </p>
      <a href={`#/chaos?kind=link&from=${from}&to=${to}`}>More options …</a>
    </div>
  );
}
