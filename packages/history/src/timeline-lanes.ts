// Computes the geometry of an incident report's sequence diagram. Each step (timeline entry) is a row, each
// component instance is a lane (column), and arrows lead from a step to its effects, the steps that it
// caused.

import type { IncidentStep } from './incidents.js';
import { componentKindOf } from './timeline.js';

const totalWidth = 330;
const laneWidthMin = 24;
const laneWidthMax = 56;
/** Horizontal offsets in pixels, for arrows that must bypass other steps in the same lane. */
const sideOffsets = [8, -8, 12, -12];

/**
 * A vertical piece of an arrow. `isMain` marks the main causal chain, and `inferred` marks a cause that was
 * not recorded directly.
 */
export interface Stroke {
  readonly x: number;
  readonly isMain: boolean;
  readonly inferred: boolean;
}

/**
 * One row of the sequence diagram. An arrow leaves its cause, runs down that lane, and turns to its effect.
 * Each row draws its own piece, so rows can have any height, and a printer can break the page between them.
 */
export interface LaneRow {
  readonly x: number;
  readonly arrivingStrokes: readonly Stroke[];
  /** Lines from earlier rows to later ones. */
  readonly passingStrokes: readonly Stroke[];
  readonly leavingStroke: Stroke | undefined;
}

export interface Lanes {
  readonly laneWidth: number;
  readonly lanes: readonly { readonly instance: string; readonly x: number }[];
  /** In the order of the steps. */
  readonly rows: readonly LaneRow[];
}

interface ArrowTarget {
  readonly row: number;
  readonly isMain: boolean;
  readonly inferred: boolean;
}

/** The line from a step down to its last effect. */
interface Track {
  readonly x: number;
  readonly fromRow: number;
  readonly toRow: number;
  readonly effects: readonly ArrowTarget[];
}

/**
 * Lays out the sequence diagram of an incident report, in pixels. Each component instance gets a lane
 * (column). Lanes are grouped by component kind, in order of first appearance.
 */
export function layOutLanes(steps: readonly IncidentStep[]): Lanes {
  const instances = [...new Set(steps.map(({ instance }) => instance))];
  const componentKinds = instances.map(componentKindOf);
  const rank = (instance: string) => componentKinds.indexOf(componentKindOf(instance));
  instances.sort((a, b) => rank(a) - rank(b) || a.localeCompare(b, 'en', { numeric: true }));
  const fittingWidth = 2 * Math.floor(totalWidth / instances.length / 2);
  const laneWidth = Math.min(laneWidthMax, Math.max(laneWidthMin, fittingWidth));
  const xOf = (instance: string) => (instances.indexOf(instance) + 0.5) * laneWidth;
  const tracks = layOutTracks(steps, xOf);
  const rows = steps.map((step, row) => {
    const rowTrack = tracks.find(({ fromRow }) => fromRow === row);
    const openTracks = tracks.filter(({ fromRow, toRow }) => fromRow < row && row <= toRow);
    return {
      x: xOf(step.instance),
      arrivingStrokes: openTracks.flatMap(({ x, effects }) =>
        effects
          .filter((effect) => effect.row === row)
          .map(({ isMain, inferred }) => ({ x, isMain, inferred })),
      ),
      passingStrokes: uniqueStrokes(
        openTracks.filter(({ toRow }) => toRow > row).map((track) => strokeBelow(track, row)),
      ),
      leavingStroke: rowTrack === undefined ? undefined : strokeBelow(rowTrack, row),
    };
  });
  return { laneWidth, lanes: instances.map((instance) => ({ instance, x: xOf(instance) })), rows };
}

function layOutTracks(steps: readonly IncidentStep[], xOf: (instance: string) => number): Track[] {
  const tracks: Track[] = [];
  steps.forEach((cause, fromRow) => {
    const effects = steps.flatMap((step, row) =>
      step.causes
        .filter((link) => link.step === cause.number && row > fromRow)
        .map(({ inferred }) => ({ row, inferred, isMain: cause.isMain && step.isMain })),
    );
    const toRow = effects.at(-1)?.row;
    if (toRow === undefined) return;
    const laneCenterX = xOf(cause.instance);
    const passesSteps = steps.slice(fromRow + 1, toRow).some(({ instance }) => instance === cause.instance);
    const isFree = (x: number) => !tracks.some((track) => track.x === x && track.toRow > fromRow);
    const sideXs = sideOffsets.map((offset) => laneCenterX + offset);
    const x = passesSteps ? (sideXs.find(isFree) ?? sideXs.at(-1) ?? laneCenterX) : laneCenterX;
    tracks.push({ x, fromRow, toRow, effects });
  });
  return tracks;
}

function strokeBelow({ x, effects }: Track, row: number): Stroke {
  const laterEffects = effects.filter((effect) => effect.row > row);
  const mainEffects = laterEffects.filter(({ isMain }) => isMain);
  const shownEffects = mainEffects.length > 0 ? mainEffects : laterEffects;
  return { x, isMain: mainEffects.length > 0, inferred: shownEffects.every(({ inferred }) => inferred) };
}

/**
 * Removes duplicate strokes. They occur with many pods, when a lane has more arrows than there are side
 * offsets.
 */
function uniqueStrokes(strokes: readonly Stroke[]): Stroke[] {
  return [
    ...new Map(strokes.map((stroke) => [`${stroke.x} ${stroke.isMain} ${stroke.inferred}`, stroke])).values(),
  ];
}
