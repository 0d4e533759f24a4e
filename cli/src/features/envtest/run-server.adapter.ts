import { renderLine, UsageError } from '@kubelab/terminal';
import { messageOf } from '@kubelab/world/helpers';
import { terminationSignals } from '../../host/signals.adapter.js';
import type { Server, Warn } from './contract.js';

const parentPollMs = 500;
/** Forces the exit this long after a stop request, in case the server hangs while it starts or stops. */
const stopTimeoutMs = 30_000;

/**
 * The main loop of the `etcd` and `kube-apiserver` replacements for envtest. Runs the server until a signal
 * arrives or the parent process exits, because a Go test that panics or times out does not stop its servers.
 */
export async function runServer(name: string, startServer: (warn: Warn) => Promise<Server>): Promise<void> {
  const print = (line: string) => void process.stderr.write(`${name} (kubelab): ${renderLine(line)}\n`);
  const parentPid = process.ppid;
  const stopRequested = new Promise<unknown>((resolve) => {
    for (const signal of terminationSignals) process.on(signal, resolve);
    // Also stops if the process that reads stderr has closed the pipe.
    process.stderr.on('error', resolve);
    setInterval(() => process.ppid === parentPid || resolve(undefined), parentPollMs);
  });
  void stopRequested.then(() =>
    setTimeout(() => {
      print(`the shutdown did not finish within ${stopTimeoutMs} ms; exiting anyway`);
      process.exit(1);
    }, stopTimeoutMs),
  );
  try {
    const server = await startServer((message) => print(`warning: ${message}`));
    await stopRequested;
    await server.stop();
    process.exit(0);
  } catch (error) {
    print(messageOf(error));
    process.exit(error instanceof UsageError ? error.exitCode : 1);
  }
}
