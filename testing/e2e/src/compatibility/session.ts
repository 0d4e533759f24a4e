// Runs the calls of calls.ts against a cluster, and describes their output as facts for the
// backward-compatibility tests. A fact is a short statement such as `exit code 0`. In a call, DATA stands for
// the cluster's data directory.

import { on, once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { blockDockerHub } from '@kubelab/registry/mock';
import { WebSocket } from 'ws';
import { type TestCluster, testCluster } from '../cluster.js';
import { untilSubnetIsFree } from '../port-locks.js';
import { reportRetry } from '../report-retry.js';
import { run, sleep } from '../run.js';
import type { CompatibilityCall } from './calls.js';
import { findLostFacts, fixturesFolder, jsonFacts } from './facts.js';

const port = 28_343;
const settleTimeoutMs = 30_000;
const retryDelayMs = 500;

interface Output {
  readonly outcome: string;
  readonly text: string;
  readonly isJson: boolean;
}

export interface Session {
  readonly cluster: TestCluster;
  /**
   * Makes a call and returns the facts about its output. Unless the call may run only once, it is retried for
   * up to 30 s until the result includes `expectedFacts`.
   */
  observe(call: CompatibilityCall, expectedFacts?: readonly string[]): Promise<string[]>;
}

/** Runs `action` with a small cluster that is started from the build in `checkout`. */
export async function withSession<T>(checkout: string, action: (session: Session) => Promise<T>): Promise<T> {
  const cluster = testCluster({ port, root: checkout });
  try {
    await untilSubnetIsFree(port);
    blockDockerHub(cluster.dataDirectory);
    const flags = `--detach --port ${port} --runtime process --dns-upstream none --until-exit-of ${process.pid}`;
    await cluster.kubelab('up', ...flags.split(' '), '--config', join(fixturesFolder, 'cluster.yaml'));
    const requestRoute = await signIn(cluster);
    const runCommand = async ({ line }: CompatibilityCall) => {
      const args = line.split(' ').map((word) => word.replace('DATA', cluster.dataDirectory));
      const cliArgs = [join(checkout, 'dist/kubelab.mjs'), '--data', cluster.dataDirectory];
      const { code, stdout } = await run(process.execPath, [...cliArgs, ...args], {
        cwd: fixturesFolder,
        // Under npm, the CLI resolves paths against this variable.
        env: { INIT_CWD: fixturesFolder },
        timeoutMs: 120_000,
      });
      return { outcome: `exit code ${code}`, text: stdout, isJson: line.endsWith('-o json') };
    };
    const performCall = async (call: CompatibilityCall): Promise<Output> => {
      if (call.line.startsWith('/')) return requestRoute(call);
      if (!call.line.startsWith('DATA/')) return runCommand(call);
      const text = await readFile(call.line.replace('DATA', cluster.dataDirectory), 'utf8');
      return { outcome: 'exists', text, isJson: call.line.endsWith('.json') };
    };
    const observe: Session['observe'] = async (call, expectedFacts) => {
      const deadlineMs = performance.now() + settleTimeoutMs;
      for (let retry = 1; ; retry += 1) {
        const { outcome, text, isJson } = await performCall(call);
        const fieldFacts = isJson ? jsonFacts(parseOutput(text), call) : [];
        const textMatches = [...new Set(call.textPattern && text.match(call.textPattern))].sort();
        const facts = [outcome, ...fieldFacts, ...textMatches.map((match) => `prints ${match}`)];
        const isSettled =
          (call.repeatUntil?.test(text) ?? true) && findLostFacts(expectedFacts, facts).length === 0;
        if (isSettled || call.runsOnce) return facts;
        if (performance.now() > deadlineMs) {
          if (expectedFacts === undefined)
            throw new Error(`'${call.line}' never printed ${call.repeatUntil}:\n${text}`);
          return facts;
        }
        reportRetry(call.line, retry, `${outcome}, without the expected output`);
        await sleep(retryDelayMs);
      }
    };
    return await action({ cluster, observe });
  } finally {
    await cluster.remove();
  }
}

/** Signs in to the dashboard as a script does, and returns a function that requests a route. */
async function signIn(cluster: TestCluster) {
  const signInLink = new URL(/http:\S+/.exec(await cluster.kubelab('dashboard'))?.[0] ?? '');
  const loginResponse = await fetch(signInLink, { redirect: 'manual' });
  const cookie = loginResponse.headers.get('set-cookie')?.split(';')[0];
  if (cookie === undefined) throw new Error(`/login responded with ${loginResponse.status} and no cookie`);
  return async (call: CompatibilityCall): Promise<Output> => {
    const { line, body } = call;
    if (call.isWebSocket)
      return readFrames(
        new WebSocket(`ws://${signInLink.host}${line}`, { headers: { cookie, origin: signInLink.origin } }),
        call,
      );
    const response = await fetch(new URL(line, signInLink), {
      headers: { cookie, origin: signInLink.origin, connection: 'close' },
      ...(body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
    });
    const isJson = response.headers.get('content-type')?.includes('json') === true;
    return { outcome: `status ${response.status}`, text: await response.text(), isJson };
  };
}

/** Sends the call's body, and reads frames until they match `repeatUntil`. */
async function readFrames(
  socket: WebSocket,
  { body, repeatUntil = /./ }: CompatibilityCall,
): Promise<Output> {
  const signal = AbortSignal.timeout(settleTimeoutMs);
  const frames = on(socket, 'message', { signal });
  let text = '';
  try {
    await once(socket, 'open', { signal });
    socket.send(JSON.stringify(body));
    for await (const [frame] of frames) {
      text += `${frame}\n`;
      if (repeatUntil.test(text)) break;
    }
    return { outcome: 'status 101', text, isJson: true };
  } finally {
    socket.terminate();
  }
}

/** Reads one JSON document, or a stream of them. Each begins in the first column. */
function parseOutput(text: string): unknown[] {
  return text
    .split(/\n(?=[{[])/)
    .filter((part) => part.trim() !== '')
    .map((part) => JSON.parse(part));
}
