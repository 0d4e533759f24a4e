import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { focusPrompt, Prompt } from './prompt.js';
import { queued, running, transcript } from './shell.js';
import { attempt, cluster, isPaused } from './state.js';

/** New output scrolls the transcript, unless the reader is further from its end than this. */
const followPixels = 40;
/** Output that is complete within this time could not be read as it came, so it is shown from its top. */
const burstMs = 700;

/**
 * Commands print lines and need no tty. So the terminal is text and a field, with the browser's own
 * selection, paste, screen reader and phone keyboard.
 */
export function Terminal() {
  const screen = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    isAtEnd.current = true;
  }, [transcript.value.at(-1)?.id, queued.value]);
  useLayoutEffect(() => {
    if (isAtEnd.current) screen.current?.scrollTo({ top: screen.current.scrollHeight });
  });
  const last = transcript.value.at(-1);
  const outputSinceMs = useMemo(() => performance.now(), [last?.id, last?.output.length === 0]);
  useLayoutEffect(() => {
    const box = screen.current;
    if (box === null || last?.code === undefined || performance.now() - outputSinceMs > burstMs) return;
    const run = box.querySelector('.transcript-run:last-of-type') ?? box;
    const top = run.getBoundingClientRect().top - box.getBoundingClientRect().top;
    if (top >= 0) return;
    box.scrollBy({ top });
    isAtEnd.current = false;
  }, [last?.id, last?.code]);
  return (
    <div class="terminal-pane mono">
      <div
        class="transcript"
        role="log"
        aria-label="Output"
        ref={screen}
        onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
          isAtEnd.current = scrollHeight - scrollTop - clientHeight < followPixels;
        }}
        onPointerUp={({ pointerType }) => {
          if (pointerType === 'mouse' && getSelection()?.type !== 'Range') focusPrompt();
        }}
      >
        <p class="muted">
          Try “kubectl get pods” or “help”. Tab: complete, ↑: history, Ctrl+C: interrupt, Esc: leave.
        </p>
        {transcript.value.map(({ id, line, output, code }) => (
          <div class="transcript-run" key={id} data-code={code}>
            <p class="transcript-line">{line}</p>
            <pre>
              {output.map(({ stream, text }, at) => (
                <span key={at} class={`transcript-${stream}`}>
                  {text}
                </span>
              ))}
            </pre>
          </div>
        ))}
        {queued.value.map((line, at) => (
          <p class="transcript-line muted" key={at}>
            {line} (queued)
          </p>
        ))}
        {running.value !== undefined && isPaused.value ? (
          <p class="transcript-paused">
            The cluster is paused, so this command waits.{' '}
            <button type="button" class="button button-small" onClick={() => attempt(cluster().resume())}>
              Let it run
            </button>
          </p>
        ) : null}
      </div>
      <Prompt />
    </div>
  );
}
