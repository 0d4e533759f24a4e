import { debugService, type RunningComponent } from '@kubelab/component';
import {
  connectStore,
  encodeTxn,
  type Operation,
  type Store,
  StoreError,
  type TxnRequest,
} from '@kubelab/store';
import { silentTelemetry, type Telemetry } from '@kubelab/telemetry';
import { createLinks, type Links } from '@kubelab/wire';
import { createSimulation, type Simulation, type TlsMaterial } from '@kubelab/world';
import { type GuardedConfig, startGuardedMember } from '../../src/backup/guarded-start.js';
import type { Caller, EtcdServer } from '../../src/etcd-server.js';
import type { ReplicatedState } from '../../src/server/start.js';
import { createCheapPasswordHasher } from '../../src/state/passwords.adapter.js';

const port = 2380;

export function tlsOf(commonName: string, organization: string): TlsMaterial {
  return { caPem: '', certPem: '', keyPem: '', identity: { commonName, organizations: [organization] } };
}

export const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
export const text = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString();

/** Builds the identity of a test request: a client certificate without groups, and an optional auth token. */
export function testCaller(token?: string): Caller {
  const identity = { commonName: 'somebody', organizations: [] };
  return { identity, token, trace: undefined, signal: new AbortController().signal };
}

export const txnOf = (...success: Operation[]): Uint8Array =>
  encodeTxn({ compare: [], success, failure: [] });
export const put = (key: string, value: string, lease = 0n): Operation => ({
  type: 'put',
  key: bytes(key),
  value: bytes(value),
  lease,
});

export interface RunningMember {
  readonly server: EtcdServer;
  readonly state: ReplicatedState;
  role: string;
  /** Injects faults, such as delays, into this member's connections. */
  readonly links: Links;
  stop(): Promise<void>;
  /** Resolves with the error if the member fails, for example because of its disk. */
  failed(): Promise<Error> | undefined;
}

/**
 * A test fixture that runs real etcd members with simulated time, disks and network. `seed` makes each run
 * deterministic.
 */
export class EtcdCluster {
  readonly simulation: Simulation;
  readonly members = new Map<string, RunningMember>();
  /** Also has the members that stand by. */
  readonly components = new Map<string, RunningComponent>();
  /** The telemetry of members and clients. It outlives a crash. */
  readonly telemetry = new Map<string, Telemetry>();
  readonly #config: Partial<GuardedConfig>;
  timings: 'kubernetes' | undefined;

  constructor(seed: number, config: Partial<GuardedConfig> = {}) {
    this.simulation = createSimulation({ seed });
    this.#config = config;
  }

  #worldOf(name: string) {
    const world = this.simulation.world(name);
    return this.timings === undefined ? world : { ...world, timings: this.timings };
  }

  async start(
    name: string,
    memberNames: readonly string[],
    config: Partial<GuardedConfig> = {},
  ): Promise<RunningMember> {
    const world = this.#worldOf(name);
    const telemetry = silentTelemetry(world, 'etcd-raft', name);
    this.telemetry.set(name, telemetry);
    const links = createLinks();
    const debug = debugService({
      world,
      name,
      component: 'etcd-raft',
      telemetry,
      links,
      processInfo: () => ({ pid: 0, memoryBytes: 0 }),
      running: () => undefined,
    });
    let member: RunningMember | undefined;
    let role = '';
    const component = await startGuardedMember(world, {
      name,
      telemetry,
      links,
      debug,
      dataDirectory: '/data',
      listen: { host: name, port },
      tls: tlsOf(name, 'kubelab:etcd-members'),
      initialCluster: Object.fromEntries(memberNames.map((host) => [host, { host, port }])),
      electionTimeoutMs: 300,
      heartbeatIntervalMs: 50,
      hasher: createCheapPasswordHasher(),
      ...this.#config,
      ...config,
      observe: ({ status }) => {
        role = status.role;
        if (member !== undefined) member.role = role;
      },
      observeServer: (server, state) => {
        member = {
          server,
          state,
          role,
          links,
          stop: async () => component.stop(),
          failed: () => component.failed,
        };
        this.members.set(name, member);
      },
    });
    this.components.set(name, component);
    if (member === undefined) throw new Error(`${name} stands by as ${component.role()}`);
    return member;
  }

  async startAll(memberNames: readonly string[]): Promise<void> {
    await Promise.all(memberNames.map((name) => this.start(name, memberNames)));
    await this.waitUntil(() => this.leaderName() !== undefined);
  }

  crash(name: string): void {
    this.members.delete(name);
    this.components.delete(name);
    this.simulation.crash(name);
  }

  server(name: string): EtcdServer {
    const member = this.members.get(name);
    if (member === undefined) throw new Error(`${name} does not run`);
    return member.server;
  }

  leaderName(): string | undefined {
    return [...this.members].find(([, { role }]) => role === 'leader')?.[0];
  }

  leader(): EtcdServer {
    return this.server(this.leaderName() ?? 'no leader');
  }

  follower(): EtcdServer {
    const member = [...this.members].find(([, { role }]) => role === 'follower');
    return this.server(member?.[0] ?? 'no follower');
  }

  connectClient(name: string, hosts: readonly string[] = [...this.members.keys()]): Store {
    const world = this.#worldOf(name);
    const addresses = hosts.map((host) => ({ host, port }));
    const telemetry = silentTelemetry(world, 'client', name);
    this.telemetry.set(name, telemetry);
    return connectStore(
      { world, telemetry, links: createLinks() },
      { addresses, tls: tlsOf(name, 'kubelab:apiservers') },
    );
  }

  /** Runs in virtual time until `work` is done. */
  async run<T>(work: () => Promise<T>, withinMs = 120_000): Promise<T> {
    let result: { readonly value: T } | { readonly error: unknown } | undefined;
    work().then(
      (value) => {
        result = { value };
      },
      (error: unknown) => {
        result = { error };
      },
    );
    await this.simulation.run({
      untilMs: this.simulation.nowMs + withinMs,
      until: () => result !== undefined,
    });
    if (result === undefined) throw new Error('the work did not end');
    if ('error' in result) throw result.error;
    return result.value;
  }

  wait(ms: number): Promise<void> {
    return new Promise((resolve) => this.simulation.schedule(ms, resolve));
  }

  async waitUntil(condition: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await condition())) await this.wait(20);
  }
}

/**
 * Returns the message of the StoreError that `work` rejects with, or 'it was not refused' if `work` succeeds.
 */
export async function rejectionMessage(work: Promise<unknown>): Promise<string> {
  try {
    await work;
  } catch (error) {
    if (error instanceof StoreError) return error.message;
    throw error;
  }
  return 'it was not refused';
}

export async function readValue(
  server: EtcdServer,
  key: string,
  token?: string,
): Promise<string | undefined> {
  const { kvs } = await server.range({ key: bytes(key) }, testCaller(token));
  return kvs[0] === undefined ? undefined : text(kvs[0].value);
}

export type { TxnRequest };
