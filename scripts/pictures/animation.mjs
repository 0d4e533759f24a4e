// Records the README animation, docs/images/failover.webp: `node scripts/page-film.mjs`, after `npm run
// build`. It needs img2webp (Debian: webp). The cluster runs in a browser tab, in slow motion, and each frame
// lasts as long as it did on the cluster's clock. So the animation plays in real time, even if this machine
// was busy.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { launchChromium } from '../../e2e/dist/src/browser.js';
import { serveSite } from '../../e2e/dist/src/site-server.js';
import { root } from '../prepare.mjs';

const outputPath = join(root, 'docs/images/failover.webp');
const bytesMax = 1_000_000;
const frameMsMin = 250;
const recordingMsMax = 30_000;

const frameFolder = mkdtempSync(join(tmpdir(), 'kubelab-film-'));
const staticServer = await serveSite();
const browser = await launchChromium();
const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, colorScheme: 'dark' });
page.setDefaultTimeout(300_000);
const clickButton = (name) => page.getByRole('button', { name }).dispatchEvent('click');
const readyPodUids = () =>
  page.locator('.pod-ready').evaluateAll((pods) => pods.map((pod) => pod.dataset.pod));
const frameArgs = [];
try {
  await page.goto(`${staticServer.url}#/start/2?seed=1`);
  await page.locator('.command:enabled').first().waitFor();
  await clickButton('kubectl create');
  await page.locator('.pod-ready').nth(2).waitFor();
  const initialPodUids = await readyPodUids();
  await clickButton(/^Hide$/);
  await clickButton('Close the guide');
  await page.getByLabel('Speed').selectOption('0.1');
  await recordUntil((ms) => ms > 1_500);
  await clickButton('Kill the leader');
  await recordUntil((ms) => ms > 3_500);
  await page.locator('[data-component=node-1]').dispatchEvent('click');
  await clickButton('Kill the whole node');
  await clickButton('Close the details');
  await recordUntil(async () => (await readyPodUids()).some((uid) => !initialPodUids.includes(uid)));
  await recordUntil((ms) => ms > 3_000);
  execFileSync('img2webp', ['-kmax', '0', '-lossy', '-q', '50', ...frameArgs.flat(), '-o', outputPath]);
} finally {
  await browser.close();
  staticServer.close();
  rmSync(frameFolder, { recursive: true });
}
if (statSync(outputPath).size > bytesMax) throw new Error(`${outputPath} has more than ${bytesMax} bytes`);

/** Adds frames until `isDone`, which receives the milliseconds recorded by this call, returns true. */
async function recordUntil(isDone) {
  const startMs = await readClusterTimeMs();
  for (let nowMs = startMs; !(await isDone(nowMs - startMs)); ) {
    if (nowMs - startMs > recordingMsMax) throw new Error(`a scene did not end within ${recordingMsMax} ms`);
    const path = join(frameFolder, `${frameArgs.length}.png`);
    // Crops out the time bar, because it would show the slow-motion speed.
    await page.screenshot({ path, clip: await page.locator('main').boundingBox() });
    while ((await readClusterTimeMs()) < nowMs + frameMsMin) await page.waitForTimeout(200);
    const endMs = await readClusterTimeMs();
    frameArgs.push(['-d', String(endMs - nowMs), path]);
    nowMs = endMs;
  }
}

async function readClusterTimeMs() {
  const [minutes, seconds] = (await page.locator('.time-clock strong').textContent()).split(':').map(Number);
  return Math.round((minutes * 60 + seconds) * 1_000);
}
