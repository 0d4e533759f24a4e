// Writes the summary of an incident report from the incident's impact (`effect`) and its steps (timeline
// entries).

import {
  formatTimeSpan,
  missingStepsTexts,
  outcomeText,
  overlapText,
  recoveryStartMs,
} from './incident-text.js';
import type { Incident, RecoveryDelay } from './incidents.js';
import { timelineRows, totalTimerWaitMs } from './timeline.js';

const headings = ['Impact', 'Cause', 'Recovery', 'Next step', 'Caveats', 'Related'] as const;

export interface SummarySection {
  readonly heading: (typeof headings)[number];
  readonly paragraphs: readonly string[];
}

export interface ShortSummary {
  readonly sections: readonly SummarySection[];
  /** The statements that did not fit. */
  readonly rest: readonly SummarySection[];
}

interface Statement {
  readonly heading: SummarySection['heading'];
  readonly text: string;
  /** Statements with 0 are always shown. The others are added in this order while they fit. */
  readonly priority: number;
  /** It continues the previous paragraph. */
  readonly isInline?: boolean;
}

const linesMax = 10;
export const commandsMax = 3;
/** The width of a statement's column, if the width of the display is unknown. */
const widthDefault = 100;

/** Returns the whole summary of an incident report. Empty sections are left out. */
export const summaryOf = (incident: Incident): SummarySection[] => toSections(statementsOf(incident));

/** Returns the most important statements that fit into ten lines, with one line left to mention the rest. */
export function shortSummaryOf(
  incident: Incident,
  countLines = (text: string) => Math.ceil(text.length / widthDefault),
): ShortSummary {
  const statements = statementsOf(incident);
  const fits = (selection: readonly Statement[], limit: number) => {
    const paragraphs = toSections(selection).flatMap((section) => section.paragraphs);
    return (
      paragraphs.reduce((sum, text) => sum + countLines(text), 0) <= limit &&
      selection.filter(({ heading }) => heading === 'Next step').length <= commandsMax
    );
  };
  if (fits(statements, linesMax)) return { sections: toSections(statements), rest: [] };
  let shown = statements.filter(({ priority }) => priority === 0);
  for (const statement of statements.toSorted((a, b) => a.priority - b.priority)) {
    const extended = statements.filter((other) => other === statement || shown.includes(other));
    if (fits(extended, linesMax - 1)) shown = extended;
  }
  return {
    sections: toSections(shown),
    rest: toSections(statements.filter((other) => !shown.includes(other))),
  };
}

function toSections(statements: readonly Statement[]): SummarySection[] {
  return headings.flatMap((heading) => {
    const paragraphs: string[] = [];
    for (const { text, isInline } of statements.filter((statement) => statement.heading === heading))
      paragraphs.push(isInline && paragraphs.length > 0 ? `${paragraphs.pop()} ${text}` : text);
    return paragraphs.length === 0 ? [] : { heading, paragraphs };
  });
}

/** Each list is sorted by importance. `priorities` has those of its first items, and the last one repeats. */
function rank(heading: Statement['heading'], texts: readonly string[], ...priorities: number[]): Statement[] {
  return texts.map((text, index) => ({
    heading,
    text,
    priority: priorities[index] ?? priorities.at(-1) ?? 0,
  }));
}

function statementsOf(incident: Incident): Statement[] {
  const { effect, remedies, overlapping = [] } = incident;
  const incompleteNotes = missingStepsTexts(incident).map((text) => `Incomplete: ${text}.`);
  return [
    ...rank('Impact', effect.impact, 0, 1, 3, 6),
    ...rank('Cause', causeTexts(incident), 0),
    ...recoveryStatements(incident),
    // The cluster needs every repair. A line that begins with "If" is an alternative.
    ...remedies.flatMap((text, index) =>
      rank('Next step', [text], index === 0 ? 0 : text.startsWith('If ') ? 2 : 0.5),
    ),
    ...rank('Caveats', effect.caveats, 1, 5, 7),
    ...rank('Caveats', incompleteNotes, 2, 7),
    ...rank(
      'Related',
      overlapping.map((other) => overlapText(incident, other)),
      5,
      8,
    ),
  ];
}

/**
 * Returns the paragraphs of the Cause section. For an application incident, the reported failure is only the
 * symptom (`app.failing`), so the cause is taken from the earlier steps.
 */
function causeTexts({ effect, steps }: Incident): string[] {
  const symptomStep = steps.find(({ kind }) => kind === 'app.failing');
  const stepsBeforeSymptom = steps.filter(({ number }) => number < (symptomStep?.number ?? 0));
  const changeStep = stepsBeforeSymptom.find(({ kind }) => kind === 'app.changed');
  const findingStep = stepsBeforeSymptom.find(({ kind }) => kind === 'app.affected');
  const isSymptomFirst =
    symptomStep !== undefined && stepsBeforeSymptom.every(({ kind }) => kind.startsWith('app.'));
  if (changeStep === undefined && !isSymptomFirst) return [effect.failure];
  const isChangeConfirmed = steps.some(({ causes }) =>
    causes.some(({ step, inferred }) => step === changeStep?.number && !inferred),
  );
  const texts = [
    ...(isSymptomFirst ? [] : [effect.failure]),
    ...(findingStep === undefined ? [] : [`${findingStep.instance} ${findingStep.text}.`]),
    ...(changeStep === undefined
      ? []
      : [
          `${isChangeConfirmed ? 'Change' : 'Suspected change (inferred)'}: ${changeStep.instance} ${changeStep.text}`,
        ]),
  ];
  return texts.length > 0 ? texts : ['Unknown.'];
}

/** A recovery follows the step or the heal that caused it within this time. */
const causeWithinMs = 1_500;

/** Timers repaired nothing if the main chain had come to rest, and the outage lasted until the heal. */
function timerTexts(incident: Incident): string[] {
  const { recoveredMs, faultPeriods, steps } = incident;
  if (recoveredMs === undefined) return [];
  const rows = timelineRows(incident, { all: true });
  const textsFrom = (startMs: number | undefined): string[] => {
    const waitMs = totalTimerWaitMs(rows, recoveredMs, startMs);
    return waitMs < 1 ? [] : [`Timers account for ${formatTimeSpan(waitMs)}.`];
  };
  const texts = textsFrom(recoveryStartMs(incident));
  const healedMs = faultPeriods?.at(-1)?.toMs ?? Number.POSITIVE_INFINITY;
  if (texts.length === 0 || Math.abs(healedMs - recoveredMs) > causeWithinMs) return texts;
  const endMs = Math.min(healedMs, recoveredMs);
  return steps.some(({ isMain, timeMs }) => isMain && endMs - causeWithinMs < timeMs && timeMs < endMs)
    ? texts
    : ['The outage lasted until the fault was healed.', ...textsFrom(healedMs)];
}

function recoveryStatements(incident: Incident): Statement[] {
  const { open, title, notes, delays = [] } = incident;
  const outcome = outcomeText(incident).replace(/^./, (letter) => letter.toUpperCase());
  const openProblems = open.filter((text) => text !== title);
  const openText = `${incident.isStale ? 'Last seen' : 'Still open'}: ${openProblems.join('; ')}.`;
  const sentences = [
    ...rank('Recovery', [`${outcome}.`], 0),
    ...rank('Recovery', delays.map(delayText), 2, 7),
    ...rank('Recovery', timerTexts(incident), 4),
    ...rank('Recovery', notes, 2, 4, 7),
  ];
  return [
    ...sentences.map((statement) => ({ ...statement, isInline: true })),
    ...rank('Recovery', openProblems.length === 0 ? [] : [openText], 1),
  ];
}

function delayText({ fromMs, toMs, reason, incident }: RecoveryDelay): string {
  const cause = incident === undefined ? 'Another incident' : `Incident ${incident.id} (${incident.title})`;
  const effect =
    toMs === undefined
      ? 'is blocking the recovery'
      : `blocked the recovery for ${formatTimeSpan(toMs - fromMs)}`;
  return `${cause} ${effect}: ${reason}.`;
}
