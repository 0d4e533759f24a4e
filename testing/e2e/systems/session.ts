import { mkdirSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { unreplicatedConfig, writeConfigFlags } from '../src/cluster.js';
import { createKubectl } from '../src/kubectl.js';
import { mustRun, run } from '../src/run.js';
import { checkoutFolder, testInputsFolder } from './paths.js';
import type { System } from './table.js';

export const timeoutMs = 120_000;
const installFolder = join(homedir(), 'kubelab');
const cliPath = join(installFolder, 'cli/bin/kubelab.mjs');

/** Runs kubelab and kubectl as a user would, inside one of the Linux test systems of table.ts. */
export class Session {
  readonly system: System;
  /** The host and port of the registry that has the images of images.ts. */
  readonly registry: string;
  readonly kubeconfig = join(installFolder, '.kubelab/kubeconfig');
  readonly examplesFolder = join(installFolder, 'examples');
  readonly kubectl = createKubectl(join(testInputsFolder, 'kubectl'), {
    kubeconfig: this.kubeconfig,
    cacheDirectory: join(homedir(), '.kube/cache'),
  });

  constructor(system: System, registry: string) {
    this.system = system;
    this.registry = registry;
  }

  /** Unpacks kubelab into the home directory, with the user's ownership and umask, as `git clone` would. */
  async install(): Promise<void> {
    mkdirSync(installFolder);
    const tarFlags = ['--strip-components=1', '--no-same-owner', '--no-same-permissions'];
    await mustRun('tar', ['-xzf', join(testInputsFolder, 'kubelab.tgz'), '-C', installFolder, ...tarFlags]);
    // The link provides lmdb, an optional native module.
    symlinkSync(join(checkoutFolder, 'node_modules'), join(installFolder, 'node_modules'));
  }

  /** Returns stderr followed by stdout, and rejects if the command fails. */
  async kubelab(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await run('node', [cliPath, ...args], { cwd: installFolder, timeoutMs });
    if (code !== 0) throw new Error(`kubelab ${args.join(' ')} ended with ${code}:\n${stderr}${stdout}`);
    return stderr + stdout;
  }

  /** Starts the cluster, and returns the `note:` and `warning:` lines that `kubelab up` prints. */
  async up(): Promise<string> {
    // Replication works the same on every system, so only one system starts a replicated control plane.
    const configArgs = this.system.runsApplications ? [] : writeConfigFlags(homedir(), unreplicatedConfig);
    const output = await this.kubelab('up', '--detach', ...configArgs, ...this.system.upFlags);
    return (output.match(/^(note|warning):.*$/gm) ?? []).join('\n');
  }

  async apply(manifest: string): Promise<void> {
    await this.kubectl.applyText(manifest);
  }

  /**
   * Runs a kubectl command that waits. If it fails, the error lists the pods, their logs and warning events.
   */
  async kubectlWait(...args: readonly string[]): Promise<void> {
    const { code, stderr } = await this.kubectl.result([...args, '--timeout=55s']);
    if (code === 0) return;
    const pods = await this.kubectl('get', 'pods', '--all-namespaces');
    const events = await this.kubectl('get', 'events', '--all-namespaces', '--field-selector=type=Warning');
    const logs = await this.kubectl.result(['logs', '--selector=app', '--prefix', '--ignore-errors']);
    throw new Error(`kubectl ${args.join(' ')}: ${stderr}${pods}${events}${logs.stdout}`);
  }

  exec(pod: string, ...command: readonly string[]): Promise<string> {
    return this.kubectl('exec', pod, '--', ...command);
  }
}
