import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ensurePki, groups, kubeconfig } from '@kubelab/pki';
import { createRealWorld } from '@kubelab/world';
import { flagArgs } from '../flags.js';
import { HttpClient, type HttpResult } from './http-client.js';
import {
  controllerKinds,
  etcdPort,
  httpsPort,
  kubelabPrograms,
  kubernetesPrograms,
  type Program,
  type Programs,
} from './programs.js';

export interface ApiClusterOptions {
  readonly root: string;
  readonly directory: string;
  /** Path of the apiserver's main.js, so that two versions can be compared. */
  readonly main: string;
  /** Additional flags for the apiserver. */
  readonly args?: readonly string[];
  /** Path of Kubernetes' own apiserver. If set, kube-apiserver and etcd run instead of kubelab's servers. */
  readonly kubeApiserver?: string | undefined;
}

/**
 * Runs one etcd member and one apiserver as processes, with real disk writes and TLS,
 * and is a client of the apiserver.
 */
export class ApiCluster {
  /** The client's credentials. The certificate is also valid for a server on loopback. */
  readonly tls: Readonly<Record<'ca' | 'cert' | 'key', string>>;
  readonly #options: ApiClusterOptions;
  readonly #processes: ChildProcess[] = [];
  readonly #client: HttpClient;

  private constructor(options: ApiClusterOptions, tls: ApiCluster['tls']) {
    this.tls = tls;
    this.#options = options;
    this.#client = new HttpClient(httpsPort, tls);
  }

  static async create(options: ApiClusterOptions): Promise<ApiCluster> {
    const world = createRealWorld({ host: 'bench' });
    const hosts = ['localhost', '127.0.0.1'];
    const pkiDirectory = join(options.directory, 'pki');
    await ensurePki(world, pkiDirectory, [
      { name: 'etcd-raft-0', commonName: 'etcd-raft-0', organizations: [groups.etcdMembers], hosts },
      { name: 'apiserver-0', commonName: 'apiserver-0', organizations: ['kubelab:apiservers'], hosts },
      { name: 'driver', commonName: 'bench', organizations: ['system:masters'], hosts },
      ...controllerKinds.map((kind) => ({
        name: `${kind}-0`,
        commonName: `system:kube-${kind}`,
        organizations: [],
        hosts,
      })),
    ]);
    const readPkiFile = (name: string) => readFileSync(join(pkiDirectory, name), 'utf8');
    for (const kind of controllerKinds) {
      const pems = {
        caPem: readPkiFile('ca.crt'),
        certPem: readPkiFile(`${kind}-0.crt`),
        keyPem: readPkiFile(`${kind}-0.key`),
      };
      const contextFields = {
        server: `https://127.0.0.1:${httpsPort}`,
        clusterName: 'bench',
        userName: kind,
      };
      writeFileSync(join(pkiDirectory, `${kind}.conf`), kubeconfig({ ...pems, ...contextFields }));
    }
    const tls = {
      ca: readPkiFile('ca.crt'),
      cert: readPkiFile('driver.crt'),
      key: readPkiFile('driver.key'),
    };
    return new ApiCluster(options, tls);
  }

  /**
   * Starts etcd and the apiserver. Returns the time from the apiserver's start until it is ready, and the CPU
   * time that it used.
   */
  async start(): Promise<{ readonly readyMs: number; readonly cpuMs: number }> {
    await this.#spawn('etcd-raft', this.#programs.etcd);
    // Gives etcd time to start, so that the measurement covers only the apiserver.
    await sleep(1_500);
    const startedAtMs = performance.now();
    await this.#startApiserver();
    return { readyMs: performance.now() - startedAtMs, cpuMs: this.apiserverCpuMs() };
  }

  /**
   * Starts etcd, the apiserver, the controller-manager and the scheduler, each as soon as its dependency
   * responds. Resolves when the apiserver is ready.
   */
  async startControlPlane(): Promise<void> {
    await this.#spawn('etcd-raft', this.#programs.etcd);
    await this.#waitUntilReady(async () => {
      const socket = connect(etcdPort, '127.0.0.1');
      await once(socket, 'connect');
      socket.destroy();
      return true;
    });
    await this.#startApiserver();
    for (const kind of controllerKinds) await this.#spawn(kind, this.#programs[kind]);
  }

  get #programs(): Programs {
    const { directory, kubeApiserver } = this.#options;
    return kubeApiserver === undefined
      ? kubelabPrograms(this.#options)
      : kubernetesPrograms({ directory, kubeApiserver });
  }

  async #startApiserver(): Promise<void> {
    await this.#spawn('apiserver', this.#programs.apiserver);
    await this.#waitUntilReady(async () => (await this.call('GET', '/readyz')).code === 200);
  }

  async #waitUntilReady(probe: () => Promise<boolean>): Promise<void> {
    const startedAtMs = performance.now();
    while (!(await probe().catch(() => false))) {
      const hasExited = this.#processes.some(({ exitCode }) => exitCode !== null);
      if (hasExited || performance.now() - startedAtMs > 60_000)
        throw new Error(`not ready:\n${this.#readLogTails()}`);
      await sleep(20);
    }
  }

  /** Sends and accepts JSON, unless the caller overrides these headers. */
  call(
    method: string,
    path: string,
    body?: object,
    extraHeaders: Readonly<Record<string, string>> = {},
  ): Promise<HttpResult> {
    const contentTypeHeader = body === undefined ? {} : { 'content-type': 'application/json' };
    const headers = Object.entries({ accept: 'application/json', ...contentTypeHeader, ...extraHeaders });
    const headerLines = headers.map(([name, value]) => `${name}: ${value}\r\n`).join('');
    return this.#client.call(method, path, headerLines, body === undefined ? '' : JSON.stringify(body));
  }

  /** Starts a watch and calls `onEvent` for each event. Resolves when the response starts. */
  watch(path: string, onEvent: (chunk: Buffer) => void, onClose?: () => void): Promise<() => void> {
    return this.#client.watch(path, onEvent, onClose);
  }

  /**
   * Runs the installed kubectl as an administrator. Its output is discarded, and its cache is stored in the
   * benchmark's directory.
   */
  async kubectl(...args: readonly string[]): Promise<void> {
    const { directory } = this.#options;
    const pkiPath = (file: string) => join(directory, 'pki', file);
    const flags = flagArgs({
      '--server': `https://127.0.0.1:${httpsPort}`,
      '--certificate-authority': pkiPath('ca.crt'),
      '--client-certificate': pkiPath('driver.crt'),
      '--client-key': pkiPath('driver.key'),
      '--cache-dir': join(directory, 'kubectl'),
    });
    await promisify(execFile)('kubectl', [...flags, ...args]);
  }

  /** Writes a file for kubectl, and returns its path. */
  writeManifest(name: string, objects: readonly object[]): string {
    const path = join(this.#options.directory, name);
    writeFileSync(path, objects.map((object) => `${JSON.stringify(object)}\n---\n`).join(''));
    return path;
  }

  /**
   * Process IDs: the etcd member, the apiserver, and then the controller-manager and the scheduler, if
   * started.
   */
  get pids(): readonly number[] {
    return this.#processes.flatMap(({ pid }) => pid ?? []);
  }

  /**
   * The apiserver's memory, and the largest delay of its event loop since the last call (if it reports one).
   */
  async readLagAndMemory(): Promise<{ readonly lagMs: number | undefined; readonly residentMiB: number }> {
    const { body } = await this.call('GET', '/metrics');
    const lagSeconds = /nodejs_eventloop_lag_seconds\{quantile="1"\} (\S+)/.exec(body.toString())?.[1];
    const apiserver = this.#processes[1];
    const status = readFileSync(`/proc/${apiserver?.pid}/status`, 'utf8');
    const residentKiB = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1] ?? 0);
    return {
      lagMs: lagSeconds === undefined ? undefined : Number(lagSeconds) * 1000,
      residentMiB: residentKiB / 1024,
    };
  }

  /** User and system time of the apiserver. Linux counts it in hundredths of a second. */
  apiserverCpuMs(): number {
    const stat = readFileSync(`/proc/${this.#processes[1]?.pid}/stat`, 'utf8').split(' ');
    // These two fields are utime and stime.
    return (Number(stat[13]) + Number(stat[14])) * 10;
  }

  /** CPU time of all programs. */
  totalCpuMs(): number {
    return this.pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
  }

  async stop(): Promise<void> {
    this.#client.close();
    // Uses SIGTERM, so that Node.js can still write a profile if one was requested.
    await Promise.all(
      this.#processes.reverse().map(async (child) => {
        if (child.exitCode !== null || child.signalCode !== null) return;
        const exited = new Promise((resolve) => child.once('exit', resolve));
        child.kill('SIGTERM');
        await Promise.race([exited, sleep(8_000).then(() => child.kill('SIGKILL'))]);
      }),
    );
  }

  /** Rejects if the program is not installed. */
  async #spawn(name: string, { command, args, env }: Program): Promise<void> {
    const logFd = openSync(join(this.#options.directory, `${name}.log`), 'a');
    const child = spawn(command, args, { env, stdio: ['ignore', logFd, logFd] });
    await once(child, 'spawn');
    this.#processes.push(child);
  }

  /** The last lines of all logs. */
  #readLogTails(): string {
    const { directory } = this.#options;
    return readdirSync(directory)
      .filter((name) => name.endsWith('.log'))
      .map((name) => readFileSync(join(directory, name), 'utf8').slice(-1_000))
      .join('\n');
  }
}

/** Returns a process's CPU time. Each thread's schedstat begins with its time in nanoseconds. */
export function cpuMsOf(pid: number): number {
  let nanoseconds = 0;
  const taskDirectory = `/proc/${pid}/task`;
  for (const thread of readdirSync(taskDirectory))
    nanoseconds += Number(readFileSync(`${taskDirectory}/${thread}/schedstat`, 'utf8').split(' ', 1)[0]);
  return nanoseconds / 1e6;
}
