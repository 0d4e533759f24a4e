/** The annotation and label with the index of a pod in an Indexed job. */
export const completionIndexKey = 'batch.kubernetes.io/job-completion-index';
/** The annotation that counts how many earlier pods with the same index have failed. */
export const indexFailureCountAnnotation = 'batch.kubernetes.io/job-index-failure-count';
/** The annotation with the number of earlier failures that the podFailurePolicy has ignored. */
export const indexIgnoredCountAnnotation = 'batch.kubernetes.io/job-index-ignored-failure-count';

/** Parses `1,3-5,7`. Ignores indexes that are not below `indexCount`. */
export function parseIndexes(text: string | undefined, indexCount: number): Set<number> {
  const indexes = new Set<number>();
  for (const part of (text ?? '').split(',')) {
    const match = /^(\d+)(?:-(\d+))?$/.exec(part.trim());
    if (match === null) continue;
    const first = Number(match[1]);
    const last = Math.min(Number(match[2] ?? match[1]), indexCount - 1);
    for (let index = first; index <= last; index += 1) indexes.add(index);
  }
  return indexes;
}

/** Formats indexes like Kubernetes: `1,2` for two consecutive ones, `1-3` for more. */
export function formatIndexes(indexes: Iterable<number>): string {
  const sorted = [...indexes].sort((a, b) => a - b);
  const ranges: [number, number][] = [];
  for (const index of sorted) {
    const lastRange = ranges.at(-1);
    if (lastRange !== undefined && lastRange[1] === index - 1) lastRange[1] = index;
    else ranges.push([index, index]);
  }
  return ranges
    .map(([first, last]) =>
      first === last ? `${first}` : last === first + 1 ? `${first},${last}` : `${first}-${last}`,
    )
    .join(',');
}
