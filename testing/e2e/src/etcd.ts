// Starts standalone members of kubelab's etcd (etcd-raft) or of real etcd, and runs etcdctl against them.

import { type ChildProcess, spawn } from 'node:child_process';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { adminName, componentCertificates, ensurePki } from '@kubelab/pki';
import { createRealWorld } from '@kubelab/world';
import { root } from './cluster.js';
import { type CommandResult, mustRun, run, until } from './run.js';

/**
 * Debian's unmodified etcdctl (etcd-client, 3.4). Environment variables set its endpoints and credentials.
 */
export interface Etcdctl {
  readonly environment: Readonly<Record<string, string>>;
  (...args: readonly string[]): Promise<string>;
  result(...args: readonly string[]): Promise<CommandResult>;
  withInput(input: string, ...args: readonly string[]): Promise<string>;
  /** Uses only this endpoint. Needed because etcdctl refuses --endpoints while ETCDCTL_ENDPOINTS is set. */
  forEndpoint(endpoint: string): Etcdctl;
}

/**
 * Replaces etcdctl's default timeouts, which are too short for a busy machine: 5 s for a command, and 2 s for
 * dialling and the login.
 */
const longTimeout = '30s';

export function createEtcdctl(variables: Readonly<Record<string, string>>): Etcdctl {
  const timeouts = { ETCDCTL_COMMAND_TIMEOUT: longTimeout, ETCDCTL_DIAL_TIMEOUT: longTimeout };
  const environment = { ETCDCTL_API: '3', ...timeouts, ...variables };
  const runEtcdctl = (...args: readonly string[]) => mustRun('etcdctl', args, { env: environment });
  return Object.assign(runEtcdctl, {
    environment,
    result: (...args: readonly string[]) => run('etcdctl', args, { env: environment }),
    withInput: (input: string, ...args: readonly string[]) =>
      mustRun('etcdctl', args, { env: environment, input }),
    forEndpoint: (endpoint: string) => createEtcdctl({ ...environment, ETCDCTL_ENDPOINTS: endpoint }),
  });
}

export interface EtcdProcess {
  readonly etcdctl: Etcdctl;
  /** Kills the process, like a crash. */
  stop(): Promise<void>;
}

/** Paths of the CA, of a member's certificate and key, and of the operator's client certificate and key. */
export interface PkiFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly clientCert: string;
  readonly clientKey: string;
}

/** Paths in a folder that ensurePki() has filled. */
export function pkiFiles(directory: string): PkiFiles {
  const pathTo = (name: string) => join(directory, name);
  return {
    ca: pathTo('ca.crt'),
    cert: pathTo('etcd-raft-0.crt'),
    key: pathTo('etcd-raft-0.key'),
    clientCert: pathTo(`${adminName}.crt`),
    clientKey: pathTo(`${adminName}.key`),
  };
}

/** Creates certificates below `directory` for standalone etcd-raft members. */
export async function createMemberPki(directory: string): Promise<PkiFiles> {
  const noOtherComponents = { apiservers: 0, electedInstances: 0, nodes: 0, addressesOf: () => [] };
  const requests = componentCertificates({
    ...noOtherComponents,
    etcdMembers: 1,
    kubernetesServiceAddress: '10.96.0.1',
  });
  await ensurePki(createRealWorld({ host: 'e2e' }), directory, requests);
  return pkiFiles(directory);
}

/** Throws an error that says what to install if Debian's etcdctl or etcd is missing. */
export async function requireEtcd(): Promise<void> {
  for (const [command, args] of [
    ['etcdctl', ['version']],
    ['etcd', ['--version']],
  ] as const)
    if ((await run(command, args)).code !== 0)
      throw new Error(`there is no ${command} on this machine: apt-get install etcd-client etcd-server`);
}

export interface MemberOptions {
  readonly name: string;
  readonly dataDirectory: string;
  readonly pki: PkiFiles;
  /** `peer` for other members, `client` for clients. */
  readonly ports: { readonly peer: number; readonly client: number };
  /** Defaults to this member only. */
  readonly initialCluster?: string;
  readonly flags?: readonly string[];
}

export function initialClusterOf({ name, ports, initialCluster }: MemberOptions): string {
  return initialCluster ?? `${name}=127.0.0.1:${ports.peer}`;
}

/** Starts one etcd-raft member as a process, without the rest of a cluster. Resolves when it responds. */
export function startMember(options: MemberOptions): Promise<EtcdProcess> {
  const { name, dataDirectory, pki, ports, flags = [] } = options;
  const args = [
    join(root, 'dist/etcd-raft.mjs'),
    '--name',
    name,
    '--listen',
    `127.0.0.1:${ports.peer}`,
    '--listen-client',
    `127.0.0.1:${ports.client}`,
    '--ca-file',
    pki.ca,
    '--cert-file',
    pki.cert,
    '--key-file',
    pki.key,
    '--data-dir',
    dataDirectory,
    '--log-level',
    'warn',
    '--initial-cluster',
    initialClusterOf(options),
    ...flags,
  ];
  const endpoint = `https://127.0.0.1:${ports.client}`;
  return spawnEtcdProcess(process.execPath, args, { ETCDCTL_ENDPOINTS: endpoint, ...clientTlsEnv(pki) });
}

/**
 * Creates a member's data directory from a snapshot. If that fails, the error contains the command's output.
 */
export async function restoreMember(
  options: MemberOptions & { readonly snapshot: string; readonly restoreFlags?: readonly string[] },
): Promise<CommandResult> {
  const { name, dataDirectory, snapshot, restoreFlags = [] } = options;
  const result = await run(process.execPath, [
    join(root, 'dist/etcd-raft-restore.mjs'),
    '--snapshot',
    snapshot,
    '--name',
    name,
    '--data-dir',
    dataDirectory,
    '--initial-cluster',
    initialClusterOf(options),
    ...restoreFlags,
  ]);
  if (result.code !== 0) throw new Error(result.stderr);
  return result;
}

/**
 * Starts a single member of Debian's etcd (etcd-server, 3.4). With `pki`, clients need a
 * certificate; without it, there is no TLS.
 */
export function startRealEtcd(
  options: Pick<MemberOptions, 'name' | 'dataDirectory' | 'ports' | 'flags'> & { readonly pki?: PkiFiles },
): Promise<EtcdProcess> {
  const { name, dataDirectory, ports, pki, flags = [] } = options;
  const clientUrl = `${pki === undefined ? 'http' : 'https'}://127.0.0.1:${ports.client}`;
  const peerUrl = etcdPeerUrl(options);
  const tlsFlags =
    pki === undefined
      ? []
      : [
          '--cert-file',
          pki.cert,
          '--key-file',
          pki.key,
          '--trusted-ca-file',
          pki.ca,
          '--client-cert-auth=true',
        ];
  const args = [
    '--name',
    name,
    '--data-dir',
    dataDirectory,
    '--unsafe-no-fsync=true',
    '--listen-client-urls',
    clientUrl,
    '--advertise-client-urls',
    clientUrl,
    '--listen-peer-urls',
    peerUrl,
    '--initial-advertise-peer-urls',
    peerUrl,
    '--initial-cluster',
    `${name}=${peerUrl}`,
    ...tlsFlags,
    ...flags,
  ];
  return spawnEtcdProcess('etcd', args, {
    ETCDCTL_ENDPOINTS: clientUrl,
    ...(pki === undefined ? {} : clientTlsEnv(pki)),
  });
}

function clientTlsEnv(pki: PkiFiles): Readonly<Record<string, string>> {
  return { ETCDCTL_CACERT: pki.ca, ETCDCTL_CERT: pki.clientCert, ETCDCTL_KEY: pki.clientKey };
}

export function etcdPeerUrl({ ports }: Pick<MemberOptions, 'ports'>): string {
  return `http://127.0.0.1:${ports.peer}`;
}

async function spawnEtcdProcess(
  command: string,
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
): Promise<EtcdProcess> {
  const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const stderrChunks: Buffer[] = [];
  child.stderr.on('data', (chunk: Buffer) => stderrChunks.push(chunk));
  const etcdctl = createEtcdctl(environment);
  const probeEtcdctl = createEtcdctl({
    ...environment,
    ETCDCTL_COMMAND_TIMEOUT: '1s',
    ETCDCTL_DIAL_TIMEOUT: '1s',
  });
  const etcdProcess = { etcdctl, stop: () => killAndWait(child) };
  try {
    await until(
      `${command} answers`,
      async () => {
        if (child.exitCode !== null) throw new Error(Buffer.concat(stderrChunks).toString());
        const { code, stderr } = await probeEtcdctl.result('endpoint', 'status');
        if (code !== 0) throw new Error(stderr);
        return true;
      },
      { timeoutMs: 20_000 },
    );
  } catch (error) {
    await etcdProcess.stop();
    throw error;
  }
  return etcdProcess;
}

async function killAndWait(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await exited;
}

/** Finds free ports. Another process could still take them before the caller does. */
export async function findFreePorts(): Promise<{ readonly peer: number; readonly client: number }> {
  const [peerServer, clientServer] = [createServer(), createServer()];
  const listenOnFreePort = async (server: typeof peerServer) => {
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('no free port');
    return address.port;
  };
  const ports = { peer: await listenOnFreePort(peerServer), client: await listenOnFreePort(clientServer) };
  await Promise.all(
    [peerServer, clientServer].map((server) => new Promise((resolve) => server.close(resolve))),
  );
  return ports;
}
