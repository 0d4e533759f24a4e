// Tests the simulated cluster that runs in a browser tab. A replay link (the `moment` URL parameter) records
// a simulation. A link that is created in Node.js must replay to the same state in Chromium and Firefox.

import { setTimeout as sleep } from 'node:timers/promises';
import { advanceTime, callComponent, replayLinkOf, runShell, startSimulation } from '@kubelab/tab/testing';
import type { Page } from 'playwright-core';
import t from 'tap';
import { launchChromium } from '../src/browser.js';
import { openInFirefox } from '../src/firefox.js';
import { serveSite } from '../src/site-server.js';

const waitTimeoutMs = 240_000;
const firstViewBytesMax = 1_000_000;
/**
 * A browser expression that reads the saved replay link of the simulated cluster. The link includes a hash of
 * the cluster's state.
 */
const readReplayLinkScript = "JSON.parse(sessionStorage.getItem('kubelab-moment:/courses/autumn/'))?.moment";
// The Firefox test opens report.html, which embeds kubelab's static website and reports the replay link in a
// request to this server.
const staticServer = await serveSite({
  'report.html': `<iframe></iframe><script>
    document.querySelector('iframe').src = './' + location.hash;
    setInterval(() => ${readReplayLinkScript} && fetch('reached?' + ${readReplayLinkScript}), 500);
  </script>`,
});

/**
 * Runs commands in a simulated cluster in Node.js, without the browser bundle and its shims, and returns the
 * replay link.
 */
async function recordRunInNodeJs(): Promise<string> {
  const [, bundledDataJson] = [...staticServer.files].find(([name]) => /site-\w+\.json$/.test(name)) ?? [];
  const simulation = await startSimulation(11, JSON.parse(String(bundledDataJson)));
  const commands = [
    'kubectl create deployment web --image=nginx --replicas=3',
    'kubectl expose deployment web --port=80',
    'kubectl create secret generic greeting --from-literal=text=grüße',
    'kubectl rollout status deployment web',
    'kubelab kill leader',
    'kubectl explain lease.spec',
    'curl web | grep W.lcome',
    'kubectl logs deployment/web',
    `kubectl logs $(kubectl get pods -o json | jq -r '.items[].metadata.name' | awk 'NR == 2')`,
  ];
  for (const line of commands) {
    const { code, output } = await runShell(simulation, line);
    if (code !== 0) throw new Error(`${line}: ${output}`);
  }
  // The link must also replay actions other than shell commands: starting the consistency checker, and
  // dropping a message.
  await callComponent(simulation, 'chaos-0', 'verdict.start');
  const [heartbeat] = (await simulation.step('all')).pending;
  await simulation.applyInput({ type: 'drop', message: heartbeat?.id ?? 0 });
  await advanceTime(simulation, 2_000);
  return replayLinkOf(simulation);
}

async function readReplayLink(page: Page): Promise<unknown> {
  await page.getByRole('button', { name: 'Resume', exact: true }).first().waitFor();
  return page.evaluate(readReplayLinkScript);
}

const replayLink = await recordRunInNodeJs();
t.teardown(() => staticServer.close());

t.test('Chromium replays a link, rewinds, and keeps the cluster across a reload', async (t) => {
  const browser = await launchChromium();
  t.teardown(() => browser.close());
  const page = await browser.newPage({ reducedMotion: 'reduce' });
  page.setDefaultTimeout(waitTimeoutMs);
  const problems: string[] = [];
  page.on('request', (request) => request.url().startsWith(staticServer.url) || problems.push(request.url()));
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));

  await page.goto(staticServer.url);
  await page.locator('.command:enabled').waitFor();
  // `.plane` is the control plane diagram.
  await page.locator('.plane').waitFor();
  const bytes = staticServer.requests.reduce((sum, request) => sum + request.bytes, 0);
  t.ok(bytes <= firstViewBytesMax, `the first view loads ${bytes} bytes`);
  t.strictSame(
    staticServer.requests.filter(({ url }) => /\/(texts|patterns|part)-[\w-]*[0-9a-f]{8}\./.test(url)),
    [],
    'the first view requests no lazily loaded file',
  );

  await page.goto(`${staticServer.url}#/start?moment=${replayLink}`);
  t.equal(await readReplayLink(page), replayLink, 'a link replays to the same hash as in Node.js');
  await page.getByRole('button', { name: 'Terminal', exact: true }).click();
  await page.getByText('kubectl logs deployment/web').first().waitFor();

  await page.getByRole('button', { name: 'Rewind', exact: true }).click();
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /kubectl expose/ })
    .click();
  await page.getByRole('button', { name: /Rewind to/ }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  const rewoundLink = await readReplayLink(page);
  await page.getByText('deployment.apps/web created').waitFor();
  t.equal(await page.getByText('service/web exposed').count(), 0, 'a rewind forgets later commands');
  const countWorkerStarts = () => staticServer.requests.filter(({ url }) => url.includes('/worker-')).length;
  const workerStartsBefore = countWorkerStarts();
  await page.reload();
  t.equal(await readReplayLink(page), rewoundLink, 'the cluster state survives a reload');
  t.equal(countWorkerStarts(), workerStartsBefore, 'the worker outlives the reload, so nothing is replayed');
  await page.getByText('deployment.apps/web created').waitFor();

  await page.evaluate(`location.hash = '#/?moment=${replayLink.slice(0, -20)}'`);
  await page.getByText('This link is damaged').waitFor();
  t.equal(
    await page.evaluate(readReplayLinkScript),
    rewoundLink,
    'an invalid link does not change the cluster state',
  );
  t.strictSame(problems, []);
  t.strictSame(
    staticServer.requests.filter((request) => request.bytes === 0),
    [],
  );
});

t.test('Firefox replays a link to the same hash as Node.js', async (t) => {
  const firefox = await openInFirefox(`${staticServer.url}report.html#/?moment=${replayLink}`);
  t.teardown(() => firefox.close());
  const findReportedLink = () =>
    staticServer.requests.find(({ url }) => url.includes('/reached?'))?.url.split('?')[1];
  const deadlineMs = Date.now() + waitTimeoutMs;
  while (findReportedLink() === undefined && Date.now() < deadlineMs) await sleep(200);
  t.equal(findReportedLink(), replayLink);
});
