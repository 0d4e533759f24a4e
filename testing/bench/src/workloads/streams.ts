import { spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { run } from '@kubelab/e2e';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { BenchCluster } from './bench-cluster.js';
import { readProcessMetrics } from './process-metrics.js';

const transferBytes = 200_000_000;
const podPort = 26_999;
/** The components that the data passes. */
const relayKinds = ['endpoint', 'apiserver', 'kubelet'];

/** Stores the body of a PUT in the file that its argument names, and returns that file for a GET. */
const serverProgram = `
  const { createReadStream, createWriteStream } = require('node:fs');
  require('node:http').createServer((request, response) => {
    if (request.method === 'GET') createReadStream(process.argv[1]).pipe(response);
    else request.pipe(createWriteStream(process.argv[1])).on('close', () => response.end());
  }).listen(${podPort});`;

/**
 * Pairs of shell commands. The first moves $INPUT to $POD_FILE in the pod, and the second moves it back to
 * $OUTPUT.
 */
const copy = ['kubectl cp "$INPUT" "streams:$POD_FILE"', 'kubectl cp "streams:$POD_FILE" "$OUTPUT"'];
const exec = (kubectl: string) => [
  `cat "$INPUT" | ${kubectl} exec -i streams -- sh -c 'cat >"$0"' "$POD_FILE"`,
  `${kubectl} exec streams -- cat "$POD_FILE" | cat >"$OUTPUT"`,
];
const forward = ['curl -sSf -H Expect: -T "$INPUT" "$ADDRESS"', 'curl -sSf -o "$OUTPUT" "$ADDRESS"'];
const rows = [
  ...['WebSocket', 'SPDY'].flatMap((protocol) => [
    { name: `streams, cp, ${protocol}`, commands: copy },
    { name: `streams, exec, ${protocol}`, commands: exec('kubectl') },
    { name: `streams, port-forward, ${protocol}`, commands: forward },
  ]),
  // kubelab uses its built-in kubectl if it finds no other.
  {
    name: 'streams, exec, built-in',
    commands: exec('PATH=/nonexistent "$NODE" "$CLI" --data "$DATA" kubectl'),
  },
];

interface StreamsOptions {
  readonly root: string;
  readonly rounds: number;
  readonly only?: string | undefined;
  readonly json: boolean;
}

type Environment = Readonly<Record<string, string>>;

interface Transfer {
  readonly seconds: number;
  readonly cpuSeconds: Readonly<Record<string, number>>;
}

/** Measures how fast kubectl moves data to a pod and back, and verifies it. Returns the report's lines. */
export async function benchStreams({ root, rounds, only = '', json }: StreamsOptions): Promise<string[]> {
  const selectedRows = rows.filter(({ name }) => name.includes(only));
  if (selectedRows.length === 0) return [];
  const cluster = new BenchCluster(root);
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-bench-'));
  const lines: string[] = [];
  try {
    const files = {
      INPUT: join(folder, 'input'),
      POD_FILE: join(folder, 'pod'),
      OUTPUT: join(folder, 'output'),
    };
    writeFileSync(files.INPUT, randomBytes(transferBytes));
    await cluster.up(1, 0);
    const { kubeconfig: KUBECONFIG, dataDirectory: DATA } = cluster.processes;
    const programs = { KUBECONFIG, DATA, NODE: process.execPath, CLI: join(root, 'dist/kubelab.mjs') };
    await startServerPod(cluster, files.POD_FILE);
    for (const { name, commands } of selectedRows) {
      const usesWebSocket = String(!name.includes('SPDY'));
      const protocol = {
        KUBECTL_REMOTE_COMMAND_WEBSOCKETS: usesWebSocket,
        KUBECTL_PORT_FORWARD_WEBSOCKETS: usesWebSocket,
      };
      const env = { ...files, ...programs, ...protocol };
      for (const path of [files.POD_FILE, files.OUTPUT]) rmSync(path, { force: true });
      for (const [index, command] of commands.entries()) {
        const measure = (more: Environment) => measureTransfer(cluster, command, { ...env, ...more }, rounds);
        const transfer = await (commands === forward ? withPortForward(env, measure) : measure({}));
        const title = `${name}, ${index === 0 ? 'in' : 'out'}`;
        lines.push(
          json
            ? JSON.stringify({ name: title, ...describeMachine(root), ...transfer })
            : formatTransfer(title, transfer),
        );
      }
      if ((await digestOf(files.OUTPUT)) !== (await digestOf(files.INPUT)))
        throw new Error(`${name}: the data has changed`);
    }
  } finally {
    await cluster.remove().finally(() => rmSync(folder, { recursive: true, force: true }));
  }
  return lines;
}

async function startServerPod(cluster: BenchCluster, file: string): Promise<void> {
  const kubectl = cluster.processes.kubectl();
  const container = {
    name: 'main',
    image: 'kubelab/node',
    args: ['-e', serverProgram, file],
    readinessProbe: { tcpSocket: { port: podPort }, periodSeconds: 1 },
  };
  const spec = { containers: [container], terminationGracePeriodSeconds: 1 };
  await kubectl.applyText(
    JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'streams' }, spec }),
  );
  await kubectl('wait', '--for=condition=Ready', 'pod/streams');
}

/** Runs `work` with the local address of a `kubectl port-forward` in ADDRESS. */
async function withPortForward<T>(env: Environment, work: (env: Environment) => Promise<T>): Promise<T> {
  const child = spawn('kubectl', ['port-forward', 'streams', `:${podPort}`], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const [output] = await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
    const [address] = /127\.0\.0\.1:\d+/.exec(String(output)) ?? [];
    if (address === undefined) throw new Error(`kubectl port-forward did not listen: ${output}`);
    return await work({ ADDRESS: `http://${address}/file` });
  } finally {
    child.kill();
  }
}

async function measureTransfer(
  cluster: BenchCluster,
  command: string,
  env: Environment,
  rounds: number,
): Promise<Transfer> {
  const components = await cluster.processes.components();
  const cpuSecondsOf = (kind: string) =>
    components.reduce(
      (sum, { pid, ...component }) =>
        sum + (component.kind === kind && pid !== null ? readProcessMetrics(pid).cpuSeconds : 0),
      0,
    );
  const cpuSecondsBefore = relayKinds.map(cpuSecondsOf);
  const durations: number[] = [];
  while (durations.length < rounds) {
    const startedAtMs = performance.now();
    const { code, stderr } = await run('sh', ['-c', command], { env, timeoutMs: 120_000 });
    if (code !== 0) throw new Error(`${command} exited with ${code}: ${stderr}`);
    durations.push((performance.now() - startedAtMs) / 1000);
  }
  const cpuSeconds = relayKinds.map((kind, index) => [
    kind,
    (cpuSecondsOf(kind) - (cpuSecondsBefore[index] ?? 0)) / rounds,
  ]);
  return { seconds: median(durations), cpuSeconds: Object.fromEntries(cpuSeconds) };
}

async function digestOf(path: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  return hash.digest('hex');
}

function formatTransfer(title: string, { seconds, cpuSeconds }: Transfer): string {
  const cpuTexts = Object.entries(cpuSeconds).map(([kind, used]) => `${kind} ${used.toFixed(2)}`);
  return `${title.padEnd(40)} ${transferBytes / 1e6} MB in ${seconds.toFixed(2)} s; CPU seconds: ${cpuTexts.join(', ')}`;
}
