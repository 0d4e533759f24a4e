// Fixture for swarm.test.ts: three simulated machines that form a Docker Swarm, and helpers to reach the
// cluster on them.

import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { readCredentials, sendRequest } from '../src/api-request.js';
import { root } from '../src/cluster.js';
import { type KubeJson, kubeJson } from '../src/kubectl.js';
import { mustRun, run } from '../src/run.js';
import { findGuideCommands } from './guide.js';
import { Machine } from './machine.js';

function requireEnv(variable: string): string {
  const value = process.env[variable];
  if (value === undefined) throw new Error(`${variable} is not set: run this test with npm run e2e -- swarm`);
  return value;
}

const swarmDirectory = requireEnv('KUBELAB_SWARM_DIRECTORY');
/** All machines share this folder, as if the user had copied the kubeconfig to each. */
const checkout = join(swarmDirectory, 'checkout');
export const kubeconfig = join(checkout, '.kubelab/swarm/kubeconfig');

export const firstMachine = new Machine(1, checkout);
export const machines = [firstMachine, new Machine(2, checkout), new Machine(3, checkout)];

/**
 * Boots the machines, and loads the kubelab image on each. This replaces the `docker build` and `ssh` steps
 * of docs/tasks/swarm.md.
 */
export async function prepareMachines(): Promise<void> {
  for (const folder of ['deploy', 'examples'])
    cpSync(join(root, folder), join(checkout, folder), { recursive: true });
  const image = requireEnv('KUBELAB_IMAGE');
  const archive = join(swarmDirectory, 'image.tar');
  await Promise.all([
    mustRun('docker', ['save', '--output', archive, image], { timeoutMs: 180_000 }),
    ...machines.map((machine) => machine.boot()),
  ]);
  await Promise.all(
    machines.map(async (machine) => {
      await machine.run('docker', 'load', '--input', archive);
      await machine.run('docker', 'tag', image, 'kubelab/kubelab');
    }),
  );
}

export async function formSwarm(): Promise<void> {
  const output = await firstMachine.runScript(findGuideCommands('docker swarm init'));
  const joinCommand = output.match(/docker swarm join --token .*/g)?.at(-1);
  if (joinCommand === undefined) throw new Error(`Docker printed no command to join:\n${output}`);
  for (const machine of machines.slice(1)) await machine.runScript(joinCommand);
}

export function kubectl(machine: Machine, ...args: readonly string[]): Promise<string> {
  return machine.run('kubectl', '--kubeconfig', kubeconfig, '--request-timeout=20s', ...args);
}

/**
 * Calls the API at a machine's published port, and verifies the certificate for `localhost`, as a client
 * behind an SSH tunnel would. With `json`, the method is POST.
 */
export async function callApi(machine: Machine, path: string, json?: object): Promise<KubeJson> {
  const url = `https://${machine.address}:6443${path}`;
  const request = json === undefined ? {} : { method: 'POST', json };
  const { code, body } = await sendRequest(readCredentials(kubeconfig), url, {
    servername: 'localhost',
    ...request,
  });
  if (code >= 300) throw new Error(`${url} answered ${code}: ${body}`);
  return kubeJson(JSON.parse(body));
}

/** Runs a program in the Docker container that hosts a machine's Kubernetes node. */
export async function runOnNode(machine: Machine, ...command: readonly string[]): Promise<string> {
  const containerId = await machine.run('docker', 'ps', '--quiet', '--filter', 'name=kubelab_machine-');
  return machine.run('docker', 'exec', containerId.trim(), ...command);
}

/** Returns diagnostics for a failed test. */
export async function describeMachines(): Promise<string> {
  const parts = [(await run('uptime', [])).stdout];
  for (const machine of machines.filter(({ isRunning }) => isRunning)) {
    const state = await machine
      .run('bash', join(root, 'testing/e2e/swarm/describe.sh'), kubeconfig)
      .catch(String);
    parts.push(`=== machine ${machine.number}`, state, ...machine.dockerWarnings.slice(-15));
  }
  return parts.join('\n');
}
