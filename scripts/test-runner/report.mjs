// @ts-check
// Prints the results of a run as TAP, with one line for each file.

/** @import { FileResult } from './contract.js' */

const slowestFilesMax = 15;
const retryLinesMax = 10;
const passingLine = /^\s*(ok \d+|1\.\.\d+|# Subtest|# time=|TAP version|$)/;

/**
 * Returns the reason for each skipped test.
 * @param {FileResult} result
 */
export function skipReasonsOf({ output }) {
  const lines = output.matchAll(/^(?: *ok \d+ - (.*)|1\.\.0) # SKIP ?(.*)$/gm);
  return [...lines].map(([, name = 'no tests', reason]) => reason || name);
}

/**
 * A failure is printed as a comment if the file may be retried.
 * @type {(result: FileResult, number: number, mayRetry: boolean) => void}
 */
export function printResult(result, number, mayRetry) {
  const { file, ok, passed, output } = result;
  const skips = skipReasonsOf(result);
  const skippedSuffix = skips.length === 0 ? '' : `, ${skips.length} skipped`;
  const summary = `${number} - ${file} # ${formatTimes(result)}, ${passed} passed${skippedSuffix}`;
  if (ok && passed === 0 && skips.length > 0) return console.log(`ok ${number} - ${file} # SKIP ${skips[0]}`);
  if (ok) return console.log(`ok ${summary}`);
  const details = output.split('\n').filter((line) => !passingLine.test(line));
  console.log([...details, `not ok ${summary}`].map((line) => (mayRetry ? `# ${line}` : line)).join('\n'));
}

/** @type {(results: FileResult[], tookMs: number) => void} */
export function printSummary(results, tookMs) {
  const sum = (/** @type {'passed' | 'failed' | 'cpuSeconds'} */ field) =>
    results.reduce((total, result) => total + result[field], 0);
  if (results.length > 1) {
    console.log(`# Most CPU time, of ${sum('cpuSeconds').toFixed(0)} s in total:`);
    const slowest = results.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, slowestFilesMax);
    for (const result of slowest) console.log(`#   ${result.file}: ${formatTimes(result)}`);
  }
  for (const { file, output } of results) {
    // testing/e2e/src/report-retry.ts prints these lines.
    const retries = output.match(/# RETRY \d+ of .*/g) ?? [];
    if (retries.length > 0)
      console.log([`# Retries in ${file}: ${retries.length}`, ...retries.slice(0, retryLinesMax)].join('\n'));
  }
  const skips = results.flatMap((result) =>
    skipReasonsOf(result).map((reason) => ({ reason, file: result.file })),
  );
  for (const reason of new Set(skips.map((skip) => skip.reason))) {
    const files = new Set(skips.filter((skip) => skip.reason === reason).map(({ file }) => file));
    console.log([`# Skipped: ${reason}`, ...files].join('\n#   '));
  }
  const counts = `${sum('passed')} assertions passed, ${sum('failed')} failed, ${skips.length} skipped`;
  const fileCount = new Set(results.map(({ file }) => file)).size;
  console.log(`# ${fileCount} files in ${(tookMs / 60_000).toFixed(1)} min: ${counts}`);
}

/** @param {FileResult} result */
const formatTimes = ({ tookMs, cpuSeconds }) =>
  `${(tookMs / 1000).toFixed(1)} s, CPU ${cpuSeconds.toFixed(1)} s`;
