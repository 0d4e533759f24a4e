import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { focusPrompt, Prompt } from './prompt.js';
import { queuedCommands, runningCommand, transcript } from './shell.js';
import { getCluster, isPaused, showErrorOnFailure } from './state.js';

/** The terminal scrolls to new output only while the user is within this distance of the bottom. */
const autoScrollPixels = 40;
/**
 * If a command prints all its output within this time, the terminal scrolls to the start of that output,
 * which the user has had no time to read.
 */
const burstMs = 700;

/**
 * The terminal of the in-browser cluster. Its commands need no TTY, so it uses plain text and an input field
 * instead of a terminal emulator. Selection, paste, screen readers and phone keyboards therefore work
 * natively.
 */
export function Terminal() {
  const transcriptRef = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    isAtEnd.current = true;
  }, [transcript.value.at(-1)?.id, queuedCommands.value]);
  useLayoutEffect(() => {
    if (isAtEnd.current) transcriptRef.current?.scrollTo({ top: transcriptRef.current.scrollHeight });
  });
  const lastRun = transcript.value.at(-1);
  const outputStartedAtMs = useMemo(() => performance.now(), [lastRun?.id, lastRun?.output.length === 0]);
  useLayoutEffect(() => {
    const container = transcriptRef.current;
    if (
      container === null ||
      lastRun?.exitCode === undefined ||
      performance.now() - outputStartedAtMs > burstMs
    )
      return;
    const lastRunElement = container.querySelector('.transcript-run:last-of-type') ?? container;
    const top = lastRunElement.getBoundingClientRect().top - container.getBoundingClientRect().top;
    if (top >= 0) return;
    container.scrollBy({ top });
    isAtEnd.current = false;
  }, [lastRun?.id, lastRun?.exitCode]);
  return (
    <div class="terminal-pane mono">
      <div
        class="transcript"
        role="log"
        aria-label="Output"
        ref={transcriptRef}
        onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
          isAtEnd.current = scrollHeight - scrollTop - clientHeight < autoScrollPixels;
        }}
        onPointerUp={({ pointerType }) => {
          if (pointerType === 'mouse' && getSelection()?.type !== 'Range') focusPrompt();
        }}
      >
        <p class="muted">
          Try “kubectl get pods” or “help”. Tab: complete, ↑: history, Ctrl+C: interrupt, Esc: leave.
        </p>
        {transcript.value.map(({ id, line, output, exitCode }) => (
          <div class="transcript-run" key={id} data-code={exitCode}>
            <p class="transcript-line">{line}</p>
            <pre>
              {output.map(({ stream, text }, index) => (
                <span key={index} class={`transcript-${stream}`}>
                  {text}
                </span>
              ))}
            </pre>
          </div>
        ))}
        {queuedCommands.value.map((line, index) => (
          <p class="transcript-line muted" key={index}>
            {line} (queued)
          </p>
        ))}
        {runningCommand.value !== undefined && isPaused.value ? (
          <p class="transcript-paused">
            The cluster is paused, so this command waits.{' '}
            <button
              type="button"
              class="button button-small"
              onClick={() => showErrorOnFailure(getCluster().resume())}
            >
              Let it run
            </button>
          </p>
        ) : null}
      </div>
      <Prompt />
    </div>
  );
}
