// Checks that the README's tour and the dashboard work when the upstream DNS server does not respond.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { openDashboard } from '../src/browser.js';
import { startHttpLoad } from '../src/load.js';
import { type RunOptions, sleep } from '../src/run.js';
import { runSteps } from '../src/run-steps.js';
import { dockerTour } from '../src/tours.js';
import type { ComposeCluster } from './compose-cluster.js';

/**
 * How long the test waits after the tour has killed containers. This is long enough for hanging DNS lookups
 * of the dead containers to pile up.
 */
const afterKillsMs = 61_000;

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

/** Runs the README's tour, and opens the dashboard before the killed containers start again. */
export async function takeTourWithDashboard(
  t: Test,
  cluster: ComposeCluster,
  shellOptions: RunOptions,
): Promise<void> {
  const afterKillsIndex =
    dockerTour.findLastIndex(({ command }) => command.startsWith('docker compose kill')) + 1;
  const restartIndex = dockerTour.findLastIndex(({ command }) => command.startsWith('docker compose start'));
  await runSteps(t, dockerTour.slice(0, afterKillsIndex), shellOptions);
  const lookupDelay = sleep(afterKillsMs);
  await runSteps(t, dockerTour.slice(afterKillsIndex, restartIndex), shellOptions);
  const { page, close } = await openDashboard(cluster);
  await lookupDelay;
  const client = startHttpLoad('http://127.0.0.1:30081/', 500);
  try {
    await page.reload();
    await t.resolves(
      page.locator('[data-pod][title^=nginx-][title$=Running]').nth(1).waitFor(),
      'the dashboard shows the pods',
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
