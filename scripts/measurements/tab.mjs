// Measures the cluster in a browser tab with Chromium (Linux, after `npm run build`):
// `node scripts/measure-tab.mjs [ROUNDS]`. It prints the median of each figure. CPU times come from the
// threads of the tab's process, so a busy machine changes them little.
import { readdirSync, readFileSync } from 'node:fs';
import { launchChromium } from '../../testing/e2e/dist/src/browser.js';
import { serveSite } from '../../testing/e2e/dist/src/site-server.js';

const rounds = Number(process.argv[2] ?? 3);
const settleMs = 15_000;
const idleMs = 20_000;
const replayedMinutes = 15;
/** The length of a clock tick, the unit of CPU times in /proc. */
const tickMs = 10;

const staticServer = await serveSite();
const results = [];
try {
  for (let round = 0; round < rounds; round += 1) {
    const browser = await launchChromium();
    results.push(await measure(browser).finally(() => browser.close()));
  }
} finally {
  staticServer.close();
}
for (const name of Object.keys(results[0])) {
  const values = results.map((result) => result[name]).sort((a, b) => a - b);
  console.log(`${values[values.length >> 1].toFixed(1).padStart(8)}  ${name}`);
}

async function measure(browser) {
  const devtools = await browser.newBrowserCDPSession();
  staticServer.requests.length = 0;
  const { page, readyMs } = await openClusterTab(browser, '#/start?seed=1');
  const startupUsage = await readUsage(devtools);
  await page.waitForTimeout(settleMs);
  const bytes = staticServer.requests.reduce((sum, request) => sum + request.bytes, 0);
  const usageBefore = await readUsage(devtools);
  await page.waitForTimeout(idleMs);
  const usageAfter = await readUsage(devtools);
  // A "moment" is the saved replay position, from which the tab can reconstruct the simulated cluster.
  const { moment } = JSON.parse(
    await page.evaluate(() => sessionStorage.getItem(`kubelab-moment:${location.pathname}`)),
  );
  await page.close();
  // Rewrites the saved replay position to a later time, in microseconds.
  const laterPosition = moment.split('~').toSpliced(4, 2, replayedMinutes * 60e6, '');
  const replay = await openClusterTab(browser, `#/?moment=${laterPosition.join('~')}`);
  const replayUsage = await readUsage(devtools);
  const { undoMs, reloadMs, megabytes } = await undoAndReload(replay.page, devtools);
  return {
    'kB for the first view, with gzip': bytes / 1_000,
    's until the cluster is ready': readyMs / 1_000,
    "s of the worker's thread until then": startupUsage.worker / 1_000,
    "% of a core when idle: the worker's thread": (100 * (usageAfter.worker - usageBefore.worker)) / idleMs,
    '% of a core when idle: the whole tab, without animations':
      (100 * (usageAfter.all - usageBefore.all)) / idleMs,
    [`s to open a link to minute ${replayedMinutes}`]: replay.readyMs / 1_000,
    "s of the worker's thread for that link": replayUsage.worker / 1_000,
    's to reload the page then': reloadMs / 1_000,
    's to undo a command then': undoMs / 1_000,
    'MB of memory then, with both spare workers': megabytes,
  };
}

async function undoAndReload(page, devtools) {
  const clickButton = (name) => page.getByRole('button', { name }).first().click();
  await clickButton('Resume');
  await clickButton('Terminal');
  for (const name of ['first', 'second']) {
    await page.getByLabel('Command', { exact: true }).fill(`kubectl run ${name} --image=nginx`);
    await page.keyboard.press('Enter');
    await page.getByText(`pod/${name} created`).waitFor();
  }
  // Spare web workers replay the cluster in the background to speed up undo. Waits until they have caught up,
  // as they would have in a real session.
  for (let busyMs = Number.POSITIVE_INFINITY; busyMs > 400; ) {
    const usageBefore = await readUsage(devtools);
    await page.waitForTimeout(3_000);
    busyMs = (await readUsage(devtools)).worker - usageBefore.worker;
  }
  const { megabytes } = await readUsage(devtools);
  const measureMs = async (action, resultSelector) => {
    const startedAtMs = performance.now();
    await action();
    await page.waitForFunction((selector) => document.querySelector(selector), resultSelector);
    return performance.now() - startedAtMs;
  };
  const reloadMs = await measureMs(() => page.reload(), '.time-bar');
  await clickButton('Rewind');
  return { megabytes, reloadMs, undoMs: await measureMs(() => clickButton('Rewind to'), '.time-bar-paused') };
}

/**
 * Opens the in-browser cluster and waits for the cluster to be ready, which is when the replay position
 * appears in sessionStorage. Animations are disabled, because this browser would render them without a GPU.
 */
async function openClusterTab(browser, hash) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 }, reducedMotion: 'reduce' });
  await page.goto(staticServer.url + hash);
  const isReady = () => sessionStorage.getItem(`kubelab-moment:${location.pathname}`) && performance.now();
  const readyHandle = await page.waitForFunction(isReady, undefined, { polling: 50, timeout: 600_000 });
  return { page, readyMs: await readyHandle.jsonValue() };
}

/**
 * Returns the CPU milliseconds of the web workers (`worker`) and of the whole tab (`all`), and the tab's
 * memory.
 */
async function readUsage(devtools) {
  const { processInfo } = await devtools.send('SystemInfo.getProcessInfo');
  for (const { id, cpuTime } of processInfo.filter(({ type }) => type === 'renderer')) {
    const threadStats = readdirSync(`/proc/${id}/task`).map((thread) =>
      readFileSync(`/proc/${id}/task/${thread}/stat`, 'utf8'),
    );
    const ticks = threadStats
      .filter((stat) => /\((Dedicated|Shared)Worker/.test(stat))
      .flatMap((stat) => stat.split(') ')[1].split(' ').slice(11, 13).map(Number));
    if (ticks.length === 0) continue;
    const megabytes = Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))[1]) / 1_000;
    return { worker: ticks.reduce((sum, count) => sum + count) * tickMs, all: cpuTime * 1_000, megabytes };
  }
  throw new Error('no process of Chromium has a worker');
}
