/**
 * A line of a diff: unchanged, removed or added. `before` and `after` are its line numbers in the old and the
 * new text, starting at 1.
 */
export interface DiffLine {
  readonly kind: 'same' | 'removed' | 'added';
  readonly text: string;
  readonly before: number | undefined;
  readonly after: number | undefined;
}

/**
 * If more lines than this differ, the whole changed region is shown as removed and added, because the search
 * takes quadratic time.
 */
const editsMax = 1_000;

/**
 * Returns the shortest edit between two texts, by lines (Myers, "An O(ND) Difference
 * Algorithm and Its Variations", 1986).
 */
export function diffLines(before: string, after: string): DiffLine[] {
  const a = linesOf(before);
  const b = linesOf(after);
  let commonPrefix = 0;
  while (commonPrefix < a.length && commonPrefix < b.length && a[commonPrefix] === b[commonPrefix])
    commonPrefix += 1;
  let commonSuffix = 0;
  while (
    commonSuffix < a.length - commonPrefix &&
    commonSuffix < b.length - commonPrefix &&
    a.at(-1 - commonSuffix) === b.at(-1 - commonSuffix)
  )
    commonSuffix += 1;
  const middleEdits = findShortestEdit(
    a.slice(commonPrefix, a.length - commonSuffix),
    b.slice(commonPrefix, b.length - commonSuffix),
  );
  const lines: DiffLine[] = [];
  let indexA = 0;
  let indexB = 0;
  const appendLine = (kind: DiffLine['kind']) => {
    const text = (kind === 'added' ? b[indexB] : a[indexA]) ?? '';
    const isInA = kind !== 'added';
    const isInB = kind !== 'removed';
    if (isInA) indexA += 1;
    if (isInB) indexB += 1;
    lines.push({ kind, text, before: isInA ? indexA : undefined, after: isInB ? indexB : undefined });
  };
  for (let line = 0; line < commonPrefix; line += 1) appendLine('same');
  for (const kind of middleEdits) appendLine(kind);
  for (let line = 0; line < commonSuffix; line += 1) appendLine('same');
  return lines;
}

function linesOf(text: string): string[] {
  const lines = text.split('\n');
  if (lines.at(-1) === '') lines.pop();
  return lines;
}

/** How far a path with `d` edits gets in `a`, for each diagonal k = x - y from -d to d. */
interface Frontier {
  readonly d: number;
  readonly furthestX: Int32Array;
}

/** Returns -1 if no path has reached diagonal `k` yet. */
function furthestXOn({ d, furthestX }: Frontier, k: number): number {
  return furthestX[k + d] ?? -1;
}

/** Runs the Myers search. Stores the frontier of every round for `backtrack`. */
function findShortestEdit(a: readonly string[], b: readonly string[]): DiffLine['kind'][] {
  const replaceAll = (): DiffLine['kind'][] => [
    ...a.map(() => 'removed' as const),
    ...b.map(() => 'added' as const),
  ];
  if (a.length === 0 || b.length === 0) return replaceAll();
  const roundsMax = Math.min(a.length + b.length, editsMax);
  const rounds: Frontier[] = [];
  let previousFrontier: Frontier = { d: 1, furthestX: Int32Array.from([-1, -1, 0]) };
  for (let d = 0; d <= roundsMax; d += 1) {
    const furthestX = new Int32Array(2 * d + 1).fill(-1);
    rounds.push(previousFrontier);
    for (let k = -d; k <= d; k += 2) {
      let x = movesDown(previousFrontier, k, d)
        ? furthestXOn(previousFrontier, k + 1)
        : furthestXOn(previousFrontier, k - 1) + 1;
      while (x < a.length && x - k < b.length && a[x] === b[x - k]) x += 1;
      furthestX[k + d] = x;
      if (x >= a.length && x - k >= b.length) return backtrack(rounds, a.length, b.length);
    }
    previousFrontier = { d, furthestX };
  }
  return replaceAll();
}

/**
 * Whether the path goes down (a line was added), which is the case if that leads further or on the lowest
 * diagonal. Otherwise it goes right (a line was removed).
 */
function movesDown(previousFrontier: Frontier, k: number, d: number): boolean {
  return k === -d || (k !== d && furthestXOn(previousFrontier, k - 1) < furthestXOn(previousFrontier, k + 1));
}

/** `rounds[d]` is the state at the beginning of round d. */
function backtrack(rounds: readonly Frontier[], aLength: number, bLength: number): DiffLine['kind'][] {
  const kinds: DiffLine['kind'][] = [];
  let x = aLength;
  let y = bLength;
  for (const [d, previousFrontier] of [...rounds.entries()].reverse()) {
    if (d === 0) break;
    const isAddition = movesDown(previousFrontier, x - y, d);
    const diagonal = x - y + (isAddition ? 1 : -1);
    const startX = furthestXOn(previousFrontier, diagonal);
    for (const edgeX = isAddition ? startX : startX + 1; x > edgeX; x -= 1) kinds.push('same');
    kinds.push(isAddition ? 'added' : 'removed');
    x = startX;
    y = startX - diagonal;
  }
  for (; x > 0; x -= 1) kinds.push('same');
  return kinds.reverse();
}

export type FoldedDiffLine = DiffLine | { readonly kind: 'folded'; readonly lines: number };

/**
 * Keeps the changed lines with `contextLines` lines of context, and replaces each run of remaining lines with
 * its line count.
 */
export function foldUnchanged(lines: readonly DiffLine[], contextLines: number): FoldedDiffLine[] {
  const isNearChange = new Array<boolean>(lines.length).fill(false);
  for (const [index, line] of lines.entries())
    if (line.kind !== 'same')
      isNearChange.fill(true, Math.max(0, index - contextLines), index + contextLines + 1);
  const result: FoldedDiffLine[] = [];
  let hiddenCount = 0;
  for (const [index, line] of lines.entries()) {
    if (isNearChange[index] !== true) {
      hiddenCount += 1;
      continue;
    }
    if (hiddenCount > 0) result.push({ kind: 'folded', lines: hiddenCount });
    hiddenCount = 0;
    result.push(line);
  }
  if (hiddenCount > 0) result.push({ kind: 'folded', lines: hiddenCount });
  return result;
}
