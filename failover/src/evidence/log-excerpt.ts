const tailLinesMax = 200;
const earlierErrorsMax = 300;
const errorsPerSecondMax = 3;
const errorPattern =
  /fatal|panic|error|exception|fail|cannot|could not|refused|timed? ?out|\bECONN|broken pipe|reset by peer/i;

/** Indented lines do not count, because they belong to stack traces. */
export function isErrorText(text: string): boolean {
  return !/^(\s|\\t)/.test(text) && errorPattern.test(text);
}

/**
 * Keeps the tail of a log with timestamps, and a sample of its earlier errors. The tail alone is not enough,
 * because an access log displaces the errors of a fault within seconds.
 */
export function excerptLog(lines: readonly string[]): string[] {
  const countsBySecond = new Map<string, number>();
  const earlierErrors = lines.slice(0, -tailLinesMax).filter((line) => {
    if (!isErrorText(line.slice(line.indexOf(' ') + 1))) return false;
    const second = line.slice(0, 'YYYY-MM-DDThh:mm:ss'.length);
    const count = (countsBySecond.get(second) ?? 0) + 1;
    countsBySecond.set(second, count);
    return count <= errorsPerSecondMax;
  });
  return [...earlierErrors.slice(-earlierErrorsMax), ...lines.slice(-tailLinesMax)];
}
