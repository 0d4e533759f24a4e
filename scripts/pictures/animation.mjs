// Records the README animation, docs/images/failover.webp: `node scripts/page-film.mjs`, after `npm run
// build`. It needs img2webp (Debian: webp). The cluster runs in a browser tab, in slow motion, and each frame
// lasts as long as it did on the cluster's clock. So the animation plays in real time, even if this machine
// was busy.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { launchChromium } from '../../testing/e2e/dist/src/browser.js';
import { serveSite } from '../../testing/e2e/dist/src/site-server.js';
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
const frameArgs = [];
try {
  await page.goto(`${staticServer.url}#/?seed=1`);
  await clickButton(/^Terminal$/);
  const terminal = page.getByLabel('Command', { exact: true });
  await terminal.fill(
    'kubectl create deployment nginx --image=nginx; kubectl expose deployment nginx --port=80',
  );
  await terminal.press('Enter');
  const podNode = page.locator('.machine', { has: page.locator('.pod-ready') });
  const node = await podNode.getAttribute('data-machine');
  await clickButton(/^Hide$/);
  await page.getByLabel('Speed').selectOption('0.1');
  await recordUntil((ms) => ms > 1_000);
  await page.locator('[data-service="default/nginx"]').dispatchEvent('click');
  await clickButton('Close the details');
  await recordUntil((ms) => ms > 4_000);
  await page.locator(`[data-component=${node}]`).dispatchEvent('click');
  await recordUntil((ms) => ms > 1_000);
  await clickButton('Kill the whole node');
  await clickButton('Close the details');
  await recordUntil(() => page.getByText(/Last outage: \d/).isVisible());
  await recordUntil((ms) => ms > 3_000);
  await page.locator('.probe-mark a').dispatchEvent('click');
  await page.getByText('client operations failed').first().waitFor();
  await recordUntil((ms) => ms > 4_000);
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
