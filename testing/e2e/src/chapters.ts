/**
 * Tests the commands in the chapters of docs/course, either in the terminal of the in-browser cluster (a tab)
 * or in a local shell.
 */

import { hasExpectedResult, splitComment } from '@kubelab/chaos';
import type { Test } from 'tap';
import { type RunLine, readCourseFile } from './course.js';
import { fetchHelmAndKubectl } from './foreign-clients.js';
import { startLearnerShell } from './learner-shell.js';
import { reportRetry } from './report-retry.js';

/** The in-browser terminal shows this many lines below a command, at 1366 x 768. */
const visibleLineCount = 9;
/** On a real cluster, these commands are retried until the expected output appears, as a reader would do. */
const readOnlyCommand = /^(sleep \d+; )?(kubectl (get|describe|logs|exec)|kubelab (which|why))\b/;
const attemptsMax = 20;

/**
 * Returns the commands of each page (`##` section) of a chapter. Commands in `bash` blocks cannot run in the
 * browser.
 */
function readPageCommands(file: string, languages: readonly string[]): string[][] {
  return readCourseFile(file)
    .split(/^## /m)
    .map((page) =>
      [...page.matchAll(/^```(\w+)\n(.*?)\n```$/gms)].flatMap(([, language = '', body = '']) =>
        languages.includes(language) ? body.split('\n') : [],
      ),
    );
}

/**
 * Runs one command per second. Each command must give the result that its trailing `#` comment describes, on
 * the first try, within the lines that are visible without scrolling.
 */
export async function runChapterInTab(t: Test, runLine: RunLine, file: string): Promise<void> {
  for (const commands of readPageCommands(file, ['sh'])) {
    t.strictSame(
      [...new Set(commands)],
      commands,
      'the commands of a page are unique, so that each is checked off separately in the UI',
    );
    for (const { line, comment } of commands.map(splitComment)) {
      await runLine('sleep 1');
      const result = await runLine(line);
      const output = result.output.split('\n', visibleLineCount).join('\n');
      t.ok(hasExpectedResult(comment, { code: result.code, output }), line, result);
    }
  }
}

async function runChapterInShell(t: Test, runLine: RunLine, file: string): Promise<void> {
  for (const { line, comment } of readPageCommands(file, ['sh', 'bash']).flat().map(splitComment)) {
    let result = await runLine(line);
    const attempts = readOnlyCommand.test(line) ? attemptsMax : 1;
    for (let attempt = 1; attempt < attempts && !hasExpectedResult(comment, result); attempt += 1) {
      reportRetry(line, attempt, result.output);
      result = await runLine(`sleep 1; ${line}`);
    }
    if (!t.ok(hasExpectedResult(comment, result), line, result)) return;
  }
}

/** Repeats the chapters of course.long.test.ts on a multi-process cluster, with a real kubectl and Helm. */
export async function runChaptersWithProcesses(
  t: Test,
  port: number,
  files: readonly string[],
): Promise<void> {
  const clientsFolder = await fetchHelmAndKubectl();
  const runLine = await startLearnerShell(t, port);
  await runLine(`helm() { HOME="$PWD" "${clientsFolder}/helm/helm" "$@"; }`);
  for (const file of files) await t.test(file, (t) => runChapterInShell(t, runLine, file));
}
