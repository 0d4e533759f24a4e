import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, request as plainRequest } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { createAuthority, issueCertificate, kubeconfig } from '@kubelab/pki';

/** The interval in which envtest polls. */
const pollMs = 100;
const waitMsMax = 120_000;

export interface Program {
  readonly child: ChildProcess;
  readonly errorOutput: () => string;
  /** Sends SIGTERM and returns the exit code. */
  readonly stop: () => Promise<unknown>;
}

export interface ApiResult {
  readonly code: number;
  readonly text: string;
}

export async function waitUntil(description: string, condition: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + waitMsMax;
  while (!(await condition())) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting until ${description}`);
    await sleep(pollMs);
  }
}

export async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

async function sendRequest(url: string, options: RequestOptions, body?: object): Promise<ApiResult> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    (url.startsWith('https:') ? request : plainRequest)(url, { ...options, agent: false }, resolve)
      .on('error', reject)
      .end(JSON.stringify(body));
  });
  return { code: response.statusCode ?? 0, text: await text(response) };
}

export function isHealthy(url: string, options: RequestOptions = {}): Promise<boolean> {
  return sendRequest(url, options).then(
    ({ code }) => code === 200,
    () => false,
  );
}

/**
 * Writes the certificate files that envtest would, with separate CAs for the server, its clients and tokens.
 */
async function writeCertificates(directory: string) {
  const newValidity = () => ({ nowMs: Date.now(), days: 1, serialNumber: randomBytes(16) });
  const serverCa = await createAuthority('servers', newValidity());
  const clientCa = await createAuthority('clients', newValidity());
  const tokenSigner = await createAuthority('signer', newValidity());
  const serverCert = await issueCertificate(
    serverCa,
    { commonName: 'localhost', organizations: [], hosts: ['localhost', '127.0.0.1'] },
    newValidity(),
  );
  const adminCredentials = await issueCertificate(
    clientCa,
    { commonName: 'admin', organizations: ['system:masters'], hosts: [] },
    newValidity(),
  );
  const files = {
    'apiserver.crt': serverCert.certPem,
    'apiserver.key': serverCert.keyPem,
    'client-ca.crt': clientCa.certPem,
    'sa-signer.crt': tokenSigner.certPem,
    'sa-signer.key': tokenSigner.keyPem,
  };
  for (const [name, pem] of Object.entries(files)) writeFileSync(join(directory, name), pem);
  return { ...adminCredentials, caPem: serverCa.certPem };
}

/**
 * Starts `etcd` and `kube-apiserver` from the folder `assets` in the same way as controller-runtime's
 * envtest. The folder may hold kubelab's replacements or the upstream binaries.
 */
export async function createEnvironment(assets: string) {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab envtest-'));
  const adminCredentials = await writeCertificates(directory);
  const etcdUrl = `http://127.0.0.1:${await findFreePort()}`;
  const programs: Program[] = [];
  let url = '';
  const readHelp = (name: string) =>
    execFileSync(join(assets, name), ['--help'], { encoding: 'utf8', stdio: 'pipe' });
  const startProgram = async (name: string, args: readonly string[], healthUrl: string, env: object = {}) => {
    const program = spawnProgram(join(assets, name), args, { TMPDIR: directory, ...env });
    programs.push(program);
    await waitUntil(`${name} is healthy`, async () => {
      if (program.child.exitCode === null) return isHealthy(healthUrl, { ca: adminCredentials.caPem });
      throw new Error(`${name} exited with ${await program.stop()}: ${program.errorOutput()}`);
    });
    return program;
  };
  return {
    directory,
    startEtcd: async (): Promise<Program> => {
      const args = [
        `--listen-client-urls=${etcdUrl}`,
        `--advertise-client-urls=${etcdUrl}`,
        `--listen-peer-urls=http://127.0.0.1:${await findFreePort()}`,
        `--data-dir=${directory}/etcd`,
      ];
      if (/^\s*--unsafe-no-fsync\b/m.test(readHelp('etcd'))) args.push('--unsafe-no-fsync=true');
      return startProgram('etcd', args, `${etcdUrl}/health`);
    },
    /** `extraFlags` are appended to envtest's default flags. */
    startApiserver: async (extraFlags: readonly string[] = [], env: object = {}): Promise<Program> => {
      const port = await findFreePort();
      const server = `https://127.0.0.1:${port}`;
      const args = [
        ...defaultFlags(directory),
        `--etcd-servers=${etcdUrl}`,
        `--secure-port=${port}`,
        ...extraFlags,
      ];
      if (/^\s*--insecure-port\b/m.test(readHelp('kube-apiserver'))) args.push('--insecure-port=0');
      const program = await startProgram('kube-apiserver', args, `${server}/healthz`, env);
      url = server;
      writeFileSync(
        join(directory, 'kubeconfig'),
        kubeconfig({ ...adminCredentials, server, clusterName: 'envtest', userName: 'envtest' }),
      );
      return program;
    },
    /** Sends a request such as `GET /version` as the administrator, or with the token. */
    callApi: (requestLine: string, body?: object, token?: string): Promise<ApiResult> => {
      const [method, path] = requestLine.split(' ');
      const headers = {
        'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      };
      const identity =
        token === undefined
          ? { headers, cert: adminCredentials.certPem, key: adminCredentials.keyPem }
          : { headers: { ...headers, authorization: `Bearer ${token}` } };
      return sendRequest(`${url}${path}`, { method, ca: adminCredentials.caPem, ...identity }, body);
    },
    stop: async (): Promise<void> => {
      for (const program of programs.reverse()) await program.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

function defaultFlags(directory: string): string[] {
  return [
    '--allow-privileged=true',
    '--authorization-mode=RBAC',
    '--bind-address=127.0.0.1',
    `--cert-dir=${directory}`,
    `--client-ca-file=${directory}/client-ca.crt`,
    '--disable-admission-plugins=ServiceAccount',
    '--service-account-issuer=https://127.0.0.1/',
    `--service-account-key-file=${directory}/sa-signer.crt`,
    `--service-account-signing-key-file=${directory}/sa-signer.key`,
    '--service-cluster-ip-range=10.0.0.0/24',
  ];
}

function spawnProgram(path: string, args: readonly string[], env: NodeJS.ProcessEnv): Program {
  const child = spawn(path, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  const childClosed = once(child, 'close');
  let output = '';
  child.stderr.on('data', (chunk: Buffer) => {
    output += chunk;
  });
  const stop = async () => {
    child.kill('SIGTERM');
    await childClosed;
    return child.exitCode;
  };
  return { child, errorOutput: () => output, stop };
}
