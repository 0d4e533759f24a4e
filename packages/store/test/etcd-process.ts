import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Address } from '@kubelab/world';

/** A real etcd process that a test can kill, restart and pause. */
export interface EtcdMember {
  readonly clientAddress: Address;
  /** Kills the process with SIGKILL. */
  kill(): Promise<void>;
  /** Starts the member with its existing data; resolves when it serves requests. */
  start(): Promise<void>;
  /** Until resume(), the member neither responds nor closes connections. */
  pause(): void;
  resume(): void;
}

export interface EtcdCluster {
  readonly endpoints: readonly Address[];
  readonly members: readonly EtcdMember[];
  stop(): Promise<void>;
}

export interface EtcdClusterOptions {
  readonly memberCount?: number;
  /** Requires clients to present a certificate of this CA. */
  readonly tls?: { readonly caFile: string; readonly certFile: string; readonly keyFile: string };
}

/** Starts Debian's etcd (package etcd-server) on loopback, without syncing to disk. */
export async function startEtcd({ memberCount = 1, tls }: EtcdClusterOptions = {}): Promise<EtcdCluster> {
  const directory = await mkdtemp(join(tmpdir(), 'etcd-'));
  const ports = await findFreePorts(2 * memberCount);
  const peerUrls = ports.slice(memberCount).map((port) => `http://127.0.0.1:${port}`);
  const initialCluster = peerUrls.map((url, index) => `m${index}=${url}`).join(',');
  const tlsArgs =
    tls === undefined
      ? []
      : [
          ['--cert-file', tls.certFile],
          ['--key-file', tls.keyFile],
          ['--trusted-ca-file', tls.caFile],
          ['--client-cert-auth=true'],
        ];
  const etcdMembers = ports.slice(0, memberCount).map((port, index) => {
    const clientUrl = `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`;
    const peerUrl = peerUrls[index] ?? '';
    const args = [
      ['--name', `m${index}`],
      ['--data-dir', join(directory, `m${index}`)],
      ['--listen-client-urls', clientUrl],
      ['--advertise-client-urls', clientUrl],
      ['--listen-peer-urls', peerUrl],
      ['--initial-advertise-peer-urls', peerUrl],
      ['--initial-cluster', initialCluster],
      ['--heartbeat-interval', '50'],
      ['--election-timeout', '500'],
      ['--unsafe-no-fsync=true'],
      ...tlsArgs,
    ];
    return new Member({ host: '127.0.0.1', port }, args.flat());
  });
  const stop = async () => {
    await Promise.all(etcdMembers.map((member) => member.kill()));
    await rm(directory, { recursive: true, force: true });
  };
  try {
    await Promise.all(etcdMembers.map((member) => member.start()));
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoints: etcdMembers.map(({ clientAddress }) => clientAddress), members: etcdMembers, stop };
}

class Member implements EtcdMember {
  readonly clientAddress: Address;
  readonly #args: readonly string[];
  #child: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();

  constructor(client: Address, args: readonly string[]) {
    this.clientAddress = client;
    this.#args = args;
  }

  async start(): Promise<void> {
    // The kernel kills etcd when this process exits, for whatever reason.
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'etcd', ...this.#args], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#child = child;
    this.#exited = new Promise((resolve) => child.on('close', () => resolve()));
    let stderrText = '';
    await new Promise<void>((resolve, reject) => {
      const rejectMissingEtcd = (cause?: Error) =>
        reject(
          new Error('this test needs etcd: apt-get install etcd-server etcd-client util-linux', { cause }),
        );
      child.on('error', rejectMissingEtcd);
      child.stderr.on('data', (data: Buffer) => {
        if (stderrText.length < 100_000) stderrText += data.toString();
        if (/ready to serve client requests|serving client (traffic|requests)/.test(stderrText)) resolve();
      });
      child.on('close', (code) => {
        if (code === 127) rejectMissingEtcd();
        else reject(new Error(`etcd ended with ${code}:\n${stderrText}`));
      });
    });
  }

  kill(): Promise<void> {
    this.#child?.kill('SIGKILL');
    return this.#exited;
  }

  pause(): void {
    this.#child?.kill('SIGSTOP');
  }

  resume(): void {
    this.#child?.kill('SIGCONT');
  }
}

/** Keeps all ports open until the last is found, so that they differ. */
async function findFreePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(
    Array.from({ length: count }, async () => {
      const server = createServer();
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      return server;
    }),
  );
  const ports = servers.map((server) => {
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('no free port');
    return address.port;
  });
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}
