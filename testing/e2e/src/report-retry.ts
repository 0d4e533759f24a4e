/**
 * Prints that a test utility repeats an operation, so that no retry goes unnoticed. The test runner counts
 * these lines in its summary. `count` starts at 1.
 */
export function reportRetry(operation: string, count: number, reason: string): void {
  const text = `${operation}: ${reason}`.replace(/\s+/g, ' ').slice(0, 300);
  process.stderr.write(`# RETRY ${count} of ${text}\n`);
}
