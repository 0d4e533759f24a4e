import { splitComment } from '@kubelab/chaos';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { browserCluster } from '../tab/browser-cluster.js';
import { copyText } from '../ui/clipboard.js';
import { guidePath } from './open-guide.js';
import {
  clickedSteps,
  guideTools,
  outputOf,
  runsOf,
  type Step,
  type StepState,
  shownSteps,
  stateOf,
} from './steps.js';

/** The button's label for each state of a step, which is one command on a page of a guide. */
const actionLabels: Readonly<Record<StepState, string>> = {
  open: 'Run',
  running: 'Running…',
  done: '✓ Done',
  missed: 'Try again',
};

/**
 * A shell command in a chapter, lab or exercise. A click runs it in the terminal of the in-browser cluster.
 * Without a terminal, a click copies it.
 */
export function Command(props: {
  readonly text: string;
  readonly copyOnly?: boolean;
  /** Distinguishes the pages of a lab, which share one path. */
  readonly lesson?: number;
}) {
  const { text, copyOnly = false, lesson = 0 } = props;
  if (copyOnly || browserCluster.value === undefined) return <CopyButton text={text} />;
  return <RunButton text={text} page={`${guidePath.value} ${lesson}`} />;
}

function CopyButton({ text }: { readonly text: string }) {
  const [actionLabel, setActionLabel] = useState('Copy');
  const copy = async (button: HTMLElement) => {
    if (await copyText(splitComment(text).line)) return setActionLabel('Copied');
    getSelection()?.selectAllChildren(button.querySelector('span') ?? button);
    setActionLabel('Press Ctrl+C');
  };
  return (
    <button type="button" class="command" onClick={(event) => void copy(event.currentTarget)}>
      <CommandLabel text={text} actionLabel={actionLabel} />
    </button>
  );
}

/**
 * Runs the command on click. Also renders the output below the button, for phone screens that have no room
 * for the terminal.
 */
function RunButton({ page, text }: Step) {
  const step = useMemo(() => ({ page, text }), [page, text]);
  useLayoutEffect(() => {
    shownSteps.value = [...shownSteps.value, step];
    return () => {
      shownSteps.value = shownSteps.value.filter((other) => other !== step);
      clickedSteps.delete(step);
    };
  }, [step]);
  const state = stateOf(step);
  const latestRun = runsOf(step).at(-1);
  const outputRef = useRef<HTMLPreElement>(null);
  const wasClicked = useRef(false);
  useLayoutEffect(() => {
    if (wasClicked.current) outputRef.current?.scrollIntoView({ block: 'nearest' });
  }, [state]);
  const runCommand = () => {
    wasClicked.current = true;
    clickedSteps.add(step);
    guideTools.value?.run(splitComment(text).line);
  };
  return (
    <>
      <button
        type="button"
        class="command"
        data-state={state}
        disabled={guideTools.value === undefined}
        onClick={runCommand}
      >
        <CommandLabel text={text} actionLabel={actionLabels[state]} />
      </button>
      {latestRun === undefined || latestRun.output.length === 0 ? null : (
        <pre class="command-output" ref={outputRef}>
          {outputOf(latestRun)}
        </pre>
      )}
    </>
  );
}

function CommandLabel({ text, actionLabel }: { readonly text: string; readonly actionLabel: string }) {
  const { line, comment } = splitComment(text);
  return (
    <>
      <code>
        <UnbreakableWords text={line} />
        {comment === '' ? null : <span class="command-comment">{comment}</span>}
      </code>
      <span class="command-action" aria-live="polite">
        {actionLabel}
      </span>
    </>
  );
}

/** Keeps a line from breaking at the hyphens of a flag. */
function UnbreakableWords({ text }: { readonly text: string }) {
  return (
    <span>
      {text.split(/(\S+)/).map((part, index) =>
        index % 2 === 0 ? (
          part
        ) : (
          <span class="command-word" key={index}>
            {part}
          </span>
        ),
      )}
    </span>
  );
}
