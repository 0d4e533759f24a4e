import { serveWire } from '@kubelab/wire';
import t from 'tap';
import { createWatchableProcess } from '../src/process-watch.js';
import { simulatedHost } from './support.js';

t.test('a process watch reports an exit only while nothing listens at its address', async (t) => {
  const host = simulatedHost();
  const { simulation, tls, advanceTime, runUntilSettled } = host;
  const address = { host: 'server', port: 1 };
  const startServer = () =>
    runUntilSettled(serveWire(simulatedHost('server', simulation), { address, tls, services: [] }));
  const clientProcess = createWatchableProcess(host, {
    name: 'client',
    address: { host: '127.0.0.1', port: 2 },
    tls,
  });
  t.equal(clientProcess.address.host, '127.0.0.1');
  let exitCount = 0;
  const watch = clientProcess.watch({ address, to: 'server', onExit: () => exitCount++ });
  // In the result, `ends` counts the calls of `onExit`, and `hasEnded` says whether a new connection attempt
  // confirms the exit.
  const stateAfterTenSeconds = async () => {
    await advanceTime(10_000);
    return {
      ends: exitCount,
      hasResponded: watch.hasResponded,
      hasEnded: await runUntilSettled(watch.confirmExited()),
    };
  };
  t.strictSame(await stateAfterTenSeconds(), { ends: 1, hasResponded: false, hasEnded: true });
  await startServer();
  t.equal(
    await runUntilSettled(watch.confirmExited()),
    false,
    'confirmExited() detects a restarted process before the watch reconnects',
  );
  t.strictSame(await stateAfterTenSeconds(), { ends: 1, hasResponded: true, hasEnded: false });
  simulation.pause('server');
  t.strictSame(await stateAfterTenSeconds(), { ends: 1, hasResponded: true, hasEnded: false });
  simulation.crash('server');
  t.strictSame(await stateAfterTenSeconds(), { ends: 2, hasResponded: true, hasEnded: true });
});
