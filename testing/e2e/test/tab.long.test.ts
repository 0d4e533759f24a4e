// Tests the simulated cluster that runs in a browser tab. A replay link (the `moment` URL parameter) records
// a simulation. A link that is created in Node.js must replay to the same state in Chromium and Firefox.

import { setTimeout as sleep } from 'node:timers/promises';
import { constants, gzipSync } from 'node:zlib';
import { advanceTime, callComponent, replayLinkOf, runShell, startSimulation } from '@kubelab/tab/testing';
import type { BrowserContext, Locator, Page } from 'playwright-core';
import t, { type Test } from 'tap';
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

/** One tab of a browser. The tabs of a context share their storage. */
async function openTab(t: Test, context: BrowserContext, hash = '#/') {
  const page = await context.newPage();
  page.setDefaultTimeout(waitTimeoutMs);
  page.on('pageerror', (error) => t.fail(error.message));
  await page.goto(staticServer.url + hash);
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const showPane = async (name: string) => {
    const button = page.getByRole('button', { name, exact: true });
    if ((await button.getAttribute('aria-expanded')) === 'false') await button.click();
  };
  const enter = async (line: string) => {
    await showPane('Terminal');
    await page.getByLabel('Command', { exact: true }).fill(line);
    await page.keyboard.press('Enter');
  };
  return {
    page,
    click,
    showPane,
    enter,
    /** Returns the command's output. The line must differ from the earlier ones. */
    run: async (line: string) => {
      await enter(line);
      return page.locator('.transcript-run[data-code]', { hasText: line }).locator('pre').textContent();
    },
    paste: (newHash: string) => page.evaluate(`location.hash = '${newHash}'`),
    answer: (title: string, name: string) =>
      page.getByRole('dialog', { name: title }).getByRole('button', { name, exact: true }).click(),
    asksBeforeClosing: () => page.evaluate("!dispatchEvent(new Event('beforeunload', { cancelable: true }))"),
  };
}

async function openContext(t: Test): Promise<BrowserContext> {
  const browser = await launchChromium();
  t.teardown(() => browser.close());
  return browser.newContext({ reducedMotion: 'reduce' });
}

t.test('the editor shows the file as it is, and asks before a text is lost', async (t) => {
  const { page, click, showPane, enter, run, answer, asksBeforeClosing } = await openTab(
    t,
    await openContext(t),
  );
  const manifest = page.getByLabel('Manifest');
  const saveAs = async (name: string) => {
    await page.getByLabel('Name of the file').fill(name);
    await click('Save');
  };
  await showPane('Editor');
  await click('Save');
  await page.getByRole('button', { name: 'Saved' }).waitFor();
  await run("sed -i 's/replicas: 2/replicas: 1/' hello.yaml");
  await showPane('Editor');
  await page.locator('.code-lines', { hasText: 'replicas: 1' }).waitFor();
  t.equal(await asksBeforeClosing(), false);

  await manifest.fill('mine');
  t.equal(await asksBeforeClosing(), true, 'closing the tab would lose the draft');
  await run('echo theirs > hello.yaml');
  await showPane('Editor');
  await page.getByText('hello.yaml has changed since you opened it').waitFor();
  await click('Apply');
  await answer('Overwrite hello.yaml?', 'Cancel');
  await saveAs('examples');
  await page.getByText('examples is a folder').waitFor();
  await saveAs('examples/echo.yaml');
  await answer('Overwrite examples/echo.yaml?', 'Cancel');
  t.equal(await run('cat hello.yaml; grep -c ^mine examples/echo.yaml'), 'theirs\n0\n');
  await showPane('Editor');
  await saveAs('hello.yaml');
  await answer('Overwrite hello.yaml?', 'Overwrite');
  await page.getByRole('button', { name: 'Saved' }).waitFor();
  t.equal(await run('head hello.yaml').then((text) => text?.trim()), 'mine');

  await enter('vi notes');
  await page.getByRole('button', { name: 'Save and close' }).waitFor();
  await manifest.fill('unsaved');
  await click('Cancel');
  await answer('Discard your changes?', 'Cancel');
  await page.reload();
  await page.getByRole('button', { name: 'Save and close' }).waitFor();
  t.equal(await manifest.inputValue(), 'unsaved', "a command's draft survives a reload");
});

t.test('a run is replaced only after a question, and is resumed after its tab was closed', async (t) => {
  const context = await openContext(t);
  const first = await openTab(t, context);
  await first.run('echo first > work');
  await first.click('Copy a link');
  const link = new URL(await first.page.getByLabel('The link').inputValue());
  await first.click('Close');
  await first.run('kubectl create secret generic login --from-literal=word=tulip');
  await first.click('Copy a link');
  await first.page.getByText('Make a link that contains a Secret?').waitFor();
  t.equal(await first.page.getByLabel('The link', { exact: true }).count(), 0);
  await first.click('Make the link');
  t.match(await first.page.getByLabel('The link').inputValue(), 'moment=');
  await first.click('Close');
  t.equal(first.page.url(), `${staticServer.url}#/`, 'the address bar gets no inputs');

  for (const hash of [link.hash, '#/?seed=7']) {
    await first.paste(hash);
    await first.answer('Replace the run in this tab?', 'Cancel');
    await first.page.waitForURL(`${staticServer.url}#/`);
  }
  await first.page.goto('about:blank');
  await first.page.goto(`${staticServer.url}#/?seed=7`);
  await first.answer('Replace the run in this tab?', 'Cancel');
  t.match(await first.run('kubectl get secrets'), 'login');

  const second = await openTab(t, context);
  await second.click('Resume');
  t.equal(await second.run('cat work; echo second > work'), 'first\n');
  await second.page.close();
  await first.paste(link.hash);
  await first.answer('Replace the run in this tab?', 'Open the link');
  await first.page.locator('.time-bar-paused').waitFor();
  t.strictSame(await first.page.locator('.transcript-line').allTextContents(), ['echo first > work']);
  await first.click('Start over');
  await first.click('Start a new cluster');
  await first.page.waitForURL(/#\/start/);
  await first.page.close();

  const third = await openTab(t, context, '#/?moment=damaged');
  const savedRuns = third.page.locator('.saved-runs li');
  await third.page.getByText('This link is damaged').waitFor();
  t.strictSame(
    (await savedRuns.locator('code').allTextContents()).sort(),
    ['cat work; echo second > work', 'kubectl get secrets'],
    'each tab has saved its own run, and Start over has deleted only the current one',
  );
  await savedRuns.filter({ hasText: 'get secrets' }).getByRole('button', { name: 'Delete' }).click();
  await third.answer('Delete this run?', 'Delete the run');
  await savedRuns.nth(1).waitFor({ state: 'detached' });
  await third.click('Resume');
  t.equal(await third.run('head work'), 'second\n');
});

const storageFailures = {
  full: "Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); }",
  blocked: `for (const name of ['localStorage', 'sessionStorage'])
    Object.defineProperty(window, name, { get() { throw new DOMException('', 'SecurityError'); } })`,
};
for (const [state, script] of Object.entries(storageFailures))
  t.test(`if the storage is ${state}, the user is told, and asked before the run is lost`, async (t) => {
    const context = await openContext(t);
    await context.addInitScript(script);
    const { page, run, paste, asksBeforeClosing } = await openTab(t, context);
    await run('echo work');
    await page.getByText('This run is not saved').waitFor();
    t.equal(await asksBeforeClosing(), true);
    await paste('#/?seed=7');
    t.match(await page.getByRole('dialog').textContent(), 'will be lost');
  });

t.test('a run that an earlier release has stored for a reload opens', async (t) => {
  const context = await openContext(t);
  const stored = JSON.stringify({ moment: replayLink, paused: true, speed: 1 });
  await context.addInitScript(`sessionStorage.setItem('kubelab-moment:/courses/autumn/', '${stored}')`);
  const { page, answer } = await openTab(t, context, '#/?seed=7');
  await answer('Replace the run in this tab?', 'Cancel');
  await page.locator('.time-bar-paused').waitFor();
  t.equal(await readReplayLink(page), replayLink);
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

t.test('the shell decides whether a command is finished, and a phone shows every control', async (t) => {
  const { page, click, showPane, enter, run, paste } = await openTab(t, await openContext(t));
  t.equal(await run('echo $((1<<2))'), '4\n');
  await enter('tr a-z A-Z <<EOF');
  await page.getByPlaceholder('Input for the running program').waitFor();
  for (const line of ['typed', 'EOF']) await enter(line);
  await page.locator('.transcript-run[data-code]', { hasText: 'TYPED' }).waitFor();

  await page.setViewportSize({ width: 390, height: 720 });
  // The element must be the topmost one near its lower edge.
  const isInView = (locator: Locator) =>
    locator.evaluate((element) => {
      const { left, width, bottom } = element.getBoundingClientRect();
      return element.contains(element.ownerDocument.elementFromPoint(left + width / 2, bottom - 2));
    });
  await paste('#/chaos?kind=partition&groups=dns-0');
  await click('Separate the groups');
  const refusal = page.getByRole('alert').getByText(/^Groups: must be/);
  t.ok(await isInView(refusal), 'a refused fault is explained below its button');

  await showPane('Messages');
  await click('Cause an election');
  for (let step = 0; step < 6; step += 1) {
    const button = page.getByRole('button', { name: 'Deliver it' });
    t.ok(await isInView(button), `message ${step} can be delivered`);
    await button.click();
    await page.locator('.stepper[aria-busy=false] .stepper-passed li').nth(step).waitFor();
  }
});

t.test("a pod's name is suggested, and its logs outlast it", async (t) => {
  const { page, run, paste } = await openTab(t, await openContext(t));
  await run('kubectl run once --image=busybox --restart=Never -- echo farewell');
  await paste('#/logs');
  await page.getByLabel('Pod', { exact: true }).focus();
  await page.locator('datalist option[value=once]').waitFor({ state: 'attached' });
  await page.getByText('farewell', { exact: true }).waitFor();
  await run('kubectl delete pod once');
  await paste('#/objects/pods/default/once?tab=logs');
  await page.getByRole('link', { name: 'Show the stored logs of once' }).click();
  await page.getByText('farewell', { exact: true }).waitFor();
  await paste('#/objects/pods/default/100%');
  await page.getByText('Pod 100% could not be read').waitFor();
  t.pass('a name that is not validly encoded is looked up as it is');
});

t.test("the age of a pod's last restart advances in the list", async (t) => {
  const { page, run, paste } = await openTab(t, await openContext(t));
  await run("kubectl run once --image=busybox -- sh -c 'sleep 3; exit 1'");
  await paste('#/objects/pods');
  const cell = page.getByRole('gridcell', { name: /^1 \(\d+s ago\)$/ });
  const ages = new Set<string | null>();
  // Without a change of the pod, the apiserver sends no new row.
  for (; ages.size < 5; await page.waitForTimeout(300)) ages.add(await cell.textContent());
  t.pass([...ages].join(', '));
});

t.test('the banner and the navigation bar show the verdict of `kubelab status`', async (t) => {
  const { page, run } = await openTab(t, await openContext(t));
  await run('kubelab stop etcd-raft-0');
  await page.locator('.health', { hasText: 'Cluster degraded: etcd-raft-0 not ready' }).waitFor();
  await run('kubelab stop etcd-raft-1');
  const verdict = 'is not serving: etcd has no quorum (it needs 2 of 3 members, and has 1)';
  await page.locator('.banner', { hasText: verdict }).waitFor();
  await page.locator('.health', { hasText: 'Cluster not serving' }).waitFor();
  t.ok((await run('kubelab status'))?.includes(verdict));
});

t.test('a truncated recording plays from its start each time, and lists its incidents', async (t) => {
  const { page, click } = await openTab(t, await openContext(t), '#/recording');
  const incident = { id: 1, title: 'The leader went down', sinceMs: 5_000, untilMs: 9_000, events: [] };
  const lines = [
    { kubelab: 'recording', version: 2, startedAtMs: 0, source: 'cluster', components: [] },
    ...Array.from({ length: 5_000 }, (_, index) => ({ t: 10_000, note: `${index}` })),
    { t: 5_000, note: `incident 1: ${incident.title}`, incident },
  ];
  const text = `${lines.map((line) => JSON.stringify(line)).join('\n')}\n{"t":`;
  const open = (buffer: Buffer) =>
    page.locator('input[type=file]').setInputFiles({ name: 'a.ndjson.gz', mimeType: '', buffer });
  await open(Buffer.from(text));
  await page.getByText('cannot be read as gzip').waitFor();
  await open(gzipSync(text, { finishFlush: constants.Z_SYNC_FLUSH }));
  await page.getByText('5,001 entries').waitFor();
  const slider = page.getByLabel('Moment');
  await slider.press('ArrowRight');
  t.equal(await slider.inputValue(), '100');
  await click('Faults');
  await click('Go to its start');
  t.equal(await slider.inputValue(), '5000');
  await open(gzipSync(text));
  await page.getByRole('button', { name: 'Topology', pressed: true }).waitFor();
  t.equal(await slider.inputValue(), '0');
});
