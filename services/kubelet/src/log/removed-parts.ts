/**
 * Counts the lines in the deleted files (parts) of a rotated container log. The record is stored next to the
 * log's folder, and updated before each deletion. A slow reader uses it to compute how many lines it has
 * missed.
 */
export interface RemovedParts {
  /** The number of the oldest remaining log file. */
  readonly part: number;
  /** The total number of lines in the deleted files. */
  readonly lines: number;
}

export const removedPartsPath = (logPath: string) => `${logPath}.removed`;

export const encodeRemovedParts = ({ part, lines }: RemovedParts) => `${part} ${lines}\n`;

/** A missing or damaged record means that nothing is known to be removed. */
export function decodeRemovedParts(text: string): RemovedParts {
  const [, part = 0, lines = 0] = /^(\d+) (\d+)\n$/.exec(text) ?? [];
  return { part: Number(part), lines: Number(lines) };
}
