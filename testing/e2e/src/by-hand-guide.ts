// Tests the commands of docs/start/by-hand.md, the guide in which readers assemble a cluster manually.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './cluster.js';
import type { GuideShell } from './guide-shell.js';
import { until } from './run.js';
import { describeMismatch, parseTranscript, type TranscriptStep, toTranscriptLines } from './transcript.js';

const retryMsMax = 90_000;
/** The guide tells readers to repeat read-only commands until the output appears. */
const readOnlyCommand = /^(kubectl (get|logs|exec)|kubelab by-hand (check|log|store (get|keys)))\b/;
const errorLinePattern = /^(problem: |command terminated with exit code)/;

/** Returns the commands in the `console` blocks of docs/start/by-hand.md, with their expected output. */
export function readGuideSteps(): TranscriptStep[] {
  const text = readFileSync(join(root, 'docs/start/by-hand.md'), 'utf8').replaceAll('\r\n', '\n');
  return [...text.matchAll(/^```console\n(.*?)^```$/gms)].flatMap(([, block = '']) => parseTranscript(block));
}

/**
 * Throws unless the command prints what the guide shows. The command must fail if and only if the guide shows
 * an error.
 */
export async function runGuideStep(
  shell: GuideShell,
  step: TranscriptStep,
  command = step.command,
): Promise<void> {
  const expectedCode = step.expectedLines.some((line) => errorLinePattern.test(line)) ? 1 : 0;
  const attempt = async () => {
    const { output, code } = await shell.runLine(command);
    const difference = describeMismatch(step.expectedLines, toTranscriptLines(output, 0), '');
    if (difference === undefined && code === expectedCode) return true;
    throw new Error(`'${command}' ended with ${code}; ${difference ?? 'its output is right'}:\n${output}`);
  };
  if (readOnlyCommand.test(step.command))
    await until('the output matches the guide', attempt, { timeoutMs: retryMsMax });
  else await attempt();
}
