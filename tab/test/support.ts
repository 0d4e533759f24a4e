// Helpers for tests that drive the browser's simulated cluster (a `SimulationRun`) in virtual time.

import { fileURLToPath } from 'node:url';
import { readSiteFiles } from '@kubelab/cli/site';
import type { ShellEvent, WebsiteAssets } from '@kubelab/dashboard/tab';
import { createRealWorld } from '@kubelab/world';
import type { Input } from '../src/run/inputs.js';
import { encodeReplayPoint } from '../src/run/replay-point.js';
import { SimulationRun } from '../src/run/run.js';

export const root = fileURLToPath(new URL('../../..', import.meta.url));
const waitUsMax = 600e6;

/** Returns the version and the example files that the website would give to the simulation. */
export async function createTestWebsite(): Promise<WebsiteAssets> {
  return {
    version: '0.0.0',
    build: 'test',
    files: await readSiteFiles(createRealWorld({ host: 'test' }).disk, root, {}),
  };
}

/** Returns a simulation whose cluster is ready. It has no real timers, so it needs no teardown. */
export async function startSimulation(seed = 1, website?: WebsiteAssets): Promise<SimulationRun> {
  const run = new SimulationRun(website ?? (await createTestWebsite()), seed);
  await run.start();
  return run;
}

export function replayLinkOf(run: SimulationRun): string {
  return encodeReplayPoint(run.currentReplayPoint());
}

export async function advanceTime(run: SimulationRun, durationMs: number): Promise<void> {
  await run.advanceTo(run.nowUs + durationMs * 1_000);
}

export async function advanceUntil(run: SimulationRun, condition: () => boolean): Promise<void> {
  if (!(await run.advanceTo(run.nowUs + waitUsMax, condition))) throw new Error(`timed out: ${condition}`);
}

/**
 * Advances virtual time until work within the simulation has finished, such as a request of
 * `run.cluster.user.api`.
 */
export async function runUntilSettled<T>(run: SimulationRun, work: Promise<T>): Promise<T> {
  let isSettled = false;
  void Promise.allSettled([work]).then(() => {
    isSettled = true;
  });
  await advanceUntil(run, () => isSettled);
  return work;
}

/** Sends an API request or an RPC as the dashboard would, and returns the texts of its response. */
export async function sendInput(run: SimulationRun, input: Input): Promise<string[]> {
  const texts: string[] = [];
  let status = 200;
  let hasEnded = false;
  await run.applyInput(input, (reply) => {
    if (reply.type === 'head') status = reply.status;
    else if (reply.type === 'data') texts.push(reply.text);
    else hasEnded = true;
  });
  await advanceUntil(run, () => hasEnded);
  if (status >= 300) throw new Error(`${status}: ${texts.join('')}`);
  return texts;
}

export async function callComponent<T>(
  run: SimulationRun,
  component: string,
  method: string,
  head: object = {},
): Promise<T> {
  return JSON.parse((await sendInput(run, { type: 'call', component, method, head })).join('')).answer;
}

/** Runs a shell command until it exits. `output` combines stdout and stderr. */
export async function runShell(run: SimulationRun, line: string): Promise<{ code: number; output: string }> {
  const events: ShellEvent[] = [];
  const listener = (event: ShellEvent) => void events.push(event);
  run.shellListeners.add(listener);
  const id = await run.applyInput({ type: 'command', line });
  await advanceUntil(run, () => !run.user.isRunning(id));
  run.shellListeners.delete(listener);
  const commandEvents = events.filter((event) => event.id === id);
  return {
    code: commandEvents.find((event) => event.type === 'exit')?.code ?? -1,
    output: commandEvents.map((event) => (event.type === 'output' ? event.text : '')).join(''),
  };
}
