import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { maintainHealthFiles } from '../src/health-files.adapter.js';

const repoRoot = resolve(dirname(fileURLToPath(import.meta.url)), '../../../..');
const world = createRealWorld({ host: 'test' });
const { log } = silentTelemetry(world, 'test', 'test');

/**
 * Runs the container health check script for a test component named tiny-0. The first successful check
 * returns at once. A later check keeps running while the health file is being updated.
 */
function runHealthCheck(directory: string, state = 'ready', extraEnv = {}) {
  return new Promise<{ code: number; stdout: string }>((done) => {
    const env = { ...process.env, KUBELAB_HEALTH_DIRECTORY: directory, ...extraEnv };
    const args = [join(repoRoot, 'deploy/healthy.sh'), 'tiny-0', state, '1'];
    const child = execFile('sh', args, { env }, (_error, stdout) =>
      done({ code: child.exitCode ?? -1, stdout: stdout.trim() }),
    );
  });
}

async function waitUntil(condition: () => boolean): Promise<void> {
  for (let tries = 0; tries < 600 && !condition(); tries += 1) await world.timers.sleep(50);
  if (!condition()) throw new Error('timed out waiting for the condition');
}

t.test('a component reports that it runs, and whether it is ready', async (t) => {
  const directory = t.testdir();
  const hasHealthFile = (state: string) => existsSync(join(directory, `tiny-0.${state}`));
  let isReady = false;
  const healthFiles = maintainHealthFiles({
    directory,
    name: 'tiny-0',
    component: { ready: () => isReady },
    log,
  });
  t.teardown(() => healthFiles.stop());
  t.strictSame([hasHealthFile('running'), hasHealthFile('ready')], [true, false]);
  const pendingCheck = runHealthCheck(directory);
  isReady = true;
  t.match(await pendingCheck, { code: 0, stdout: 'tiny-0 is ready' }, 'the check waits for readiness');
  isReady = false;
  await waitUntil(() => !hasHealthFile('ready'));
  t.match(await runHealthCheck(directory), { code: 1, stdout: 'tiny-0 is not ready' }, 'a later check fails');
  t.match(await runHealthCheck(directory, 'running'), { code: 0, stdout: 'tiny-0 is running' });
  healthFiles.stop();
  t.strictSame(
    [hasHealthFile('running'), hasHealthFile('ready')],
    [false, false],
    'stop() removes both files',
  );
});

t.test('the liveness check detects a component that hangs', async (t) => {
  const directory = t.testdir();
  const readyFile = join(directory, 'tiny-0.ready');
  writeFileSync(readyFile, '');
  t.match(await runHealthCheck(directory), { code: 0 }, 'the first check reports at once');
  const blockingCheck = runHealthCheck(directory);
  const heartbeatTimer = setInterval(() => writeFileSync(readyFile, ''), 100);
  await world.timers.sleep(2_500);
  // The check must still be running, because the file keeps being updated.
  t.equal(await Promise.race([blockingCheck, 'it watches']), 'it watches');
  clearInterval(heartbeatTimer);
  t.match(await blockingCheck, { code: 1, stdout: 'tiny-0 has stopped responding' });
  t.notOk(existsSync(readyFile), 'the stale status file is removed');
  writeFileSync(readyFile, '');
  t.match(await runHealthCheck(directory), { code: 0 }, 'the component has recovered');
});

t.test('the health check returns immediately if the previous check was interrupted by a pause', async (t) => {
  const directory = t.testdir();
  const readyFile = join(directory, 'tiny-0.ready');
  writeFileSync(readyFile, '');
  t.match(await runHealthCheck(directory), { code: 0 });
  // An interrupted check leaves this marker file behind.
  writeFileSync(join(directory, 'tiny-0.mark.1'), '');
  const heartbeatTimer = setInterval(() => writeFileSync(readyFile, ''), 100);
  t.teardown(() => clearInterval(heartbeatTimer));
  const timeout = world.timers.sleep(5_000).then(() => 'it watches');
  t.match(await Promise.race([runHealthCheck(directory), timeout]), { code: 0, stdout: 'tiny-0 is ready' });
});

t.test('after two failures, a check waits for the component instead of failing again', async (t) => {
  const directory = t.testdir({ '.tiny-0.checked': '', '.tiny-0.failures': 'xx' });
  const check = runHealthCheck(directory, 'ready', { KUBELAB_HEALTH_SECONDS: '2' });
  t.match(await check, { code: 1, stdout: 'tiny-0 is not ready' }, 'it waits as long as it would watch');
  writeFileSync(join(directory, 'tiny-0.ready'), '');
  t.match(await runHealthCheck(directory), { code: 0 });
  t.equal(readFileSync(join(directory, '.tiny-0.failures'), 'utf8'), '');
});
