import { structuredPatch } from 'diff';

/**
 * If more than this many lines differ, the whole text is shown as replaced, because the diff algorithm takes
 * quadratic time.
 */
const editsMax = 2_000;

/** Returns the lines that `diff -u` prints below its header. */
export function unifiedHunks({
  before,
  after,
}: {
  readonly before: string;
  readonly after: string;
}): string[] {
  const prefixLines = (prefix: string, text: string) =>
    (text.match(/.*\n|.+/g) ?? []).map((line) => prefix + line.replace('\n', ''));
  const [removedLines, addedLines] = [prefixLines('-', before), prefixLines('+', after)];
  const hunks = structuredPatch('', '', before, after, '', '', { context: 3, maxEditLength: editsMax })
    ?.hunks ?? [
    {
      oldStart: 1,
      oldLines: removedLines.length,
      newStart: 1,
      newLines: addedLines.length,
      lines: [...removedLines, ...addedLines],
    },
  ];
  const formatRange = (start: number, count: number) =>
    count === 1 ? start : `${count === 0 ? start - 1 : start},${count}`;
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${formatRange(oldStart, oldLines)} +${formatRange(newStart, newLines)} @@`,
    ...lines,
  ]);
}
