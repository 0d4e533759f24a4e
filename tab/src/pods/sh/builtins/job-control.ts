// The builtins of the simulated shell that manage background jobs and signals.

import { ProgramError, UnsupportedError } from '../../system/errors.js';
import { Options } from '../../system/options.js';
import {
  fork,
  notFoundExitCode,
  onAbort,
  printLines,
  requireContainer,
  runProgram,
} from '../../system/task.js';
import type { Builtin } from './contract.js';

const jobs: Builtin = (task, args, { state }) => {
  const showsPids = new Options(args, 'p').has('p');
  const lines = state.jobs.runningJobs.map(({ number, pid, commandLine }) =>
    showsPids ? `${pid}` : `[${number}]  Running  ${commandLine}`,
  );
  return printLines(task, lines);
};

const wait: Builtin = (task, args, { state }) => {
  const { positionals } = new Options(args, '');
  return fork(task, 'wait', async () => {
    if (positionals.length === 0)
      return Promise.all(state.jobs.runningJobs.map(({ exited }) => exited)).then(() => 0);
    const exitCodes = await Promise.all(positionals.map((jobSpec) => state.jobs.waitFor(jobSpec)));
    return exitCodes.at(-1) ?? notFoundExitCode;
  });
};

const fg: Builtin = (task, [jobSpec = '%%'], { state }) => {
  const job = state.jobs.find(jobSpec);
  if (job === undefined) throw new ProgramError('fg: no such job');
  return job.exited.finally(onAbort(task.signal, () => job.killController.abort()));
};

const kill: Builtin = async (task, args, { state }) => {
  // PID 1 is the container's main process, not a job.
  if (args.at(-1) === '1' && task.system.container) return runProgram(task, ['kill', ...args]);
  for (const jobSpec of args.filter((arg) => !/^-(SIG)?(2|9|15|TERM|KILL|INT)$/.test(arg))) {
    if (jobSpec.startsWith('-')) throw new UnsupportedError(`kill ${jobSpec}`);
    const job = state.jobs.find(jobSpec);
    if (job === undefined) throw new ProgramError(`kill: ${jobSpec}: no such job`);
    job.killController.abort();
    await job.exited;
  }
  return 0;
};

const pkill: Builtin = async (task, args, { state }) => {
  const [name] = new Options(args, 'f 9').positionals;
  if (name === undefined) throw new ProgramError('pkill: specify a program name', 2);
  const [mainProcess] = task.system.tasks;
  if (task.system.container && mainProcess?.title?.startsWith(name)) return runProgram(task, ['kill', '1']);
  const matchingJobs = state.jobs.runningJobs.filter(({ commandLine }) => commandLine.includes(name));
  for (const { killController } of matchingJobs) killController.abort();
  await Promise.all(matchingJobs.map(({ exited }) => exited));
  return matchingJobs.length > 0 ? 0 : 1;
};

/**
 * Only TERM can be trapped. Additional signals are accepted and ignored, because nothing sends them to a
 * simulated container.
 */
const trap: Builtin = (task, [script = '', ...signals], shell) => {
  const pseudoSignal = signals.find((name) => /^(0|EXIT|ERR|DEBUG|RETURN)$/i.test(name));
  if (pseudoSignal !== undefined) throw new UnsupportedError(`trap on ${pseudoSignal}`);
  if (script.startsWith('-')) throw new UnsupportedError(`trap ${script}`);
  if (!signals.some((name) => /^((SIG)?TERM|15)$/.test(name)))
    throw new UnsupportedError('trap without TERM');
  if (task.system.container === undefined) throw new UnsupportedError('trap outside of a pod');
  requireContainer(task).onTerminate(() => shell.runTrap(task, script));
  return 0;
};

export const jobBuiltins: Readonly<Record<string, Builtin>> = { jobs, wait, fg, kill, pkill, trap };
