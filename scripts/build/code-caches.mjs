// Creates the V8 code caches of the image (load-program.cjs). A cache has only the functions that have run, and
// a new container has no cache of its own, so this script runs a small cluster once.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../prepare.mjs';
import { componentKinds } from './bundles.mjs';

export const cachedPrograms = [...componentKinds, 'kubelab'];

/** A standby instance would replace the cache of the active one. */
const clusterFile = { apiservers: 1, schedulers: 1, controllerManagers: 1, nodes: 1, runtime: 'process' };
const commands = [
  'status',
  'which leader',
  'kubectl get nodes',
  'services',
  'dashboard',
  'incidents',
  'trace',
];

const runProgram = (name, ...args) =>
  promisify(execFile)(process.execPath, [`dist/${name}.mjs`, ...args], { cwd: root });

export async function writeCodeCaches() {
  // The image also works without these caches, and a build with the host's network may find the ports in use.
  await runCluster().catch((error) => console.error(`containers will start more slowly: ${error.message}`));
  // A cluster of processes lacks some programs.
  await Promise.all(cachedPrograms.map((name) => runProgram(name, '--help')));
}

async function runCluster() {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-'));
  const kubelab = (...args) => runProgram('kubelab', '--data', join(folder, 'data'), ...args);
  const configPath = join(folder, 'cluster.json');
  writeFileSync(configPath, JSON.stringify(clusterFile));
  await kubelab('up', '--detach', '--config', configPath, '--until-exit-of', String(process.pid));
  for (const command of commands) await kubelab(...command.split(' '));
  await kubelab('down');
  rmSync(folder, { recursive: true });
}
