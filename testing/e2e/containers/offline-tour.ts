// Checks that the README's tour and the dashboard work when the upstream DNS server does not respond.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { openDashboard } from '../src/browser.js';
import { startHttpLoad } from '../src/load.js';
import { type RunOptions, runInBackground, sleep, until } from '../src/run.js';
import { runSteps } from '../src/run-steps.js';
import { dockerTour, liveClient } from '../src/tours.js';
import { type ComposeCluster, waitTimeoutMs } from './compose-cluster.js';

/**
 * How long the test waits after the tour has killed containers. This is long enough for hanging DNS lookups
 * of the dead containers to pile up.
 */
const afterKillsMs = 61_000;
const nginxUrl = 'http://127.0.0.1:30081/';

/**
 * Sets an unused IP as the upstream DNS server of the containers that resolve other containers' names, so
 * that upstream queries hang. Call this before `up`.
 */
export function blockUpstreamDns({ checkout }: ComposeCluster): void {
  const serviceNames = [
    'dashboard-0',
    'history-0',
    'chaos-0',
    'apiserver-0',
    'apiserver-1',
    'supervisor',
    'kubelab',
    'cli',
  ];
  const serviceLines = serviceNames.map((name) => `  ${name}: { dns: ["\${KUBELAB_NET}.253"] }\n`);
  writeFileSync(join(checkout, 'docker-compose.override.yml'), `services:\n${serviceLines.join('')}`);
}

/** Runs the tour's live client during `kill`, and compares its outage with that of an independent client. */
async function measureOutage(t: Test, shellOptions: RunOptions, kill: () => Promise<void>): Promise<void> {
  // `script` provides a terminal, in which the test types Ctrl-C as a user does.
  const command = runInBackground('/usr/bin/script', ['-qec', liveClient.command, '/dev/null'], shellOptions);
  const untilPrinted = (pattern: RegExp) =>
    until(
      `the live client prints ${pattern}`,
      async () => pattern.test(command.output().stdout) || Promise.reject(JSON.stringify(command.output())),
      { timeoutMs: waitTimeoutMs },
    );
  const failureTimesMs: number[] = [];
  const successes: { sentMs: number; doneMs: number }[] = [];
  const timer = setInterval(() => {
    const sentMs = performance.now();
    fetch(nginxUrl, { headers: { connection: 'close' }, signal: AbortSignal.timeout(2_000) })
      .then((response) => response.text())
      .then(
        () => successes.push({ sentMs, doneMs: performance.now() }),
        () => failureTimesMs.push(sentMs),
      );
  }, 100);
  try {
    await untilPrinted(/nginx-/);
    failureTimesMs.length = 0;
    await kill();
    await untilPrinted(liveClient.outputPattern);
    command.write('\x03');
    await untilPrinted(/\nRequests +\d+ succeeded, \d+ failed/);
  } finally {
    clearInterval(timer);
    await command.stop();
  }
  const { stdout } = command.output();
  // A gap on an overloaded machine splits the outage, and leaves nothing to compare.
  if (stdout.includes('-- gap: ')) return t.comment(stdout);
  const lengths = [...stdout.matchAll(/-- outage: ([\d.]+) s /g)].map(
    ([, seconds]) => 1_000 * Number(seconds),
  );
  const recovery = successes.find(({ sentMs }) => sentMs > Math.max(...failureTimesMs));
  const expectedMs = Math.round((recovery?.doneMs ?? Number.NaN) - Math.min(...failureTimesMs));
  t.ok(
    Math.abs(Math.max(...lengths) - expectedMs) <= 1_000,
    `an outage of ${Math.max(...lengths)} ms agrees with the independent client's ${expectedMs} ms`,
    { stdout },
  );
}

/** Runs the README's tour, and opens the dashboard before the killed containers start again. */
export async function takeTourWithDashboard(
  t: Test,
  cluster: ComposeCluster,
  shellOptions: RunOptions,
): Promise<void> {
  const afterKillsIndex =
    dockerTour.findLastIndex(({ command }) => command.startsWith('docker compose kill')) + 1;
  const restartIndex = dockerTour.findLastIndex(({ command }) => command.startsWith('docker compose start'));
  const clientIndex = dockerTour.indexOf(liveClient);
  await runSteps(t, dockerTour.slice(0, clientIndex), shellOptions);
  let lookupDelay: Promise<void> | undefined;
  await measureOutage(t, shellOptions, async () => {
    await runSteps(t, dockerTour.slice(clientIndex + 1, afterKillsIndex), shellOptions);
    lookupDelay = sleep(afterKillsMs);
  });
  await runSteps(t, dockerTour.slice(afterKillsIndex, restartIndex), shellOptions);
  const { page, close } = await openDashboard(cluster);
  await lookupDelay;
  const client = startHttpLoad(nginxUrl, 500);
  try {
    await page.reload();
    await t.resolves(
      page.locator('[data-pod][title^=nginx-][title$=Running]').first().waitFor(),
      'the dashboard shows the pod',
    );
    // `.way-good` selects the SVG paths that show successful traffic.
    await t.resolves(
      page.locator('.way-good[d^=M]').first().waitFor({ state: 'attached' }),
      'the dashboard shows the traffic to the pods',
    );
    t.equal(await page.getByText('Pods may be outdated').count(), 0);
  } finally {
    await Promise.all([client.stop(), close()]);
  }
  await runSteps(t, dockerTour.slice(restartIndex), shellOptions);
}
