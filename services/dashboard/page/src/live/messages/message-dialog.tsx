import {
  formatBodyLines,
  type ListedMessage,
  type MessageWithBody,
  type OpenedMessage,
} from '@kubelab/telemetry/contents';
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import './messages.css';
import { ApiError, requestJson } from '../../api.js';
import { bytesText, clockText, durationText } from '../../model/format.js';
import { poll } from '../../objects/clock.js';
import { link } from '../../router.js';

const refreshMs = 500;
/** The minimum number of polls. Other components report the response and the diff a little later. */
const pollsMin = 3;

export interface MessageRef extends Pick<ListedMessage, 'from' | 'to' | 'kind' | 'key' | 'timeMs'> {
  readonly id?: number;
}

function useMessageDetails(messageRef: MessageRef) {
  const details = useSignal<OpenedMessage | undefined>(undefined);
  const error = useSignal('');
  useEffect(() => {
    let pollCount = 0;
    return poll(async () => {
      const previousDetails = details.peek();
      const awaitsResponse =
        previousDetails?.expectsAnswer === true &&
        previousDetails.answer === undefined &&
        error.peek() === '';
      pollCount += 1;
      if (pollCount > pollsMin && !awaitsResponse) return;
      try {
        details.value = await requestJson<OpenedMessage>('/dashboard/message', {
          method: 'POST',
          body: messageRef,
        });
      } catch (failure) {
        if (!(failure instanceof ApiError || failure instanceof TypeError)) throw failure;
        if (pollCount >= pollsMin) error.value = failure.message;
      }
    }, refreshMs);
  }, [messageRef]);
  return { details: details.value, error: error.value };
}

/**
 * Shows an RPC message between two components, with its purpose, its content, its response and a diff of each
 * object that it changed.
 */
export function MessageDialog({
  messageRef,
  close,
}: {
  readonly messageRef: MessageRef;
  readonly close: () => void;
}) {
  const dialogRef = useRef<HTMLDialogElement>(null);
  useEffect(() => dialogRef.current?.showModal(), []);
  const { details, error } = useMessageDetails(messageRef);
  const { from, to, kind, key, timeMs } = details ?? messageRef;
  // `trace` is a W3C traceparent. The suffix -01 marks a sampled trace.
  const traceId = details?.trace?.endsWith('-01') === true ? details.trace.slice(3, 35) : undefined;
  return (
    <dialog ref={dialogRef} class="card opened" aria-label="Message" onClose={close}>
      <header>
        <h2>
          {kind} <span class="mono muted">{key}</span>
        </h2>
        <button
          type="button"
          class="button button-quiet"
          aria-label="Close the message"
          onClick={() => dialogRef.current?.close()}
        >
          ✕
        </button>
      </header>
      <p class="muted">
        {from} → {to} at {clockText(timeMs)}{' '}
        {traceId === undefined ? null : (
          <a href={link('/traces', traceId)} onClick={close}>
            Its trace
          </a>
        )}
      </p>
      {details === undefined ? (
        <p role="status">{error === '' ? 'Opening …' : `The message could not be opened: ${error}.`}</p>
      ) : (
        <MessageContents message={details} />
      )}
    </dialog>
  );
}

function MessageContents({ message }: { readonly message: OpenedMessage }) {
  const { purpose, writes, answer, expectsAnswer, body } = message;
  return (
    <>
      <p class="opened-purpose">{purpose}</p>
      {writes.map(({ object, revision, changes }) => (
        <section class="opened-difference" key={revision}>
          <h3>
            Difference in {object} <span class="muted">revision {revision}</span>
          </h3>
          <pre>{changes.join('\n')}</pre>
        </section>
      ))}
      <div class="opened-parts">
        <MessageBody title="Content" part={message} />
        {answer === undefined ? null : (
          <MessageBody
            title={`Response after ${answer.afterMs < 1 ? 'less than 1 ms' : durationText(answer.afterMs)}`}
            part={answer}
          />
        )}
        {answer === undefined && expectsAnswer && body !== undefined ? (
          <h3>No response was recorded</h3>
        ) : null}
      </div>
      {JSON.stringify(message).includes('(hidden') ? (
        <p class="muted">(hidden) replaces a value that may be secret. Such values are never captured.</p>
      ) : null}
    </>
  );
}

function MessageBody({ title, part }: { readonly title: string; readonly part: MessageWithBody }) {
  return (
    <section>
      <h3>
        {title} <span class="muted">{bytesText(part.bytes)}</span>
      </h3>
      {part.body === undefined ? (
        <p class="muted">
          The content of this message is not available. Contents are captured only while the topology is open
          with “Capture contents” selected, and only the most recent are kept.
        </p>
      ) : (
        <pre>
          {formatBodyLines(part.body).map((line, index) => {
            // Match the leading `key:` of the line, which is shown in bold.
            const [keyPrefix = ''] = /^[- ]*[^\s"(]+:(?= |$)/.exec(line) ?? [];
            return (
              <span key={index}>
                <b>{keyPrefix}</b>
                {`${line.slice(keyPrefix.length)}\n`}
              </span>
            );
          })}
        </pre>
      )}
    </section>
  );
}
