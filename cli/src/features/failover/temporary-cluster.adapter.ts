import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import type { FailoverTest, Session } from '@kubelab/failover';
import { buildClusterConfig } from '@kubelab/failover';
import { nodeLabels, readMachine } from '@kubelab/kubelet';
import type { CacheSettings } from '@kubelab/registry';
import { portSpan, subnetOf } from '@kubelab/supervisor/cluster';
import { removeContainerFiles } from '@kubelab/supervisor/rootless';
import { shellQuote, UsageError } from '@kubelab/terminal';
import { subnetClaimAddress } from '@kubelab/topology';
import { messageOf } from '@kubelab/world/helpers';
import { claimDataDirectory } from '../../cluster/data-ownership.js';
import { isPortInUse } from '../../cluster/port.adapter.js';
import type { CommandHost } from '../../host/command-host.js';
import { requireSupportedOs } from '../machine/system.js';
import { startProcessTree } from '../test-run/process-tree.adapter.js';
import { ClusterCache } from './cluster-cache.js';
import { ImagePreparation } from './image-preparation.adapter.js';
import { checkMachineRequirements, chooseProxyMode, prefersOwnNetwork } from './requirements.js';

/** One block of ports for each of the 31 subnets, below the NodePorts and the kernel's ephemeral ports. */
const portBlocks = { first: 11_600, count: 31, size: portSpan + 1 };
/** An offset within a block that no component uses (docs/reference/ports.md). */
const reservationOffset = 99;
const stopGraceMs = 30_000;
const errorTextMax = 65_536;

interface StartOptions extends Pick<Session, 'signal' | 'progress' | 'warn'> {
  /** The directory in which the cluster's folder is created. */
  readonly parent: string;
  readonly cache: CacheSettings | undefined;
}

/**
 * A throwaway cluster for one failover test, started with `kubelab up` in a new folder. The cluster stops
 * even if this process is killed.
 */
export class TemporaryCluster {
  readonly #host: CommandHost;
  #folder: string | undefined;
  #portReservation: Server | undefined;
  #cache: ClusterCache | undefined;
  #images: ImagePreparation | undefined;
  /** Set once the cluster runs. */
  dataDirectory: string | undefined;

  constructor(host: CommandHost) {
    this.#host = host;
  }

  /**
   * Returns the data directory. Rejects with UsageError. Always call remove() afterwards, even if the start
   * failed. The start cannot be interrupted, because components that get a signal while they start may leave
   * processes behind.
   */
  async start(test: FailoverTest, options: StartOptions): Promise<string> {
    const { parent, cache, warn } = options;
    requireSupportedOs(this.#host);
    await checkMachineRequirements(this.#host, test);
    const config = await this.#buildConfig(test, warn);
    try {
      await mkdir(parent, { recursive: true });
      this.#folder = await mkdtemp(join(parent, 'kubelab-'));
    } catch (error) {
      throw new UsageError(`${messageOf(error)}; choose another directory with --directory`);
    }
    const configPath = join(this.#folder, 'config.json');
    const dataDirectory = join(this.#folder, 'data');
    await writeFile(
      configPath,
      JSON.stringify({ ...config, port: config.port ?? (await this.#reservePorts()) }),
    );
    const session = { ...options, host: this.#host, test, dataDirectory };
    await this.#host.world.disk.makeDirectory(dataDirectory, { private: true });
    await claimDataDirectory(this.#host.world.disk, dataDirectory);
    this.#cache = new ClusterCache(session);
    if (cache !== undefined) await this.#cache.open(cache);
    const clusterStart = this.#runKubelab(
      [
        'up',
        '--detach',
        '--data',
        dataDirectory,
        '--config',
        configPath,
        '--until-exit-of',
        String(this.#host.pid),
        ...((await prefersOwnNetwork(this.#host)) ? ['--placement', 'namespaces'] : []),
      ],
      warn,
    );
    this.#images = new ImagePreparation(session);
    const imageLoad = this.#images.start();
    await Promise.allSettled([clusterStart, imageLoad]);
    const failure = await clusterStart;
    if (failure !== undefined) throw new UsageError(`the cluster did not start: ${failure}`);
    this.dataDirectory = dataDirectory;
    await imageLoad;
    await this.#cache.saveSelfTests();
    return dataDirectory;
  }

  /** Stops and deletes the cluster. Returns an error message if the cleanup failed. */
  async remove(): Promise<string | undefined> {
    if (this.#folder === undefined) return undefined;
    const dataDirectory = join(this.#folder, 'data');
    await this.#images?.stop();
    const hasStarted = await this.#host.world.disk.exists(join(dataDirectory, 'cluster.json'));
    const failure = hasStarted
      ? await this.#runKubelab(['down', '--wipe', '--data', dataDirectory])
      : undefined;
    this.#portReservation?.close();
    await this.#cache?.close();
    if (failure !== undefined)
      return `${failure}; to try again, run: kubelab down --wipe --data ${shellQuote(dataDirectory)}`;
    return removeContainerFiles(this.#host, this.#folder, undefined).then(() => undefined, messageOf);
  }

  /**
   * Prefers the nftables mode for a client, which then sees connection refusals and timeouts from the kernel
   * rather than from a userspace proxy.
   */
  async #buildConfig(test: FailoverTest, warn: (text: string) => void): Promise<FailoverTest['cluster']> {
    const machine = readMachine();
    const config = buildClusterConfig(test, { ...machine, labels: nodeLabels('', machine) });
    if (config.proxyMode !== undefined || test.client === undefined) return config;
    const { reason, ...mode } = await chooseProxyMode(this.#host.world, test);
    if (reason !== undefined) warn(`kube-proxy runs in userspace mode: ${reason}.`);
    return { ...config, ...mode };
  }

  /**
   * Finds a free block of ports and listens on one of them, so that a test that starts at the same moment
   * takes another block.
   */
  async #reservePorts(): Promise<number> {
    for (let index = 0; index < portBlocks.count; index += 1) {
      const port = portBlocks.first + index * portBlocks.size;
      this.#portReservation = await tryListen(port + reservationOffset);
      if (this.#portReservation !== undefined && (await isBlockFree(port))) return port;
      this.#portReservation?.close();
    }
    throw new UsageError('there are no free ports for another cluster; choose them with --port');
  }

  /**
   * Runs a command in its own process group, so that Ctrl-C does not interrupt it. Returns the error message
   * if the command fails.
   */
  async #runKubelab(args: readonly string[], warn?: (text: string) => void): Promise<string | undefined> {
    const { node, cliEntry } = this.#host;
    // The components then save CPU time instead of memory (testing/bench/README.md).
    const env = { ...this.#host.env, KUBELAB_SHORT_LIVED: '1' };
    let stderrText = '';
    const onOutput = (bytes: Uint8Array, stream: string) => {
      if (stream === 'stderr') stderrText = `${stderrText}${Buffer.from(bytes)}`.slice(-errorTextMax);
    };
    const processTree = await startProcessTree({ command: [node, cliEntry, ...args], env, onOutput });
    const code = await processTree.exited;
    await processTree.end(stopGraceMs);
    for (const [, text = ''] of stderrText.matchAll(/^(?:note|warning): (.+)$/gm))
      warn?.(`Cluster: ${text.replace(/ --data .* doctor'/, " doctor'")}`);
    return code === 0
      ? undefined
      : stderrText
          .split(/^kubelab: /m)
          .at(-1)
          ?.trim() || `exit code ${code}`;
  }
}

function tryListen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => resolve(undefined)).listen(port, '127.0.0.1', () => resolve(server));
  });
}

async function isBlockFree(basePort: number): Promise<boolean> {
  const subnet = subnetOf(basePort);
  // Subnet 0 is left to the default cluster, which may start later.
  if (subnet === 0 || (await isPortInUse(subnetClaimAddress(subnet)))) return false;
  for (let offset = 0; offset < portBlocks.size; offset += 1) {
    if (offset !== reservationOffset && (await isPortInUse({ host: '127.0.0.1', port: basePort + offset })))
      return false;
  }
  return true;
}
