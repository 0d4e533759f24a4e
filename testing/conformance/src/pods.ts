// Pod helpers for conformance checks. A `Lab` is a check's API client, which has a separate namespace.

import WebSocket from 'ws';
import type { ApiObject } from './api-object.js';
import type { Lab } from './lab.js';
import { fieldAt } from './match.js';
import { busybox, idleContainer } from './samples.js';

export interface PodOptions {
  readonly name?: string;
  /** Fields of the container. */
  readonly container?: object;
  /** Fields of the pod's spec. */
  readonly spec?: object;
  readonly metadata?: object;
}

/** Creates a pod with one container. Without `command`, the container idles until it is terminated. */
export function startPod(
  lab: Lab,
  { name = 'pod', container = {}, spec = {}, metadata = {} }: PodOptions = {},
) {
  return lab.create('pods', {
    metadata: { name, labels: { app: name }, ...metadata },
    spec: { terminationGracePeriodSeconds: 0, containers: [{ ...idleContainer, ...container }], ...spec },
  });
}

/** Creates a pod that no scheduler picks up, for checks that need only the API object. */
export function createUnscheduledPod(lab: Lab, options: PodOptions = {}): Promise<ApiObject> {
  return startPod(lab, { ...options, spec: { schedulerName: 'none', ...options.spec } });
}

export function untilRunning(lab: Lab, name = 'pod'): Promise<ApiObject> {
  return lab.untilMatches('pods', name, {
    status: { phase: 'Running', containerStatuses: [{ ready: true }] },
  });
}

export async function readLog(lab: Lab, name = 'pod', query = {}): Promise<string> {
  const path = lab.path('pods', name, { sub: 'log' });
  const { code, text } = await lab.rawRequest('GET', path, { query });
  if (code !== 200) throw new Error(`the log of ${name} is ${code}: ${text}`);
  return text;
}

/** Runs a command in busybox to completion and returns its output. Throws if it fails. */
export async function runInPod(
  lab: Lab,
  command: readonly string[],
  options: PodOptions = {},
): Promise<string> {
  const { name = 'pod', container = {}, spec = {} } = options;
  await startPod(lab, {
    ...options,
    container: { image: busybox, command, ...container },
    spec: { restartPolicy: 'Never', ...spec },
  });
  const hasFinished = (phase: unknown) => phase === 'Succeeded' || phase === 'Failed';
  const pod = await lab.untilMatches('pods', name, { status: { phase: hasFinished } });
  const text = await readLog(lab, name);
  if (fieldAt(pod, 'status.phase') === 'Failed')
    throw new Error(`${command.join(' ')} failed: ${text.slice(0, 200)}`);
  return text;
}

const handshakeTimeoutMs = 20_000;

/**
 * Runs a command in a running container. Returns its stdout (`out`), its stderr (`error`), and the final
 * Status object, which carries the exit code.
 */
export async function exec(
  lab: Lab,
  command: readonly string[],
  name = 'pod',
): Promise<{ readonly out: string; readonly error: string; readonly status: unknown }> {
  const url = lab.connection.url(lab.path('pods', name, { sub: 'exec' }), { stdout: 'true', stderr: 'true' });
  for (const word of command) url.searchParams.append('command', word);
  url.protocol = url.protocol.replace('http', 'ws');
  const { tls, headers } = lab.connection;
  const options = {
    headers: { ...headers },
    handshakeTimeout: handshakeTimeoutMs,
    ...(tls as WebSocket.ClientOptions),
  };
  const socket = new WebSocket(url, 'v4.channel.k8s.io', options);
  lab.onTeardown(async () => socket.terminate());
  // The first byte of a message is its channel: 0 stdin, 1 stdout, 2 stderr, 3 final status.
  const textByChannel = ['', '', '', ''];
  socket.on('message', (data: Buffer) => {
    const channel = data[0] ?? 0;
    textByChannel[channel] = (textByChannel[channel] ?? '') + data.subarray(1).toString();
  });
  await new Promise<void>((resolve, reject) => {
    socket.on('close', () => resolve());
    socket.on('error', reject);
  });
  const [, out = '', error = '', status = ''] = textByChannel;
  return { out, error, status: status === '' ? undefined : JSON.parse(status) };
}
