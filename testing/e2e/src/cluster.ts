import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { blockDockerHub } from '@kubelab/registry/mock';
import { createKubectl, defaultKubectl, type Kubectl } from './kubectl.js';
import { untilSubnetIsFree } from './port-locks.js';
import { reportRetry } from './report-retry.js';
import { retryOnTimeout } from './retry-on-timeout.js';
import {
  type BackgroundCommand,
  type CommandResult,
  requireSuccess,
  run,
  runInBackground,
  sleep,
  until,
} from './run.js';

export const root = resolve(dirname(fileURLToPath(import.meta.url)), '../../../..');
/** When a test is killed, its cluster needs up to this long to notice, stop its pods and free its ports. */
const portReleaseMs = 30_000;
/**
 * How many times to repeat `kubelab status` if a component is unresponsive. The command waits only 0.6 s,
 * which a healthy component can exceed on a busy machine.
 */
const unresponsiveRetries = 5;
/** How long `waitForRole` waits, because no component has the role during a leader election. */
const electionMsMax = 30_000;
const portInUsePattern = /port \d+ on 127\.0\.0\.1, which .* needs, is in use/;

export interface ComponentState {
  readonly name: string;
  readonly kind: string;
  readonly pid: number | null;
  readonly address: string;
  readonly state: string;
  readonly role: string;
  readonly ready: boolean;
}

/**
 * A multi-process cluster, started by `kubelab up`, for a test or a benchmark, with its own ports and data
 * directory.
 */
export interface TestCluster {
  readonly dataDirectory: string;
  readonly port: number;
  readonly kubeconfig: string;
  /** TLS options for Node's https, with the certificate of a component or of `admin`. */
  certificate(name: string): { readonly ca: Buffer; readonly cert: Buffer; readonly key: Buffer };
  /** Runs the kubelab CLI and returns its stdout. Rejects if the command fails. */
  kubelab(...args: readonly string[]): Promise<string>;
  /** Runs the kubelab CLI and returns its exit code and output, even if the command fails. */
  kubelabResult(...args: readonly string[]): Promise<CommandResult>;
  /** Starts a command that runs until it is stopped. */
  kubelabInBackground(...args: readonly string[]): BackgroundCommand;
  components(): Promise<ComponentState[]>;
  component(name: string): Promise<ComponentState>;
  /** Waits for a component with this kind and role, such as the Raft leader or the active scheduler. */
  waitForRole(kind: string, role: string): Promise<ComponentState>;
  untilReady(timeoutMs?: number): Promise<void>;
  /**
   * Uses the kubectl at `path`. Default: the newest installed kubectl, or kubelab's built-in kubectl if none
   * is installed.
   */
  kubectl(path?: string): Kubectl;
  /**
   * Starts the cluster, or restarts it with the same data directory. Pods are processes, unless
   * `flags` select another runtime.
   */
  up(...flags: readonly string[]): Promise<string>;
  down(): Promise<void>;
  /** Stops the cluster and deletes its data. */
  remove(): Promise<void>;
}

/** Fields of the file for `kubelab up --config`. */
interface ClusterConfig {
  readonly members: number;
  readonly apiservers: number;
  readonly schedulers: number;
  readonly controllerManagers: number;
  /** The component kinds that are not started. */
  readonly without?: readonly string[];
}

/**
 * One replica of each component, for tests that need no failover. Each process costs CPU time, both to start
 * and while it is idle.
 */
export const unreplicatedConfig: ClusterConfig = {
  members: 1,
  apiservers: 1,
  schedulers: 1,
  controllerManagers: 1,
};

/** Only the components that run pods and Services. */
export const minimalConfig: ClusterConfig = {
  ...unreplicatedConfig,
  without: ['cloud-controller-manager', 'dns', 'chaos', 'history', 'dashboard'],
};

/** Writes `config` to a file in `directory`, and returns the flags with which `kubelab up` reads it. */
export function writeConfigFlags(directory: string, config: ClusterConfig): string[] {
  const file = join(directory, 'test-config.json');
  writeFileSync(file, JSON.stringify(config));
  return ['--config', file];
}

interface TestClusterOptions {
  readonly port: number;
  readonly nodes?: number;
  /** Default: all components, with their usual replicas. */
  readonly config?: ClusterConfig;
  /** Leaves the choice of the runtime to `kubelab up`. */
  readonly usesDefaultRuntime?: boolean;
  /** The kubelab checkout whose build is used. Default: this checkout. */
  readonly root?: string;
}

export function testCluster(options: TestClusterOptions): TestCluster {
  const cliPath = join(options.root ?? root, 'dist/kubelab.mjs');
  const dataDirectory = mkdtempSync(join(tmpdir(), 'kubelab-e2e-'));
  // Tests also keep their own files there, so the folder is marked before the first start.
  writeFileSync(
    join(dataDirectory, '.gitignore'),
    '# kubelab data directory\n*\n# end of kubelab data directory\n',
  );
  const kubeconfig = join(dataDirectory, 'kubeconfig');
  const kubelabResult = (...args: readonly string[]) =>
    retryOnTimeout(args, () =>
      run(process.execPath, [cliPath, '--data', dataDirectory, ...args], { timeoutMs: 180_000 }),
    );
  const kubelab = async (...args: readonly string[]) =>
    requireSuccess(['kubelab', ...args], await kubelabResult(...args));
  const components = async (retries = 0): Promise<ComponentState[]> => {
    // If the cluster is not ready, the command exits with 1, but still prints the state.
    const { stdout } = await kubelabResult('status', '-o', 'json');
    const status: { components: ComponentState[] } = JSON.parse(stdout);
    const unresponsive = status.components.find(({ state }) => state === 'unresponsive');
    if (unresponsive === undefined || retries === unresponsiveRetries) return status.components;
    reportRetry('kubelab status', retries + 1, `${unresponsive.name} is unresponsive`);
    return components(retries + 1);
  };
  const findComponent = async (description: string, matches: (component: ComponentState) => boolean) => {
    const found = (await components()).find(matches);
    if (found === undefined) throw new Error(`no component is ${description}`);
    return found;
  };
  return {
    dataDirectory,
    port: options.port,
    kubeconfig,
    certificate: (name) => {
      const readPkiFile = (fileName: string) => readFileSync(join(dataDirectory, 'pki', fileName));
      return { ca: readPkiFile('ca.crt'), cert: readPkiFile(`${name}.crt`), key: readPkiFile(`${name}.key`) };
    },
    kubelab,
    kubelabResult,
    kubelabInBackground: (...args) =>
      runInBackground(process.execPath, [cliPath, '--data', dataDirectory, ...args]),
    components,
    component: (name) => findComponent(`called ${name}`, (component) => component.name === name),
    waitForRole: (kind, role) => {
      const findHolder = () => findComponent(`${role} ${kind}`, (c) => c.kind === kind && c.role === role);
      return until(`one ${kind} is ${role}`, findHolder, { timeoutMs: electionMsMax });
    },
    untilReady: async (timeoutMs = 60_000) => {
      const isReady = async () => (await kubelabResult('status')).code === 0;
      await until('the cluster is ready', isReady, { timeoutMs });
    },
    kubectl: (path = defaultKubectl()) => {
      return createKubectl(path, { kubeconfig, cacheDirectory: join(dataDirectory, 'kubectl-cache') });
    },
    up: async (...flags) => {
      const args = ['up', '--detach', '--port', String(options.port), '--nodes', String(options.nodes ?? 2)];
      // Tests must not resolve names outside of the cluster.
      args.push('--dns-upstream', 'none');
      if (options.config !== undefined) args.push(...writeConfigFlags(dataDirectory, options.config));
      blockDockerHub(dataDirectory);
      if (!options.usesDefaultRuntime && !flags.includes('--runtime')) args.push('--runtime', 'process');
      // If the test is killed, it cannot stop its cluster. This flag lets the cluster stop itself.
      const start = () => kubelabResult(...args, '--until-exit-of', String(process.pid), ...flags);
      await untilSubnetIsFree(options.port);
      const deadlineMs = performance.now() + portReleaseMs;
      let result = await start();
      for (let retry = 1; result.code !== 0 && portInUsePattern.test(result.stderr); retry += 1) {
        if (performance.now() >= deadlineMs) break;
        reportRetry('kubelab up', retry, result.stderr);
        await sleep(500);
        result = await start();
      }
      if (result.code !== 0)
        throw new Error(`up ended with ${result.code}:\n${result.stderr}${result.stdout}`);
      return result.stdout;
    },
    down: async () => {
      await kubelab('down');
    },
    remove: async () => {
      await kubelabResult('down');
      rmSync(dataDirectory, { recursive: true, force: true });
    },
  };
}
