import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { ensurePki, groups } from '@kubelab/pki';
import { allocatorSettings, memoryFlags } from '@kubelab/supervisor/processes';
import { createRealWorld } from '@kubelab/world';
import { flagArgs } from '../flags.js';

const startTimeoutMs = 10_000;
/** Clock ticks per second in /proc (USER_HZ): 100 on every Linux system that Node.js supports. */
const ticksPerSecond = 100;
const largeFileBytes = 1_000_000;

export interface ProxyServer {
  readonly name: 'HAProxy' | 'kube-proxy';
  readonly port: number;
  cpuSeconds(): number;
}

export interface Servers {
  readonly proxies: readonly [ProxyServer, ProxyServer];
  stop(): void;
}

/** Starts nginx, and in front of it HAProxy (one thread, TCP mode) and the data plane of kube-proxy. */
export async function startServers(root: string, directory: string): Promise<Servers> {
  const [nginxPort, haproxyPort, kubeProxyPort, debugPort] = await Promise.all([
    findFreePort(),
    findFreePort(),
    findFreePort(),
    findFreePort(),
  ]);
  const children = [
    spawnServer('nginx', [
      '-c',
      writeConfig(directory, 'nginx.conf', nginxConfig(directory, `127.0.0.1:${nginxPort}`)),
      '-p',
      directory,
    ]),
    spawnServer('haproxy', [
      '-f',
      writeConfig(
        directory,
        'haproxy.cfg',
        haproxyConfig(`127.0.0.1:${haproxyPort}`, `127.0.0.1:${nginxPort}`),
      ),
    ]),
    spawnServer(
      process.execPath,
      await buildForwarderArgs({
        root,
        directory,
        debugPort,
        listenPort: kubeProxyPort,
        targetPort: nginxPort,
      }),
    ),
  ] as const;
  const stop = () => {
    for (const child of children) child.kill();
  };
  try {
    await Promise.all([nginxPort, haproxyPort, kubeProxyPort].map(waitUntilListening));
  } catch (error) {
    stop();
    throw error;
  }
  const [, haproxy, kubeProxy] = children;
  return {
    proxies: [
      { name: 'HAProxy', port: haproxyPort, cpuSeconds: () => readCpuSeconds(haproxy) },
      { name: 'kube-proxy', port: kubeProxyPort, cpuSeconds: () => readCpuSeconds(kubeProxy) },
    ],
    stop,
  };
}

function spawnServer(command: string, args: readonly string[]): ChildProcess {
  const child = spawn(command, args, {
    stdio: ['ignore', 'ignore', 'inherit'],
    env: { ...process.env, ...allocatorSettings },
  });
  child.on('error', () => process.stderr.write(`${command} cannot be run: install nginx, haproxy and wrk\n`));
  return child;
}

function writeConfig(directory: string, name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

/** `listenAddress` has the form HOST:PORT. Also writes the file that nginx serves at /large. */
export function nginxConfig(directory: string, listenAddress: string): string {
  writeFileSync(join(directory, 'large'), Buffer.alloc(largeFileBytes));
  return `
daemon off;
master_process off;
pid ${directory}/nginx.pid;
error_log ${directory}/nginx.log;
events { worker_connections 4096; }
http {
  access_log off;
  keepalive_requests 1000000000;
  client_body_temp_path ${directory};
  proxy_temp_path ${directory};
  fastcgi_temp_path ${directory};
  uwsgi_temp_path ${directory};
  scgi_temp_path ${directory};
  server {
    listen ${listenAddress} backlog=4096;
    location = / { return 200 "hello"; }
    location = /large { root ${directory}; }
  }
}
`;
}

export function haproxyConfig(listenAddress: string, backendAddress: string): string {
  return `
global
  nbthread 1
defaults
  mode tcp
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen service
  bind ${listenAddress} backlog 4096
  server nginx ${backendAddress}
`;
}

interface ForwarderOptions {
  readonly root: string;
  readonly directory: string;
  /** The port of the TCP forwarder's debug server (`--listen`). */
  readonly debugPort: number;
  readonly listenPort: number;
  readonly targetPort: number;
}

const nodeFlags = [
  ...memoryFlags('kube-proxy'),
  ...(process.env.KUBELAB_BENCH_NODE_FLAGS ?? '').split(' ').filter((flag) => flag !== ''),
];

/**
 * Returns the command line of endpoint.mjs, a TCP forwarder. It stands in for kube-proxy here, because it has
 * the same data plane and needs no cluster.
 */
async function buildForwarderArgs({
  root,
  directory,
  debugPort,
  listenPort,
  targetPort,
}: ForwarderOptions): Promise<string[]> {
  const pkiDirectory = join(directory, 'pki');
  const name = 'endpoint-0';
  await ensurePki(createRealWorld({ host: 'bench' }), pkiDirectory, [
    { name, commonName: name, organizations: [groups.operators], hosts: ['127.0.0.1'] },
  ]);
  return [
    ...nodeFlags,
    join(root, 'dist/endpoint.mjs'),
    ...flagArgs({
      '--name': name,
      '--listen': `127.0.0.1:${debugPort}`,
      '--ca-file': join(pkiDirectory, 'ca.crt'),
      '--cert-file': join(pkiDirectory, `${name}.crt`),
      '--key-file': join(pkiDirectory, `${name}.key`),
      '--log-file': join(directory, 'endpoint.log'),
      '--forward': `127.0.0.1:${listenPort}=127.0.0.1:${targetPort}`,
    }),
  ];
}

function readCpuSeconds({ pid }: ChildProcess): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  // These two fields are utime and stime.
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

function findFreePort(): Promise<number> {
  const server = createServer();
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' && address !== null ? address.port : 0));
    });
  });
}

async function waitUntilListening(port: number): Promise<void> {
  const deadlineAtMs = Date.now() + startTimeoutMs;
  while (!(await acceptsConnections(port))) {
    if (Date.now() > deadlineAtMs) throw new Error(`nothing listens at port ${port}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

function acceptsConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1' });
    socket.once('connect', () => resolve(true));
    socket.once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
}
