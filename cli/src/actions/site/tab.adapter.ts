import { on } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { RunInShell } from '@kubelab/chaos-engine';
import type { FromWorker, ToWorker, WebsiteAssets } from '@kubelab/dashboard/tab';
import { UsageError } from '@kubelab/terminal';

/** The static website that `kubelab site` generates, which simulates a cluster in a browser tab. */
export interface BuiltSite {
  readonly site: WebsiteAssets;
  readonly assets: ReadonlyMap<string, string | Uint8Array>;
}

/** A command times out after this much simulated time. */
const commandTimeoutMinutes = 10;
/** Command output is truncated to this many trailing characters. */
const outputLengthMax = 8_000;
const fastestSpeed = 100;

/** Gives a thread the globals of a Web Worker. The shim loads nothing but the site's assets, from memory. */
const webWorkerShim = `
const { parentPort, workerData: { assets, href } } = require('node:worker_threads');
const { runInThisContext } = require('node:vm');
const read = (url) => Buffer.from(assets.get(url.split('/').at(-1))).toString();
Object.assign(globalThis, {
  self: globalThis,
  location: { href },
  onmessage: null,
  postMessage: (message) => parentPort.postMessage(message),
  importScripts: (url) => runInThisContext(read(url), { filename: url }),
  XMLHttpRequest: class {
    status = 200;
    open(method, url) { this.url = url; }
    send() { this.responseText = read(this.url); }
  },
});
importScripts(href);
parentPort.on('message', (data) => onmessage({ data }));`;

/**
 * Runs the generated site's in-browser cluster in a Node.js worker thread, so that labs can be tested without
 * a browser. The cluster's shell is simulated, so commands reach no files and no network.
 */
export async function withSimulatedTab<T>(
  { site, assets }: BuiltSite,
  work: (runCommand: RunInShell) => Promise<T>,
): Promise<T> {
  const href = `file:///worker-${site.build}.js`;
  const worker = new Worker(webWorkerShim, { eval: true, workerData: { assets, href } });
  const messages = on(worker, 'message');
  const postToWorker = (message: ToWorker) => worker.postMessage(message);
  let id = 0;
  const runCommand: RunInShell = (commandLine) => {
    id += 1;
    postToWorker({ type: 'call', id, name: 'run', args: [commandLine] });
    return waitForCommandResult(async () => (await messages.next()).value[0]);
  };
  try {
    postToWorker({ type: 'begin', site, beginning: { seed: 1 } });
    postToWorker({ type: 'call', id, name: 'setSpeed', args: [fastestSpeed] });
    return await work(runCommand);
  } finally {
    await worker.terminate();
  }
}

async function waitForCommandResult(nextMessage: () => Promise<FromWorker>): ReturnType<RunInShell> {
  let output = '';
  let deadlineAtMs: number | undefined;
  const failureResult = (reason: string) => ({ code: 1, output: `${output}${reason}` });
  for (;;) {
    const message = await nextMessage();
    if (message.type === 'phase' && message.phase.type === 'failed')
      throw new UsageError(message.phase.message);
    if (message.type === 'reply' && message.reply.type === 'end' && message.reply.error)
      return failureResult(message.reply.error);
    if (message.type === 'time') {
      deadlineAtMs ??= message.time.elapsedMs + commandTimeoutMinutes * 60_000;
      if (message.time.elapsedMs > deadlineAtMs)
        return failureResult(`it did not finish within ${commandTimeoutMinutes} minutes`);
    }
    if (message.type !== 'shell') continue;
    const { event } = message;
    if (event.type === 'output') output = (output + event.text).slice(-outputLengthMax);
    if (event.type === 'edit') return failureResult("it opens an editor; use 'kubectl patch' instead");
    if (event.type === 'exit') return { code: event.code, output };
  }
}
