// Writes the summary of an incident report from the incident's impact (`effect`) and its steps (timeline
// entries).

import { formatTimeSpan, missingStepsTexts, outcomeText } from './incident-text.js';
import type { Incident, RecoveryDelay } from './incidents.js';
import { timelineRows, totalTimerWaitMs } from './timeline.js';

export interface SummarySection {
  readonly heading: 'Impact' | 'Cause' | 'Recovery' | 'Next step' | 'Caveats';
  readonly paragraphs: readonly string[];
}

/** Returns the summary sections at the top of an incident report. Empty sections are left out. */
export function summaryOf(incident: Incident): SummarySection[] {
  const { effect, remedies = [] } = incident;
  const incompleteNotes = missingStepsTexts(incident).map((text) => `Incomplete: ${text}.`);
  // Incidents from earlier releases lack `impact`, and have only the single paragraph `noticed`.
  const sections: SummarySection[] = [
    { heading: 'Impact', paragraphs: effect?.impact ?? [effect?.noticed ?? 'Unknown.'] },
    { heading: 'Cause', paragraphs: causeTexts(incident) },
    { heading: 'Recovery', paragraphs: recoveryTexts(incident) },
    { heading: 'Next step', paragraphs: remedies },
    { heading: 'Caveats', paragraphs: [...(effect?.caveats ?? []), ...incompleteNotes] },
  ];
  return sections.filter(({ paragraphs }) => paragraphs.length > 0);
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
  const failureTexts = effect === undefined ? [] : [effect.failure];
  const isSymptomFirst =
    symptomStep !== undefined && stepsBeforeSymptom.every(({ kind }) => kind.startsWith('app.'));
  if (changeStep === undefined && !isSymptomFirst) return failureTexts;
  const isChangeConfirmed = steps.some(({ causes }) =>
    causes.some(({ step, inferred }) => step === changeStep?.number && !inferred),
  );
  const texts = [
    ...(isSymptomFirst ? [] : failureTexts),
    ...(findingStep === undefined ? [] : [`${findingStep.instance} ${findingStep.text}.`]),
    ...(changeStep === undefined
      ? []
      : [
          `${isChangeConfirmed ? 'Change' : 'Suspected change (inferred)'}: ${changeStep.instance} ${changeStep.text}`,
        ]),
  ];
  return texts.length > 0 ? texts : ['Unknown.'];
}

function recoveryTexts(incident: Incident): string[] {
  const { startMs, recoveredMs, open, title, notes = [], delays = [] } = incident;
  const timerWaitMs =
    recoveredMs === undefined
      ? 0
      : totalTimerWaitMs(timelineRows(incident, { all: true }), recoveredMs, startMs);
  const outcome = outcomeText(incident).replace(/^./, (letter) => letter.toUpperCase());
  const timerTexts = timerWaitMs < 1 ? [] : [`Timers account for ${formatTimeSpan(timerWaitMs)}.`];
  const openProblems = open.filter((text) => text !== title);
  return [
    [`${outcome}.`, ...delays.map(delayText), ...timerTexts, ...notes].join(' '),
    ...(openProblems.length === 0
      ? []
      : [`${incident.isStale ? 'Last seen' : 'Still open'}: ${openProblems.join('; ')}.`]),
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
