/** Runs the commands of the course's chapters, in the shell of a browser tab or of this machine. */
import { hasExpectedResult, splitComment } from '@kubelab/chaos';
import type { Test } from 'tap';
import { courseText, type RunLine } from './course.js';
import { fetchHelmAndKubectl } from './foreign-clients.js';
import { learnerShell } from './learner-shell.js';

/** The terminal of a tab shows this many lines below a command, at 1366 x 768. */
const visibleLines = 9;
/** In real time, readers repeat a read-only command until the cluster has reacted. */
const readOnlyCommand = /^(sleep \d+; )?(kubectl (get|describe|logs|exec)|kubelab (which|why))\b/;
const attemptsMax = 20;

/** Returns the commands of each page. Those in `bash` blocks need a machine. */
function commandsByPage(file: string, languages: readonly string[]): string[][] {
  return courseText(file)
    .split(/^## /m)
    .map((page) =>
      [...page.matchAll(/^```(\w+)\n(.*?)\n```$/gms)].flatMap(([, language = '', body = '']) =>
        languages.includes(language) ? body.split('\n') : [],
      ),
    );
}

/**
 * Clicks a command each second. It must be marked as done immediately, with output that needs no scrolling.
 */
export async function runChapterInTab(t: Test, runLine: RunLine, file: string): Promise<void> {
  for (const commands of commandsByPage(file, ['sh'])) {
    t.strictSame(
      [...new Set(commands)],
      commands,
      'the steps of a page differ, so that each has its own tick',
    );
    for (const { line, comment } of commands.map(splitComment)) {
      await runLine('sleep 1');
      const printed = await runLine(line);
      const output = printed.output.split('\n', visibleLines).join('\n');
      t.ok(hasExpectedResult(comment, { code: printed.code, output }), line, printed);
    }
  }
}

async function runChapterOnMachine(t: Test, runLine: RunLine, file: string): Promise<void> {
  for (const { line, comment } of commandsByPage(file, ['sh', 'bash']).flat().map(splitComment)) {
    let printed = await runLine(line);
    const attempts = readOnlyCommand.test(line) ? attemptsMax : 1;
    for (let attempt = 1; attempt < attempts && !hasExpectedResult(comment, printed); attempt += 1)
      printed = await runLine(`sleep 1; ${line}`);
    if (!t.ok(hasExpectedResult(comment, printed), line, printed)) return;
  }
}

/** Repeats the chapters of course.long.test.ts with processes, a real kubectl and Helm. */
export async function runChaptersWithProcesses(
  t: Test,
  port: number,
  files: readonly string[],
): Promise<void> {
  const clients = await fetchHelmAndKubectl();
  const runLine = await learnerShell(t, port);
  await runLine(`helm() { HOME="$PWD" "${clients}/helm/helm" "$@"; }`);
  for (const file of files) await t.test(file, (t) => runChapterOnMachine(t, runLine, file));
}
