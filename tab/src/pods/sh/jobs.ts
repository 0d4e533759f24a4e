import type { Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Pipe } from '../system/pipe.js';
import { exitCodeIfKilled, runKillable, sigtermExitCode } from '../system/task.js';

const jobsMax = 64;
const firstPid = 1_000;

export interface ShellJob {
  readonly number: number;
  readonly pid: number;
  readonly commandLine: string;
  readonly killController: AbortController;
  readonly exited: Promise<number>;
}

/** The background jobs of one shell. */
export class Jobs {
  runningJobs: readonly ShellJob[] = [];
  /** The PID of the most recent background job (`$!`). */
  lastPid: number | undefined;
  /** The latest jobs, also those that have exited, so that `wait` can report their exit codes. */
  #recentJobs: readonly ShellJob[] = [];
  readonly #lifetime: AbortSignal | undefined;

  /**
   * Jobs are killed when `lifetime` aborts. Without `lifetime`, a job is killed together with the task that
   * started it.
   */
  constructor(lifetime?: AbortSignal) {
    this.#lifetime = lifetime;
  }

  /** Returns the jobs of a subshell, which can list and kill those of its parent, but not wait for them. */
  forSubshell(): Jobs {
    const runningJobs = this.runningJobs.map((job) => ({ ...job, exited: Promise.resolve(0) }));
    return Object.assign(new Jobs(), { runningJobs, lastPid: this.lastPid });
  }

  start(task: Task, commandLine: string, work: (task: Task) => Promise<number>): ShellJob {
    if (this.runningJobs.length >= jobsMax)
      throw new ProgramError(`can't fork: ${jobsMax} jobs are running`, 2);
    const signal = this.#lifetime ?? task.signal;
    const killController = new AbortController();
    const exited = runKillable({ ...task, signal, stdin: Pipe.of('') }, killController, sigtermExitCode, work)
      .catch(exitCodeIfKilled(signal, sigtermExitCode))
      .finally(() => {
        this.runningJobs = this.runningJobs.filter((other) => other !== job);
      });
    this.lastPid = (this.lastPid ?? firstPid) + 1;
    const job: ShellJob = {
      number: (this.runningJobs.at(-1)?.number ?? 0) + 1,
      pid: this.lastPid,
      commandLine,
      killController,
      exited,
    };
    this.runningJobs = [...this.runningJobs, job];
    this.#recentJobs = [...this.#recentJobs, job].slice(-jobsMax);
    return job;
  }

  /** Waits for a job. Returns its exit code, or undefined if there is no such job. */
  async waitFor(jobSpec: string): Promise<number | undefined> {
    return (this.find(jobSpec) ?? this.#recentJobs.find(({ pid }) => String(pid) === jobSpec))?.exited;
  }

  /** Finds a job by `%NUMBER` or its process id. `%%` is the latest. */
  find(jobSpec: string): ShellJob | undefined {
    return this.runningJobs.findLast(({ number, pid }) =>
      [`%${number}`, String(pid), '%%', '%'].includes(jobSpec),
    );
  }
}
