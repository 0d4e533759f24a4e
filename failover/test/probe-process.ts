// Runs the built-in client of failover tests, and mock servers for it.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Server, Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { listeningPort } from '@kubelab/world/helpers';
import type { Test } from 'tap';

const imageFolder = fileURLToPath(new URL('../../../images/kubelab/probe', import.meta.url));

export interface Probe {
  /** The output so far, without latencies. */
  readonly lines: readonly string[];
  /** Waits for a new line that starts with `prefix`, and returns the rest of that line. */
  next(prefix: string, timeoutMs?: number): Promise<string>;
  stop(): Promise<void>;
}

/** `preload` is the source of a module that runs before the probe. */
export function startProbe(t: Test, settings: object, preload = ''): Probe {
  const { env } = JSON.parse(readFileSync(`${imageFolder}/image.json`, 'utf8'));
  const args = [
    `--import=data:text/javascript,${encodeURIComponent(preload)}`,
    `${imageFolder}/probe.mjs`,
    JSON.stringify({ rate: 20, timeoutMs: 10_000, ...settings }),
  ];
  const child = spawn(process.execPath, args, { env });
  const closed = once(child, 'close');
  const lines: string[] = [];
  createInterface(child.stdout).on('line', (line) => lines.push(line.replace(/ ms=[\d.]+/, '')));
  child.stderr.on('data', (text) => t.fail(`the probe wrote to stderr: ${text}`));
  async function stop() {
    child.kill('SIGKILL');
    await closed;
  }
  async function next(prefix: string, timeoutMs = 20_000) {
    const start = lines.length;
    const deadlineMs = Date.now() + timeoutMs;
    while (Date.now() < deadlineMs && child.exitCode === null) {
      await sleep(10);
      const line = lines.slice(start).find((text) => text.startsWith(prefix));
      if (line !== undefined) return line.slice(prefix.length);
    }
    throw new Error(`no line starts with '${prefix}': ${[...new Set(lines.slice(start))].join('; ')}`);
  }
  t.teardown(stop);
  return { lines, next, stop };
}

/** Listens on loopback until the test finishes, and returns the port. */
export async function listen(t: Test, server: Server): Promise<number> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => socket.destroy())));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return listeningPort(server);
}
