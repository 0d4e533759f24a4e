import { escapeHtmlLikeGo } from '../status-errors.js';

const contextLines = 3;
/** Beyond this many comparisons, only the common start and end of two texts are found. */
const comparisonsMax = 2_000_000;

/** Lines `from` to `to` (exclusive) in the old and the new text. */
interface Span {
  readonly oldFrom: number;
  readonly oldTo: number;
  readonly newFrom: number;
  readonly newTo: number;
}

/**
 * Returns a unified diff of two values printed as indented JSON, or '' if they are equal. Validation errors
 * include this diff. Like Kubernetes, it splits the texts at their longest common block (Ratcliff and
 * Obershelp). Common diff libraries would produce different hunks than Kubernetes.
 */
export function goDifference(old: unknown, current: unknown): string {
  const [oldLines = [], newLines = []] = [old, current].map((value) =>
    escapeHtmlLikeGo(JSON.stringify(value, null, 1)).split('\n'),
  );
  const hunks: Span[][] = [];
  for (const change of changedSpans(oldLines, newLines)) {
    const previous = hunks.at(-1)?.at(-1);
    if (previous !== undefined && change.oldFrom - previous.oldTo <= 2 * contextLines)
      hunks.at(-1)?.push(change);
    else hunks.push([change]);
  }
  return hunks.map((changes) => formatHunk(changes, oldLines, newLines)).join('');
}

function formatHunk(
  changes: readonly Span[],
  oldLines: readonly string[],
  newLines: readonly string[],
): string {
  const prefixLines = (prefix: string, lines: readonly string[]) =>
    lines.map((line) => `${prefix}${line}\n`).join('');
  const { oldFrom = 0, newFrom = 0 } = changes[0] ?? {};
  const { oldTo = 0, newTo = 0 } = changes.at(-1) ?? {};
  const [leadingCount, trailingCount] = [
    Math.min(contextLines, oldFrom),
    Math.min(contextLines, oldLines.length - oldTo),
  ];
  const formatRange = (from: number, to: number) =>
    `${from - leadingCount + 1},${to - from + leadingCount + trailingCount}`;
  let text = `@@ -${formatRange(oldFrom, oldTo)} +${formatRange(newFrom, newTo)} @@\n`;
  let at = oldFrom - leadingCount;
  for (const change of changes) {
    text += prefixLines(' ', oldLines.slice(at, change.oldFrom));
    text += prefixLines('-', oldLines.slice(change.oldFrom, change.oldTo));
    text += prefixLines('+', newLines.slice(change.newFrom, change.newTo));
    at = change.oldTo;
  }
  return text + prefixLines(' ', oldLines.slice(at, at + trailingCount));
}

function changedSpans(oldLines: readonly string[], newLines: readonly string[]): Span[] {
  const changes: Span[] = [];
  const pendingSpans: Span[] = [{ oldFrom: 0, oldTo: oldLines.length, newFrom: 0, newTo: newLines.length }];
  let comparisons = 0;
  for (let span = pendingSpans.pop(); span !== undefined; span = pendingSpans.pop()) {
    if (span.oldFrom === span.oldTo && span.newFrom === span.newTo) continue;
    const cost = (span.oldTo - span.oldFrom) * (span.newTo - span.newFrom);
    const isAffordable = comparisons + cost <= comparisonsMax;
    if (isAffordable) comparisons += cost;
    const commonBlock = (isAffordable ? longestCommonBlock : commonPrefixOrSuffix)(oldLines, newLines, span);
    if (commonBlock === undefined) changes.push(span);
    else
      pendingSpans.push(
        { ...span, oldFrom: commonBlock.oldTo, newFrom: commonBlock.newTo },
        { ...span, oldTo: commonBlock.oldFrom, newTo: commonBlock.newFrom },
      );
  }
  return changes;
}

/** Returns the longest block of common lines, or the first such block if there is a tie. */
function longestCommonBlock(
  oldLines: readonly string[],
  newLines: readonly string[],
  span: Span,
): Span | undefined {
  let [bestBlock, bestLength]: [Span | undefined, number] = [undefined, 0];
  // The lengths of the blocks that end in the previous line, by their diagonal.
  const lengths = new Int32Array(span.oldTo - span.oldFrom + span.newTo - span.newFrom);
  for (let oldAt = span.oldFrom; oldAt < span.oldTo; oldAt += 1)
    for (let newAt = span.newFrom; newAt < span.newTo; newAt += 1) {
      const diagonal = newAt - span.newFrom + span.oldTo - oldAt;
      const length = oldLines[oldAt] === newLines[newAt] ? (lengths[diagonal] ?? 0) + 1 : 0;
      lengths[diagonal] = length;
      if (length <= bestLength) continue;
      bestLength = length;
      bestBlock = {
        oldFrom: oldAt + 1 - length,
        oldTo: oldAt + 1,
        newFrom: newAt + 1 - length,
        newTo: newAt + 1,
      };
    }
  return bestBlock;
}

/** Returns the common lines at the start or else at the end, which takes linear time. */
function commonPrefixOrSuffix(
  oldLines: readonly string[],
  newLines: readonly string[],
  span: Span,
): Span | undefined {
  const { oldFrom, oldTo, newFrom, newTo } = span;
  const lengthMax = Math.min(oldTo - oldFrom, newTo - newFrom);
  let length = 0;
  while (length < lengthMax && oldLines[oldFrom + length] === newLines[newFrom + length]) length += 1;
  if (length > 0) return { ...span, oldTo: oldFrom + length, newTo: newFrom + length };
  while (length < lengthMax && oldLines[oldTo - length - 1] === newLines[newTo - length - 1]) length += 1;
  return length > 0 ? { ...span, oldFrom: oldTo - length, newFrom: newTo - length } : undefined;
}
