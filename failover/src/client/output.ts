/**
 * Redacts and shortens the log of a failover test's client pod, so that test reports can be shared safely.
 */

const excerptLinesMax = 20;
const lineLengthMax = 300;
/** The timestamp, and the numbers and standard errors of an operation, which the diagnosis parses. */
const linePrefixPattern =
  /^\S* ?(kubelab (ok|fail|unknown|read)( (write|ms)=[\d.]+){0,2}( (timeout|ECONN[A-Z]+|status \d{3}))?(?!\S))?/;

export type Redact = (text: string) => string;

/** Redacts what a program has chosen to print in each line of a log with timestamps. */
export function redactLines(lines: readonly string[], redact: Redact): string[] {
  return lines.map((line) => {
    const [prefix = ''] = linePrefixPattern.exec(line) ?? [];
    return prefix + redact(line.slice(prefix.length));
  });
}

/**
 * Returns the last lines of the log. Leaves out successes, reads and immediate repetitions, so that they do
 * not push out a stack trace.
 */
export function excerptOf(lines: readonly string[]): string[] {
  const withoutVaryingParts = (line = '') => line.replace(/^\S+ | (write|ms)=\S+/g, '');
  return lines
    .filter((line) => !/^\S+ kubelab (ok( (write|ms)=\S+){0,2}$|read\b)/.test(line))
    .filter(
      (line, index, retainedLines) =>
        withoutVaryingParts(line) !== withoutVaryingParts(retainedLines[index + 1]),
    )
    .slice(-excerptLinesMax)
    .map(truncateLine);
}

export function truncateLine(text: string): string {
  return text.length > lineLengthMax ? `${text.slice(0, lineLengthMax)}...` : text;
}
