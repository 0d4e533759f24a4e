// Formats the terminal output of the `kubelab exercise` commands.

import type { ExerciseCheck, ExerciseList } from '@kubelab/chaos';
import { columns, styled, type Terminal } from '@kubelab/terminal';
import { wrapText } from '../../host/words.js';

const widthMax = 100;

/** Wraps the paragraphs of a text. */
export function wrapParagraphs(terminal: Terminal, text: string): string[] {
  const width = Math.min(widthMax, terminal.columns ?? widthMax);
  return text.split('\n').flatMap((paragraph) => wrapText(paragraph, width));
}

/**
 * Lists the exercises. `open` is the exercise in progress, and `solved` has the names of those already
 * solved.
 */
export function formatExerciseTable({ exercises, solved, open }: ExerciseList): string[] {
  // An exercise that was started from a file may be missing from the list, and then gets an extra row.
  const isListComplete = open === undefined || exercises.some(({ name }) => name === open.name);
  const rows = (isListComplete ? exercises : [...exercises, open]).map(
    ({ name, level, topic, title, runsInTab }) => {
      const states = [...(name === open?.name ? ['open'] : []), ...(solved.includes(name) ? ['solved'] : [])];
      return [
        name,
        `${level}`,
        topic,
        states.join(',') || '-',
        runsInTab ? title : `${title} (not available in a browser tab)`,
      ];
    },
  );
  return columns([['NAME', 'LEVEL', 'TOPIC', 'STATE', 'TITLE'], ...rows]);
}

export function formatGoalResults(terminal: Terminal, goals: ExerciseCheck['goals']): string[] {
  return goals.flatMap(({ text, met, saw: observation }) =>
    met
      ? [`${styled(terminal, 'green', 'ok')}       ${text}`]
      : [
          `${styled(terminal, 'red', 'not yet')}  ${text}`,
          `         ${styled(terminal, 'dim', observation === undefined ? '' : `Found: ${observation}`)}`,
        ],
  );
}
