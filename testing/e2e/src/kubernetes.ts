// Starts a real Kubernetes control plane, which tests use as the reference for kubelab's behaviour.

import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@kubelab/client';
import { httpsTransport } from '@kubelab/client/https';
import { ensurePki, kubeconfig } from '@kubelab/pki';
import { createRealWorld } from '@kubelab/world';
import { findFreePorts, requireEtcd, startRealEtcd } from './etcd.js';
import { fetchFromCondaForge } from './foreign-clients.js';
import { until } from './run.js';

export const kubernetesVersion = '1.34.3';
const users = ['admin', 'system:kube-scheduler', 'system:kube-controller-manager'] as const;
type User = (typeof users)[number];
type ServerName = 'kube-apiserver' | 'kube-controller-manager' | 'kube-scheduler';

/**
 * Returns the path of an upstream Kubernetes binary, from the folder KUBERNETES_SERVERS or otherwise from
 * conda-forge.
 */
export async function findKubernetesBinary(name: ServerName): Promise<string> {
  const folder = process.env.KUBERNETES_SERVERS;
  return join(
    folder ?? join(await fetchFromCondaForge(`kubernetes-server=${kubernetesVersion}`), 'bin'),
    name,
  );
}

interface ControllerFlags {
  readonly scheduler?: readonly string[];
  readonly controllerManager?: readonly string[];
}

/** Kubernetes' apiserver with Debian's etcd, on free ports of 127.0.0.1. It has no nodes. */
export interface RealControlPlane {
  readonly directory: string;
  /** A client with the administrator's permissions. */
  readonly client: Client;
  /** Returns the path of a kubeconfig with the user's certificate. */
  kubeconfig(user: User): string;
  /**
   * Starts Kubernetes' scheduler and controller-manager, with their HTTPS ports disabled. Does not wait until
   * they are ready.
   */
  startControllers(flags?: ControllerFlags): Promise<void>;
  /** Starts a program that is killed with the control plane. Returns a function that reads its output. */
  run(name: string, command: string, args: readonly string[]): () => string;
  /** Kills all programs except etcd. Returns a function that starts them again, the apiserver first. */
  interrupt(): Promise<() => Promise<void>>;
  /** Kills all programs, and deletes their data. */
  stop(): Promise<void>;
}

/**
 * Resolves when the apiserver is ready. `flags` are extra apiserver flags; `hosts` are extra names for its
 * certificate.
 */
export async function startRealControlPlane(
  flags: readonly string[] = [],
  hosts: readonly string[] = [],
): Promise<RealControlPlane> {
  await requireEtcd();
  const apiserverPath = await findKubernetesBinary('kube-apiserver');
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-kubernetes-'));
  const pathTo = (name: string) => join(directory, name);
  const etcdPorts = await findFreePorts();
  // etcd before 3.4.31 must send periodic progress notifications, or the apiserver's idle watches time out.
  const progressFlag = '--experimental-watch-progress-notify-interval=1s';
  const etcd = await startRealEtcd({
    name: 'etcd',
    dataDirectory: pathTo('etcd'),
    ports: etcdPorts,
    flags: [progressFlag],
  });
  const { client: port } = await findFreePorts();
  const client = await writeCredentials(directory, `https://127.0.0.1:${port}`, hosts);
  const { run, killAll } = createProcessRunner(directory);
  const kubeconfigOf = (user: User) => pathTo(`${user}.conf`);
  const stop = async () => {
    await killAll();
    await etcd.stop();
    rmSync(directory, { recursive: true, force: true });
  };
  const readApiserverLog = run('kube-apiserver', apiserverPath, [
    `--etcd-servers=http://127.0.0.1:${etcdPorts.client}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    `--secure-port=${port}`,
    // The endpoint reconciler is off, because the Service `kubernetes` must not have a loopback endpoint.
    '--endpoint-reconciler-type=none',
    `--tls-cert-file=${pathTo('apiserver.crt')}`,
    `--tls-private-key-file=${pathTo('apiserver.key')}`,
    `--client-ca-file=${pathTo('ca.crt')}`,
    '--authorization-mode=Node,RBAC',
    '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
    `--service-account-key-file=${pathTo('tokens.key')}`,
    `--service-account-signing-key-file=${pathTo('tokens.key')}`,
    '--service-cluster-ip-range=10.96.0.0/16',
    ...flags,
  ]);
  const isReady = async () =>
    (await client.transport.request({ method: 'GET', path: '/readyz' })).code === 200;
  await until('kube-apiserver is ready', isReady, { timeoutMs: 120_000 }).catch(async (error: Error) => {
    const logTail = readApiserverLog().slice(-2_000);
    await stop();
    throw new Error(`${error.message}\n${logTail}`);
  });
  const startServer = async (name: Exclude<ServerName, 'kube-apiserver'>, extraFlags: readonly string[]) => {
    const commonFlags = [`--kubeconfig=${kubeconfigOf(`system:${name}`)}`, '--secure-port=0'];
    run(name, await findKubernetesBinary(name), [...commonFlags, ...extraFlags]);
  };
  const startControllers = async ({ scheduler = [], controllerManager = [] }: ControllerFlags = {}) => {
    await startServer('kube-scheduler', scheduler);
    await startServer('kube-controller-manager', [
      '--use-service-account-credentials',
      `--service-account-private-key-file=${pathTo('tokens.key')}`,
      `--flex-volume-plugin-dir=${pathTo('volume-plugins')}`,
      `--root-ca-file=${pathTo('ca.crt')}`,
      `--cluster-signing-cert-file=${pathTo('ca.crt')}`,
      `--cluster-signing-key-file=${pathTo('ca.key')}`,
      ...controllerManager,
    ]);
  };
  const interrupt = async () => {
    const killedPrograms = await killAll();
    return async () => {
      for (const program of killedPrograms) {
        run(...program);
        await until('kube-apiserver is ready', isReady, { timeoutMs: 120_000 });
      }
    };
  };
  return { directory, client, kubeconfig: kubeconfigOf, startControllers, run, interrupt, stop };
}

/** Writes certificates, kubeconfigs and the key for tokens. Returns the administrator's client. */
async function writeCredentials(
  directory: string,
  server: string,
  hosts: readonly string[],
): Promise<Client> {
  const readPem = (name: string) => readFileSync(join(directory, name), 'utf8');
  const requests = [...users, 'apiserver'].map((name) => ({
    name,
    commonName: name === 'admin' ? 'kubernetes-admin' : name,
    organizations: name === 'admin' ? ['system:masters'] : [],
    hosts: ['127.0.0.1', ...hosts],
  }));
  await ensurePki(createRealWorld({ host: 'e2e' }), directory, requests);
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(join(directory, 'tokens.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  for (const userName of users) {
    const pems = {
      caPem: readPem('ca.crt'),
      certPem: readPem(`${userName}.crt`),
      keyPem: readPem(`${userName}.key`),
    };
    const text = kubeconfig({ ...pems, server, clusterName: 'kubernetes', userName });
    writeFileSync(join(directory, `${userName}.conf`), text);
  }
  const tls = { ca: readPem('ca.crt'), cert: readPem('admin.crt'), key: readPem('admin.key') };
  return new Client(
    httpsTransport({ url: server, tls, userAgent: 'e2e', toConnectionError: (error) => error }),
  );
}

function createProcessRunner(directory: string) {
  const killCallbacks: (() => Promise<Parameters<RealControlPlane['run']>>)[] = [];
  const run: RealControlPlane['run'] = (name, command, args) => {
    const path = join(directory, `${name}.log`);
    const logFd = openSync(path, 'a');
    const child = spawn(command, args, { cwd: directory, stdio: ['ignore', logFd, logFd] });
    closeSync(logFd);
    const exited = once(child, 'exit');
    process.once('exit', () => child.kill('SIGKILL'));
    killCallbacks.push(async () => {
      child.kill('SIGKILL');
      await exited;
      return [name, command, args];
    });
    return () => readFileSync(path, 'utf8');
  };
  return { run, killAll: () => Promise.all(killCallbacks.splice(0).map((kill) => kill())) };
}
