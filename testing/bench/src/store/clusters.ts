import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { flagArgs } from '../flags.js';
import type { DriverReport, DriverTask } from './driver-task.js';

const execFileAsync = promisify(execFile);
const members = [0, 1, 2] as const;
const commandTimeoutMs = 900_000;
const driverOutputBytesMax = 1 << 20;

export interface TlsFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/**
 * A local three-member cluster for the store benchmark, running either kubelab's etcd-raft or real etcd.
 * Members can be stopped, restarted and killed.
 */
export abstract class StoreCluster {
  abstract readonly name: string;
  abstract readonly version: string;
  readonly directory: string;
  readonly tlsFilesOf: (name: string) => TlsFiles;
  readonly #processes = new Map<number, ChildProcess>();

  constructor(directory: string, tlsFilesOf: (name: string) => TlsFiles) {
    this.directory = directory;
    this.tlsFilesOf = tlsFilesOf;
  }

  protected abstract memberCommand(member: number): readonly string[];
  /** The command line of the driver, which is the process that generates the load. */
  protected abstract driverCommand(): readonly string[];
  /** The address at which the load driver connects to the member. */
  abstract driverEndpoint(member: number): string;
  /** Address of the member's etcd gRPC API. */
  abstract etcdEndpoint(member: number): string;

  start(...memberIndexes: readonly number[]): void {
    mkdirSync(this.directory, { recursive: true });
    for (const member of memberIndexes.length > 0 ? memberIndexes : members) {
      const [program = '', ...args] = this.memberCommand(member);
      const logFd = openSync(join(this.directory, `${member}.log`), 'a');
      this.#processes.set(member, spawn(program, args, { stdio: ['ignore', logFd, logFd] }));
    }
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM', ...memberIndexes: readonly number[]): Promise<void> {
    const selectedProcesses = [...this.#processes].filter(
      ([member]) => memberIndexes.length === 0 || memberIndexes.includes(member),
    );
    await Promise.all(
      selectedProcesses.map(async ([member, child]) => {
        this.#processes.delete(member);
        if (child.exitCode !== null || child.signalCode !== null) return;
        const exited = new Promise((resolve) => child.once('exit', resolve));
        child.kill(signal);
        await exited;
      }),
    );
  }

  wipe(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Runs the load driver with one task, and returns its report. */
  async runDriver(taskOptions: Omit<DriverTask, 'endpoints' | keyof TlsFiles>): Promise<DriverReport> {
    const [program = '', ...args] = this.driverCommand();
    const endpoints = members.map((member) => this.driverEndpoint(member));
    const task: DriverTask = { ...taskOptions, endpoints, ...this.tlsFilesOf('driver') };
    const { stdout } = await execFileAsync(program, [...args, JSON.stringify(task)], {
      timeout: commandTimeoutMs,
      maxBuffer: driverOutputBytesMax,
    });
    return JSON.parse(stdout);
  }

  /**
   * Saves a snapshot of the first member with etcdctl over gRPC, and returns the milliseconds that it took.
   */
  async saveSnapshot(): Promise<number> {
    const { caFile, certFile, keyFile } = this.tlsFilesOf('driver');
    const file = join(this.directory, 'saved.db');
    const connectionFlags = [
      `--endpoints=https://${this.etcdEndpoint(0)}`,
      `--cacert=${caFile}`,
      `--cert=${certFile}`,
      `--key=${keyFile}`,
    ];
    const startedAtMs = performance.now();
    await execFileAsync('etcdctl', [...connectionFlags, 'snapshot', 'save', file], {
      timeout: commandTimeoutMs,
      env: { ...process.env, ETCDCTL_API: '3' },
    });
    const elapsedMs = performance.now() - startedAtMs;
    rmSync(file);
    return elapsedMs;
  }

  /** Resident memory in bytes of the member that uses the most. */
  residentBytes(): number {
    const sizes = [...this.#processes.values()].map((child) => {
      const status = readFileSync(`/proc/${child.pid}/status`, 'utf8');
      return Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? 0) * 1024;
    });
    return Math.max(...sizes);
  }

  protected readLog(member: number): string {
    return readFileSync(join(this.directory, `${member}.log`), 'utf8');
  }

  /** Finds the leader in the members' logs: the one that was elected last. */
  abstract findLeader(): number;
}

/**
 * Flags for Node.js, for example for profiles: `KUBELAB_BENCH_NODE_FLAGS='--cpu-prof --cpu-prof-dir=DIR'`.
 */
function nodeFlags(): string[] {
  return (process.env.KUBELAB_BENCH_NODE_FLAGS ?? '').split(' ').filter((flag) => flag !== '');
}

const memberPort = (base: number, member: number) => base + member;

export class KubelabCluster extends StoreCluster {
  readonly name = 'kubelab';
  readonly version = `Node.js ${process.versions.node}`;
  readonly #root: string;
  readonly #backend: string;

  constructor(directory: string, tlsFilesOf: (name: string) => TlsFiles, root: string, backend = 'memory') {
    super(directory, tlsFilesOf);
    this.#root = root;
    this.#backend = backend;
  }

  driverEndpoint(member: number): string {
    return `127.0.0.1:${memberPort(19_470, member)}`;
  }

  etcdEndpoint(member: number): string {
    return `127.0.0.1:${memberPort(19_475, member)}`;
  }

  protected memberCommand(member: number): readonly string[] {
    const name = `etcd-raft-${member}`;
    const tls = this.tlsFilesOf(name);
    const initialCluster = members
      .map((other) => `etcd-raft-${other}=${this.driverEndpoint(other)}`)
      .join(',');
    return [
      process.execPath,
      '--max-semi-space-size=8', // `kubelab up` uses 4, to save memory.
      ...nodeFlags(),
      join(this.#root, 'dist/etcd-raft.mjs'),
      ...flagArgs({
        '--name': name,
        '--listen': this.driverEndpoint(member),
        '--data-dir': join(this.directory, name),
        '--ca-file': tls.caFile,
        '--cert-file': tls.certFile,
        '--key-file': tls.keyFile,
        '--initial-cluster': initialCluster,
        '--election-timeout': '1000',
        '--heartbeat-interval': '100',
        '--backend': this.#backend,
        '--quota-backend-bytes': '8000000000',
        '--listen-client': this.etcdEndpoint(member),
      }),
    ];
  }

  protected driverCommand(): readonly string[] {
    return [
      process.execPath,
      ...nodeFlags(),
      join(this.#root, 'testing/bench/dist/src/store/driver-main.js'),
    ];
  }

  findLeader(): number {
    const terms = members.map((member) => {
      const leaderLogLines = this.readLog(member)
        .split('\n')
        .filter((line) => line.includes('"role":"leader"'));
      return Number(/"term":(\d+)/.exec(leaderLogLines.at(-1) ?? '')?.[1] ?? 0);
    });
    return terms.indexOf(Math.max(...terms));
  }
}

/**
 * Debian's etcd-server 3.4 with the same certificates, and a driver in Go that
 * uses etcd's own client library.
 */
export class EtcdCluster extends StoreCluster {
  readonly name = 'etcd';
  readonly version: string;
  readonly #driverPath: string;

  constructor(directory: string, tlsFilesOf: (name: string) => TlsFiles, driverPath: string) {
    super(directory, tlsFilesOf);
    this.#driverPath = driverPath;
    const { stdout } = spawnSync('etcd', ['--version'], { encoding: 'utf8' });
    this.version = /etcd Version: (\S+)/.exec(stdout ?? '')?.[1] ?? '';
    if (this.version === '') throw new Error('there is no etcd to compare with: apt-get install etcd-server');
  }

  driverEndpoint(member: number): string {
    return `127.0.0.1:${memberPort(19_480, member)}`;
  }

  etcdEndpoint(member: number): string {
    return this.driverEndpoint(member);
  }

  protected memberCommand(member: number): readonly string[] {
    const name = `m${member}`;
    const { caFile, certFile, keyFile } = this.tlsFilesOf(`etcd-raft-${member}`);
    const clientUrl = `https://${this.driverEndpoint(member)}`;
    const peerUrl = (other: number) => `https://127.0.0.1:${memberPort(19_490, other)}`;
    const initialCluster = members.map((other) => `m${other}=${peerUrl(other)}`).join(',');
    return [
      'etcd',
      ...flagArgs({
        '--name': name,
        '--data-dir': join(this.directory, name),
        '--quota-backend-bytes': '8000000000',
        '--listen-client-urls': clientUrl,
        '--advertise-client-urls': clientUrl,
        '--listen-peer-urls': peerUrl(member),
        '--initial-advertise-peer-urls': peerUrl(member),
        '--initial-cluster': initialCluster,
        '--logger': 'zap',
        '--log-outputs': 'stderr',
        '--log-level': 'info',
        '--trusted-ca-file': caFile,
        '--cert-file': certFile,
        '--key-file': keyFile,
      }),
      '--client-cert-auth',
      ...flagArgs({
        '--peer-trusted-ca-file': caFile,
        '--peer-cert-file': certFile,
        '--peer-key-file': keyFile,
      }),
      '--peer-client-cert-auth',
    ];
  }

  protected driverCommand(): readonly string[] {
    return [this.#driverPath];
  }

  findLeader(): number {
    const terms = members.map((member) => {
      const leaderLogLines = [...this.readLog(member).matchAll(/became leader at term (\d+)/g)];
      return Number(leaderLogLines.at(-1)?.[1] ?? 0);
    });
    return terms.indexOf(Math.max(...terms));
  }
}

/** Compiles the driver with Debian's package of etcd's client library. Later runs reuse the program. */
export function buildEtcdDriver(root: string, cacheDirectory: string): string {
  const program = join(cacheDirectory, 'etcd-driver');
  if (existsSync(program)) return program;
  const source = join(root, 'testing/bench/etcd-driver/main.go');
  const env = { ...process.env, GO111MODULE: 'off', GOPATH: '/usr/share/gocode', GOFLAGS: '' };
  const buildResult = spawnSync('go', ['build', '-o', program, source], { encoding: 'utf8', env });
  if (buildResult.status === 0) return program;
  const reason = buildResult.error?.message ?? buildResult.stderr;
  throw new Error(
    `etcd's driver was not built: ${reason}\nIt needs: apt-get install golang-go golang-etcd-server-dev etcd-server`,
  );
}
