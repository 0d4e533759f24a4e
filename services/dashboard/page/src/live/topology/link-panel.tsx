import type { LinkFault } from '@kubelab/chaos';
import type { MessageRecord } from '@kubelab/telemetry';
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { bytesText, clockText } from '../../model/format.js';
import { groupOf } from '../../model/kinds.js';
import { link as linkTo } from '../../router.js';
import { activeFaults, chaosMessage, inject } from '../chaos/chaos.js';
import { watchEdge } from '../live.js';
import { OwnFaults } from './own-faults.js';
import { SideHead } from './side-head.js';

const recordsMax = 80;
/** New messages are collected and shown at this interval, because nobody could read them faster. */
const showMs = 250;

/** A record with an id as its list key, so that visible rows are reused when new ones arrive. */
interface Shown {
  readonly id: number;
  readonly record: MessageRecord;
}

/** Shows the latest decoded messages of a link in both directions, and offers faults for it. */
export function LinkPanel({ link, close }: { readonly link: string; readonly close: () => void }) {
  const [a = '', b = ''] = link.split('|');
  const kind = useSignal('');
  const held = useSignal(false);
  const records = useSignal<readonly Shown[]>([]);
  useEffect(() => {
    records.value = [];
    let count = 0;
    let waiting: Shown[] = [];
    const stop = watchEdge([a, b], (more) => {
      for (const record of more) waiting.push({ id: count++, record });
      waiting = waiting.slice(-recordsMax);
    });
    const timer = setInterval(() => {
      if (held.value || waiting.length === 0) return;
      records.value = [...records.value, ...waiting].slice(-recordsMax);
      waiting = [];
    }, showMs);
    return () => {
      stop();
      clearInterval(timer);
    };
  }, [link]);
  const wanted = kind.value.toLowerCase();
  const shown = records.value
    .filter(({ record }) => `${record.kind} ${record.key}`.toLowerCase().includes(wanted))
    .toReversed();
  return (
    <>
      <SideHead close={close}>
        {a} <span class="muted">↔</span> {b}
      </SideHead>
      <div class="link-tools">
        <button
          type="button"
          class="button button-small"
          aria-pressed={held.value}
          onClick={() => (held.value = !held.value)}
        >
          {held.value ? 'Continue' : 'Pause'}
        </button>
        <input
          class="input"
          type="search"
          placeholder="Filter: AppendEntries, pods"
          aria-label="Filter messages by kind or key"
          value={kind.value}
          onInput={(event) => (kind.value = event.currentTarget.value)}
        />
      </div>
      <ul class="messages" aria-label={`Messages between ${a} and ${b}`}>
        {shown.length === 0 ? (
          <li class="muted">
            {records.value.length === 0 ? 'There are no messages yet.' : 'No message matches.'}
          </li>
        ) : null}
        {shown.map(({ id, record }) => (
          <Message key={id} record={record} forth={record.from === a} />
        ))}
      </ul>
      <LinkFaults a={a} b={b} />
    </>
  );
}

function Message({ record, forth }: { readonly record: MessageRecord; readonly forth: boolean }) {
  const traceId = record.trace?.endsWith('-01') === true ? record.trace.slice(3, 35) : undefined;
  return (
    <li class={`message message-${groupOf(record.kind)}`}>
      <span class="message-kind">
        <span class="muted" title={`${record.from} to ${record.to}`}>
          {forth ? '→' : '←'}
          <span class="visually-hidden">
            {record.from} to {record.to}
          </span>
        </span>{' '}
        {record.kind}
      </span>
      <span class="message-time number">
        {clockText(record.timeMs)} · {bytesText(record.bytes)}
        {traceId === undefined ? null : (
          <>
            {' · '}
            <a href={linkTo('/traces', traceId)}>trace</a>
          </>
        )}
      </span>
      {record.key === '' ? null : <span class="message-key mono">{record.key}</span>}
    </li>
  );
}

const presets: readonly {
  readonly title: string;
  readonly fault: Omit<LinkFault, 'kind' | 'from' | 'to'>;
}[] = [
  { title: 'Block', fault: { blocked: true } },
  { title: 'Delay 200 ms', fault: { delayMs: 200, jitterMs: 50 } },
  { title: 'Lose 20%', fault: { lossRate: 0.2 } },
  { title: '64 KB/s', fault: { bandwidthBytesPerSecond: 64 * 1024 } },
];

function LinkFaults({ a, b }: { readonly a: string; readonly b: string }) {
  const back = useSignal(false);
  const [from, to] = back.value ? [b, a] : [a, b];
  const mine = activeFaults.value.filter(
    ({ fault }) => fault.kind === 'link' && [fault.from, fault.to].every((end) => end === a || end === b),
  );
  return (
    <div class="actions actions-foot">
      <div class="actions-head">
        <h3>
          Break {from} → {to}
        </h3>
        <button
          type="button"
          class="button button-small"
          onClick={() => (back.value = !back.value)}
          aria-label="Swap the direction"
        >
          ⇄
        </button>
      </div>
      <div class="actions-row">
        {presets.map(({ title, fault }) => (
          <button
            type="button"
            key={title}
            class="button button-danger button-small"
            onClick={() => void inject({ kind: 'link', from, to, ...fault }, `${title} ${from} → ${to}`)}
          >
            {title}
          </button>
        ))}
      </div>
      <OwnFaults faults={mine} />
      <p class="muted" role="status" aria-live="polite">
        {chaosMessage.value}
      </p>
      <a href={`#/chaos?kind=link&from=${from}&to=${to}`}>More options …</a>
    </div>
  );
}
