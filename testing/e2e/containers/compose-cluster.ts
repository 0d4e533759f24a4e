import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execCompose, type IDockerComposeExecutableOptions } from 'docker-compose';
import type { Test } from 'tap';
import { root } from '../src/cluster.js';
import { fetchFromCondaForge } from '../src/foreign-clients.js';
import { createKubectl, findKubectls, type Kubectl } from '../src/kubectl.js';
import { retryOnTimeout } from '../src/retry-on-timeout.js';
import { type CommandResult, mustRun, requireSuccess, run, until } from '../src/run.js';

export const waitTimeoutMs = 90_000;

/** A test that shares a running cluster with others. It leaves the cluster ready, and deletes its objects. */
export interface ClusterTest {
  readonly title: string;
  run(t: Test, cluster: ComposeCluster): Promise<void>;
}

export interface ComposeOptions {
  readonly project: string;
  /** The folder with docker-compose.yml. */
  readonly checkout: string;
  /**
   * The Compose version: `current` for the `docker compose` plugin, or the standalone docker-compose 1.29.
   */
  readonly version: 'current' | '1.29';
  /** Sets KUBELAB_PORT_PREFIX, the first digit of all published ports: '2' turns 30080 into 20080. */
  readonly portPrefix?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * A kubelab cluster as a Docker Compose project. The cluster does not start until a test calls `compose('up',
 * ...)`.
 */
export interface ComposeCluster {
  readonly checkout: string;
  /** The folder that contains the kubeconfig and the registry settings (certs.d). */
  readonly dataFolder: string;
  readonly kubeconfig: string;
  /** The name of the Docker network. */
  readonly network: string;
  /** The first three octets of the network's addresses, such as `172.31.77`. */
  readonly subnetPrefix: string;
  /** The environment variables that make shell commands use this project. */
  readonly env: Readonly<Record<string, string>>;
  /** Maps a default port, such as 30080, to the port that this project publishes on 127.0.0.1. */
  publishedPort(defaultPort: number): number;
  /** Returns standard output, and rejects if Compose fails. */
  compose(command: string, ...args: readonly string[]): Promise<string>;
  /** Returns the id of a service's container. */
  containerIdOf(service: string): Promise<string>;
  /** Runs the kubelab CLI directly on the host, which is faster than `./kubelab`. Rejects if it fails. */
  kubelab(...args: readonly string[]): Promise<string>;
  /** Runs `./kubelab`, the script that starts the CLI in a container. */
  runKubelabScript(args: readonly string[], input?: string): Promise<CommandResult>;
  /** The stock kubectl. */
  readonly kubectl: Kubectl;
  /** Waits until all components are ready, and returns the output of `kubelab status`. */
  untilReady(): Promise<string>;
  /** Removes the containers, the network and the volumes. */
  remove(): Promise<void>;
}

export const docker = (...args: readonly string[]): Promise<string> => mustRun('docker', args);

export async function createComposeCluster(options: ComposeOptions): Promise<ComposeCluster> {
  const { project, checkout, version, portPrefix = '' } = options;
  const tempFolder = mkdtempSync(join(tmpdir(), 'kubelab-compose-'));
  const dataFolderName = portPrefix === '' ? '.kubelab' : `.kubelab-${portPrefix}`;
  const dataFolder = join(checkout, dataFolderName);
  const subnetPrefix = options.env?.KUBELAB_NET ?? (await findFreeSubnet());
  const program = await locateCompose(version, tempFolder);
  const env = {
    COMPOSE_PROJECT_NAME: project,
    KUBELAB_NET: subnetPrefix,
    ...(portPrefix === '' ? {} : { KUBELAB_PORT_PREFIX: portPrefix, KUBELAB_DATA: `./${dataFolderName}` }),
    ...program.env,
    ...options.env,
  };
  const compose = async (command: string, ...args: readonly string[]) => {
    const settings = { cwd: checkout, env: { ...process.env, ...env }, executable: program.executable };
    const { out } = await execCompose(command, args, settings).catch((failure) => {
      throw new Error(`'compose ${command} ${args.join(' ')}' failed: ${failure.err ?? failure}`);
    });
    return out;
  };
  const kubelab = async (...args: readonly string[]) => {
    const attempt = () =>
      run(process.execPath, [join(root, 'dist/kubelab.mjs'), '--data', dataFolder, ...args], {
        // `add` and `remove` run Compose, which must be the version that started the project.
        env: program.env,
        timeoutMs: 2 * waitTimeoutMs,
      });
    return requireSuccess(['kubelab', ...args], await retryOnTimeout(args, attempt));
  };
  const kubeconfig = join(dataFolder, 'kubeconfig');
  const labelFiltersFor = (service: string) =>
    [`project=${project}`, `service=${service}`].map((label) => `--filter=label=com.docker.compose.${label}`);
  return {
    checkout,
    dataFolder,
    kubeconfig,
    network: `${project}_cluster`,
    subnetPrefix,
    env,
    publishedPort: (defaultPort) =>
      portPrefix === '' ? defaultPort : Number(portPrefix) * 10_000 + (defaultPort % 10_000),
    compose,
    containerIdOf: async (service) =>
      (await docker('ps', '--all', '--quiet', ...labelFiltersFor(service))).trim(),
    kubelab,
    runKubelabScript: (args, input) =>
      retryOnTimeout(args, () =>
        run(join(checkout, 'kubelab'), args, { cwd: checkout, env, input, timeoutMs: 2 * waitTimeoutMs }),
      ),
    kubectl: createKubectl(findKubectls().at(-1) ?? 'kubectl', { kubeconfig, cacheDirectory: tempFolder }),
    untilReady: () =>
      until('all components are ready', () => kubelab('status'), { timeoutMs: waitTimeoutMs }),
    remove: async () => {
      await compose('down', '--volumes', '--remove-orphans', '--timeout=1');
      rmSync(tempFolder, { recursive: true, force: true });
    },
  };
}

interface ComposeProgram {
  readonly env: Readonly<Record<string, string>>;
  readonly executable: IDockerComposeExecutableOptions;
}

/** Uses this machine's Compose if it has this version, and otherwise installs Compose from conda-forge. */
async function locateCompose(
  version: ComposeOptions['version'],
  tempFolder: string,
): Promise<ComposeProgram> {
  if (version === '1.29') {
    const versionResult = await run('sh', ['-c', 'docker-compose version --short']);
    if (!versionResult.stdout.startsWith('1.29')) {
      const program = join(await fetchFromCondaForge('docker-compose=1.29'), 'bin/docker-compose');
      symlinkSync(program, join(tempFolder, 'docker-compose'));
    }
    // kubelab prefers the Compose plugin, so shadow the system's plugin with a broken user-level plugin to
    // force version 1.29.
    mkdirSync(join(tempFolder, 'cli-plugins'));
    symlinkSync('/bin/false', join(tempFolder, 'cli-plugins/docker-compose'));
    const env = { DOCKER_CONFIG: tempFolder, PATH: `${tempFolder}:${process.env.PATH}` };
    return { env, executable: { executablePath: 'docker-compose', standalone: true } };
  }
  const executable = { executablePath: 'docker' };
  if ((await run('docker', ['compose', 'version'])).code === 0) return { env: {}, executable };
  mkdirSync(join(tempFolder, 'cli-plugins'));
  const plugin = join(await fetchFromCondaForge('docker-compose'), 'bin/docker-compose');
  symlinkSync(plugin, join(tempFolder, 'cli-plugins/docker-compose'));
  return { env: { DOCKER_CONFIG: tempFolder }, executable };
}

/**
 * Returns the first three octets of an IPv4 network that this machine does not use. A killed Docker engine
 * leaves its bridges behind, and they would break a new network with the same addresses.
 */
export async function findFreeSubnet(): Promise<string> {
  const addresses = await mustRun('ip', ['-4', '-oneline', 'address']);
  const candidateSubnets = Array.from({ length: 20 }, (_, index) => `172.31.${77 + index}`);
  const freeSubnet = candidateSubnets.find((net) => !addresses.includes(` ${net}.`));
  if (freeSubnet === undefined)
    throw new Error(
      `${candidateSubnets[0]}.0/24 and the ${candidateSubnets.length - 1} after it are taken:\n${addresses}`,
    );
  return freeSubnet;
}
