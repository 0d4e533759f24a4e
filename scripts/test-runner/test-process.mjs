// @ts-check
// Runs one test file, or a group of files (group-main.mjs), in a new process group. A file that hangs fails
// alone, and the processes that it started are stopped.
import { spawn } from 'node:child_process';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { root } from '../prepare.mjs';
import { sendSignal } from './process-tree.mjs';
import { measurePressure } from './repeats.mjs';

/** @import { FileResult, ProcessOptions } from './contract.js' */
/** @typedef {ProcessOptions & { tree: import('./process-tree.mjs').ProcessTree }} Options */

/** Extra time after a timeout, so that tap can list the open handles before the process is killed. */
const timeoutReportMs = 10_000;
const speedFlags = [
  // Most test code runs too briefly to repay its optimization. Later versions of Node.js lack this flag.
  ...(process.version.startsWith('v20.') ? ['--interrupt-budget=1000000'] : []),
  '--require',
  join(root, 'scripts/test-runner/no-async-hooks.cjs'),
];
/**
 * Reduces garbage collections. Not used for short test files that run in a separate process, because those
 * may measure memory.
 */
const largeYoungHeapFlag = '--max-semi-space-size=64';
const outputCharactersMax = 50_000_000;
/** group-main.mjs prints this after each file. */
const endOfFileMarker = /^# end of file (\{.*\})\n/m;
/** With autogroups, Linux gives each new session the default priority, even under `nice` (sched(7)). */
const inheritPriority =
  getPriority() > 0 ? `{ echo ${getPriority()} >/proc/self/autogroup; } 2>/dev/null; ` : '';
/** Shell arguments that run a command, and then write its CPU time to file descriptor 3. */
const timingShellArgs = ['-c', `${inheritPriority}"$@" 3>&-; code=$?; times >&3; exit "$code"`, 'sh'];

/**
 * With `live`, the file's output is also printed as it arrives.
 * @type {(file: string, options: Options & { live: boolean }) => Promise<FileResult>}
 */
export async function runFile(file, options) {
  const { limitSeconds, live } = options;
  const startedAtMs = performance.now();
  const readPressure = measurePressure();
  let output = '';
  const child = startNode(file.includes('.long.') ? [largeYoungHeapFlag, file] : [file], options, (text) => {
    if (output.length < outputCharactersMax) output += text;
    if (live) process.stdout.write(text);
  });
  const { code, cpuSeconds, timedOut } = await child.exited;
  if (timedOut) output += `\nnot ok - ${file} timed out after ${limitSeconds} s\n`;
  const countOf = (/** @type {string} */ kind) =>
    Number(output.match(new RegExp(`^# \\{ .*${kind}: (\\d+).*\\}$`, 'm'))?.[1] ?? 0);
  const tookMs = performance.now() - startedAtMs;
  // Checks the output too: tap exits with 0 if `t.before()` fails while several tests wait for it.
  const ok = code === 0 && !/^not ok /m.test(output);
  const counts = { passed: countOf('pass'), failed: countOf('fail') };
  return { file, ok, output, tookMs, cpuSeconds, pressure: readPressure(), ...counts };
}

/**
 * Runs files in one process, and calls `onResult` for each. The process exits after a file that fails, hangs
 * or leaks a handle. Returns the files that have not run.
 * @type {(files: string[], options: Options, onResult: (result: FileResult) => void) => Promise<string[]>}
 */
export async function runGroup(files, options, onResult) {
  const { limitSeconds } = options;
  /** @type {FileResult[]} */
  const results = [];
  let output = '';
  let startedAtMs = performance.now();
  let readPressure = measurePressure();
  /** @param {Omit<FileResult, 'file' | 'tookMs'>} outcome */
  const finishFile = (outcome) => {
    const measurements = { tookMs: performance.now() - startedAtMs, pressure: readPressure() };
    const result = { file: files[results.length] ?? '', ...measurements, ...outcome };
    startedAtMs = performance.now();
    readPressure = measurePressure();
    results.push(result);
    // The last result also depends on how the process exits.
    if (results.length < files.length) onResult(result);
  };
  const args = [largeYoungHeapFlag, 'scripts/test-runner/group-main.mjs', String(limitSeconds), ...files];
  const child = startNode(args, { ...options, fileCount: files.length }, (text) => {
    output += text;
    for (let marker = endOfFileMarker.exec(output); marker !== null; marker = endOfFileMarker.exec(output)) {
      child.restartTimeout();
      finishFile({ output: output.slice(0, marker.index), ...JSON.parse(marker[1] ?? '') });
      output = output.slice(marker.index + marker[0].length);
    }
    // If a file prints too much, the end of its output is the more useful part.
    if (output.length > outputCharactersMax) output = output.slice(-outputCharactersMax / 2);
  });
  const { code, timedOut } = await child.exited;
  const problem = timedOut ? `timed out after ${limitSeconds} s` : `exited with code ${code}`;
  if (results.length < files.length && results.every(({ ok }) => ok)) {
    output += `\nnot ok - the process ${problem}\n`;
    finishFile({ ok: false, output, cpuSeconds: 0, passed: 0, failed: 1 });
  }
  const lastResult = results[files.length - 1];
  if (lastResult?.ok && code !== 0) {
    output += `\nnot ok - all files passed, but then their process ${problem}; --isolate finds the file\n`;
    onResult({ ...lastResult, ok: false, output: lastResult.output + output });
  } else if (lastResult !== undefined) {
    onResult(lastResult);
  }
  return files.slice(results.length);
}

/**
 * `exited` resolves when the whole process group has exited.
 * @param {string[]} args
 * @param {Options & { fileCount?: number }} options
 * @param {(text: string) => void} onText
 */
function startNode(args, { env, limitSeconds, fileCount = 1, isolate, commandPrefix = [], tree }, onText) {
  const nodeCommand = [process.execPath, '--enable-source-maps', ...(isolate ? [] : speedFlags)];
  const child = spawn('/bin/sh', [...timingShellArgs, ...commandPrefix, ...nodeCommand, ...args], {
    cwd: root,
    env: { ...env, TAP_TIMEOUT: String(limitSeconds * fileCount) },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  });
  const leaderPid = child.pid;
  if (leaderPid === undefined) throw new Error('could not start /bin/sh');
  tree.addGroup(leaderPid);
  let timedOut = false;
  const kill = () => {
    timedOut = true;
    sendSignal(-leaderPid, 'SIGKILL');
  };
  const timeout = setTimeout(kill, limitSeconds * 1000 + timeoutReportMs);
  let timesOutput = '';
  child.stdio[3]?.on('data', (data) => {
    timesOutput += data;
  });
  for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', onText);
  const closed = new Promise((resolve) => child.on('close', resolve));
  const waitForExit = async () => {
    /** @type {number | null} */
    const code = await new Promise((resolve) => child.on('exit', resolve));
    const daemonSeconds = await tree.stopGroup(leaderPid);
    await Promise.race([closed, sleep(1_000)]);
    clearTimeout(timeout);
    return { code, timedOut, cpuSeconds: parseCpuSeconds(timesOutput) + daemonSeconds };
  };
  return { exited: waitForExit(), restartTimeout: () => timeout.refresh() };
}

/** @param {string} timesOutput The output of the shell's `times`, such as `0m1.20s 0m0.10s`. */
function parseCpuSeconds(timesOutput) {
  const parts = [...timesOutput.matchAll(/(\d+)m([\d.]+)s/g)];
  return parts.reduce((sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds), 0);
}
