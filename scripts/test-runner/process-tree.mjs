// @ts-check
// Tracks the runner's descendants, including daemons such as the supervisor of `kubelab up --detach`, to
// measure their CPU time and to stop them on Ctrl-C. Without /proc, only process groups are tracked.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

const sampleIntervalMs = 500;
const ticksPerSecond = 100;
/** The time between SIGTERM and SIGKILL, in which a cluster removes its pods. */
const graceMs = 15_000;
const stopSignals = /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']);

export class ProcessTree {
  /** True after a signal. The runner is about to exit, and must start no more tests. */
  isInterrupted = false;
  /** @type {Map<number, number | undefined>} Maps each pid to its ancestor among the runner's children. */
  #ancestors = new Map();
  /** @type {Map<number, Map<number, number>>} CPU seconds of daemons, by group leader and pid. */
  #daemonCpuByGroup = new Map();
  #timer = setInterval(() => this.#sample(), sampleIntervalMs);

  constructor() {
    for (const signal of stopSignals) process.on(signal, this.#onStopSignal);
  }

  /** @param {number} leader */
  addGroup(leader) {
    this.#daemonCpuByGroup.set(leader, new Map());
  }

  /**
   * Stops the group's remaining processes. Returns the CPU seconds of the daemons that the group started.
   * @param {number} leader
   */
  async stopGroup(leader) {
    await terminate(() => (sendSignal(-leader, 0) ? [-leader] : []));
    const seconds = [...(this.#daemonCpuByGroup.get(leader)?.values() ?? [])];
    this.#daemonCpuByGroup.delete(leader);
    return seconds.reduce((sum, used) => sum + used, 0);
  }

  close() {
    clearInterval(this.#timer);
    for (const signal of stopSignals) process.off(signal, this.#onStopSignal);
  }

  /** @param {NodeJS.Signals} signal */
  #onStopSignal = async (signal) => {
    // One Ctrl-C can arrive twice: from the terminal and from npm.
    if (this.isInterrupted) return;
    this.isInterrupted = true;
    if (signal === 'SIGINT') console.error('\nStopping the tests ...');
    await terminate(() => this.#runningTargets());
    process.exit(128 + constants.signals[signal]);
  };

  #runningTargets() {
    if (process.platform !== 'linux') return [...this.#daemonCpuByGroup.keys()].map((leader) => -leader);
    this.#sample();
    return [...this.#ancestors].flatMap(([pid, ancestor]) => (ancestor === undefined ? [] : [pid]));
  }

  #sample() {
    const previousAncestors = this.#ancestors;
    this.#ancestors = new Map();
    // A parent has a lower pid than its children, except when pids wrap around.
    for (const pid of allPids()) {
      const isUnrelated = previousAncestors.has(pid) && previousAncestors.get(pid) === undefined;
      const stat = isUnrelated ? undefined : statOf(pid);
      this.#ancestors.set(pid, undefined);
      if (stat === undefined || stat.isZombie) continue;
      const inheritedAncestor =
        previousAncestors.get(pid) ?? this.#ancestors.get(stat.parent) ?? previousAncestors.get(stat.parent);
      const trackedGroup = this.#daemonCpuByGroup.has(stat.group) ? stat.group : undefined;
      const ancestor = stat.parent === process.pid ? pid : (inheritedAncestor ?? trackedGroup);
      this.#ancestors.set(pid, ancestor);
      if (ancestor !== undefined && stat.parent === 1)
        this.#daemonCpuByGroup.get(ancestor)?.set(pid, stat.seconds);
    }
  }
}

/** @param {() => number[]} runningTargets Returns the remaining targets for sendSignal(). */
async function terminate(runningTargets) {
  const deadlineMs = performance.now() + graceMs;
  // Processes that start later are part of a cleanup, and get no SIGTERM.
  for (const target of runningTargets()) sendSignal(target, 'SIGTERM');
  while (runningTargets().length > 0 && performance.now() < deadlineMs) await sleep(100);
  for (const target of runningTargets()) sendSignal(target, 'SIGKILL');
}

/**
 * Signals a process, or a process group if `target` is negative. Returns false if the target has exited.
 * @type {(target: number, signal: NodeJS.Signals | 0) => boolean}
 */
export function sendSignal(target, signal) {
  try {
    return process.kill(target, signal);
  } catch {
    return false;
  }
}

/**
 * The CPU time of a process and of the children that it waited for; 0 outside Linux.
 * @param {number} pid
 */
export const cpuSecondsOf = (pid) => statOf(pid)?.seconds ?? 0;

function allPids() {
  const names = existsSync('/proc') ? readdirSync('/proc') : [];
  return names
    .map(Number)
    .filter(Number.isInteger)
    .sort((a, b) => a - b);
}

/**
 * Returns undefined if the process has exited. proc_pid_stat(5) lists the fields.
 * @param {number} pid
 */
function statOf(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    const [state, parent, group] = fields;
    return {
      isZombie: state === 'Z',
      parent: Number(parent),
      group: Number(group),
      seconds: ticks / ticksPerSecond,
    };
  } catch {
    return undefined;
  }
}
