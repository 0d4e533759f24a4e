import { useEffect, useRef } from 'preact/hooks';
import { buildStepRows, type LabRun, type StepRow } from './model/lab-slides.js';

/**
 * Lists the lab steps with the given numbers, as one sentence each. Routine checks that have passed are
 * collapsed.
 */
export function LabSteps({
  stepNumbers,
  run,
}: {
  readonly stepNumbers: readonly number[];
  readonly run: LabRun;
}) {
  const listRef = useRef<HTMLOListElement>(null);
  useEffect(() => {
    listRef.current?.querySelector('.lab-running')?.scrollIntoView({ block: 'nearest' });
  }, [stepNumbers.length]);
  const { visibleRows, collapsedRows } = buildStepRows(run, stepNumbers);
  return (
    <>
      <ol class="lab-steps" aria-live="polite" ref={listRef}>
        {visibleRows.map((row) => (
          <StepItem key={row.number} row={row} />
        ))}
      </ol>
      {collapsedRows.length === 0 ? null : (
        <details class="lab-checks">
          <summary>
            {collapsedRows.length === 1 ? '1 check passed' : `${collapsedRows.length} checks passed`}
          </summary>
          <ol class="lab-steps">
            {collapsedRows.map((row) => (
              <StepItem key={row.number} row={row} />
            ))}
          </ol>
        </details>
      )}
    </>
  );
}

function StepItem({ row: { state, sentence, error } }: { readonly row: StepRow }) {
  return (
    <li class={`lab-step lab-${state}`}>
      <span class="lab-mark" aria-hidden="true" />
      <span>
        {sentence}
        <span class="visually-hidden"> ({state})</span>
        {error === undefined ? null : <span class="lab-error muted">{error}</span>}
      </span>
    </li>
  );
}
