// Measures the cluster in a browser tab with Chromium (Linux, after `npm run build`):
// `node scripts/measure-tab.mjs [ROUNDS]`. It prints the median of each figure. Processor times come from the
// threads of the tab's process, so a busy machine changes them little.
import { readdirSync, readFileSync } from 'node:fs';
import { launchChromium } from '../e2e/dist/src/browser.js';
import { serveSite } from '../e2e/dist/src/site-server.js';

const rounds = Number(process.argv[2] ?? 3);
const settleMs = 15_000;
const idleMs = 20_000;
const replayedMinutes = 10;
const tickMs = 10;

const site = await serveSite();
const results = [];
try {
  for (let round = 0; round < rounds; round += 1) {
    const browser = await launchChromium();
    results.push(await measure(browser).finally(() => browser.close()));
  }
} finally {
  site.close();
}
for (const name of Object.keys(results[0])) {
  const values = results.map((result) => result[name]).sort((a, b) => a - b);
  console.log(`${values[values.length >> 1].toFixed(1).padStart(8)}  ${name}`);
}

async function measure(browser) {
  const system = await browser.newBrowserCDPSession();
  site.requests.length = 0;
  const { page, readyMs } = await open(browser, '#/?seed=1');
  const started = await processorMs(system);
  await page.waitForTimeout(settleMs);
  const bytes = site.requests.reduce((sum, request) => sum + request.bytes, 0);
  const before = await processorMs(system);
  await page.waitForTimeout(idleMs);
  const after = await processorMs(system);
  const { moment } = JSON.parse(
    await page.evaluate(() => sessionStorage.getItem(`kubelab-moment:${location.pathname}`)),
  );
  await page.close();
  const later = moment.split('~').toSpliced(4, 2, replayedMinutes * 60e6, '');
  const replay = await open(browser, `#/?moment=${later.join('~')}`);
  return {
    'kB for the first view, with gzip': bytes / 1_000,
    's until the cluster is ready': readyMs / 1_000,
    "s of the worker's thread until then": started.worker / 1_000,
    "% of a core when idle: the worker's thread": (100 * (after.worker - before.worker)) / idleMs,
    '% of a core when idle: the whole tab, without animations': (100 * (after.all - before.all)) / idleMs,
    [`s to open a link to minute ${replayedMinutes}`]: replay.readyMs / 1_000,
    "s of the worker's thread for that link": (await processorMs(system)).worker / 1_000,
  };
}

/** The page stores its first moment when the cluster is ready. Animations would be drawn without a GPU here. */
async function open(browser, hash) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 }, reducedMotion: 'reduce' });
  await page.goto(site.url + hash);
  const isReady = () => sessionStorage.getItem(`kubelab-moment:${location.pathname}`) && performance.now();
  const ready = await page.waitForFunction(isReady, undefined, { polling: 50, timeout: 600_000 });
  return { page, readyMs: await ready.jsonValue() };
}

async function processorMs(system) {
  const { processInfo } = await system.send('SystemInfo.getProcessInfo');
  for (const { id, cpuTime } of processInfo.filter(({ type }) => type === 'renderer')) {
    const threads = readdirSync(`/proc/${id}/task`).map((thread) =>
      readFileSync(`/proc/${id}/task/${thread}/stat`, 'utf8'),
    );
    const worker = threads.find((stat) => stat.includes('(DedicatedWorker'));
    if (worker === undefined) continue;
    const [user, kernel] = worker.split(') ')[1].split(' ').slice(11, 13).map(Number);
    return { worker: (user + kernel) * tickMs, all: cpuTime * 1_000 };
  }
  throw new Error('no process of Chromium has a worker');
}
