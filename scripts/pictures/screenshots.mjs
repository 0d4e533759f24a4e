// Takes the docs' pictures of the dashboard: `node scripts/page-pictures.mjs DATA_DIRECTORY [VIEW...]`. The
// cluster must be running; some workloads are created in it. Each view becomes two files,
// docs/images/page-VIEW-light.webp and -dark.webp. `election` and `exercise` use the in-browser cluster, and
// need no running cluster. animation.mjs records the README animation.
//
// Start the cluster as an ordinary user. With root, each new pod adds a network interface to the host, and
// Chromium then aborts its requests with ERR_NETWORK_CHANGED.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { launchChromium } from '../../testing/e2e/dist/src/browser.js';
import { serveSite } from '../../testing/e2e/dist/src/site-server.js';
import { entryPointOf, root } from '../prepare.mjs';

const [dataDirectory = '.kubelab', ...selectedViews] = process.argv.slice(2);
const imageFolder = join(root, 'docs/images');
const webpQuality = 0.75;
const runKubelab = (args, input = '') =>
  execFileSync(process.execPath, [entryPointOf('cli'), '--data', dataDirectory, ...args], { input })
    .toString()
    .trim();

const buildPodSpec = (script, cpu = '20m') => ({
  containers: [
    {
      name: 'main',
      image: 'kubelab/busybox',
      args: ['-c', script],
      resources: { requests: { cpu, memory: '16Mi' } },
    },
  ],
});
const buildWorkload = (kind, name, replicas, script) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: {
    replicas,
    ...(kind === 'StatefulSet' ? { serviceName: name } : {}),
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: buildPodSpec(script) },
  },
});
const requestLogScript = 'while true; do i=$((i + 1)); echo "$(date +%T) GET /cart/$i 200"; sleep 0.5; done';
const sampleObjects = [
  buildWorkload('Deployment', 'web', 3, 'sleep 10000'),
  buildWorkload('Deployment', 'crashing', 1, 'echo "no DATABASE_URL"; exit 3'),
  buildWorkload('StatefulSet', 'db', 2, requestLogScript),
  { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'too-big' }, spec: buildPodSpec('true', '500') },
];

/** Returns a function that navigates to `hash` and waits until `selector` appears. */
const viewOpener = (hash, selector) => async (page) => {
  await page.goto(`${origin}/${hash}`);
  await page.locator(selector).first().waitFor();
};
const showTrace = async (page) => {
  await viewOpener('#/traces', 'h1')(page);
  await page.getByRole('button', { name: 'Trace a Deployment' }).click();
  await page.locator('.tree-span', { hasText: 'container start' }).first().waitFor();
  await page.waitForTimeout(4_000);
};

async function showHealthyTopology(page) {
  runKubelab(['chaos', 'heal']);
  await viewOpener('#/', '.node-leads')(page);
  await page.locator('.health-good').waitFor();
  await page.locator('.machine-lost').waitFor({ state: 'detached' });
  // Spreads the pods again, because an earlier picture has moved them all to one node.
  runKubelab(['kubectl', 'delete', 'pods', '-l', 'app in (web, db)', '--grace-period=1']);
  await page.reload();
  await page.locator('[data-machine=node-1] .pod-ready[aria-label^=web-]').first().waitFor();
}

async function waitForReplacementPods(page) {
  await page.locator('.pod[data-replaces]').first().waitFor();
  await page.locator('.pod-flight').last().waitFor({ state: 'detached' });
}

/**
 * Functions that prepare a view for its picture. `incident` shows the node failure that `topology` injects.
 */
const views = {
  topology: async (page) => {
    await showHealthyTopology(page);
    runKubelab(['chaos', 'inject', 'kill', 'node-1', '--whole-node']);
    await waitForReplacementPods(page);
  },
  pod: async (page) => {
    runKubelab(['chaos', 'heal']);
    await viewOpener('#/', '.pod')(page);
    await page.locator('.machine-lost').waitFor({ state: 'detached' });
    await page.locator('.pod-failed[aria-label^=crashing-]').click();
    await page.locator('.pod-last-lines').waitFor();
    await page.locator('.pod-findings li').first().waitFor();
  },
  incident: async (page) => {
    const incidents = JSON.parse(runKubelab(['incidents', '-o', 'json']));
    const { id } = incidents.find(({ subjects }) => subjects.includes('component/node-1'));
    await viewOpener(`#/incidents/${id}`, '.report-summary')(page);
  },
  usage: (page) => {
    const [{ startMs }] = JSON.parse(runKubelab(['incidents', '-o', 'json']));
    return viewOpener(
      `#/usage?sinceMs=${Math.round(startMs) - 10_000}&untilMs=${Math.round(startMs) + 110_000}`,
      '.uplot',
    )(page);
  },
  search: viewOpener('#/logs?namespace=default', '.l-bars'),
  raft: async (page) => {
    await viewOpener('#/raft', '.raft-leader')(page);
    runKubelab(['kill', 'leader']);
    await page.locator('.raft-events li').first().waitFor();
  },
  trace: showTrace,
  sequence: async (page) => {
    if (!page.url().includes('/traces/')) await showTrace(page);
    await page.getByRole('button', { name: 'Sequence' }).click();
    await page.locator('.sequence-label').first().waitFor();
  },
  chaos: async (page) => {
    await viewOpener('#/chaos', '.fault-kinds')(page);
    const startButton = page.getByRole('button', { name: 'Start watching' });
    if (await startButton.isVisible()) await startButton.click();
    await page.getByText('Services respond').waitFor();
    if ((await page.locator('.fault-active').count()) > 0) return;
    await page.locator('.fault-kinds').getByRole('button', { name: 'Link', exact: true }).click();
    await page.getByLabel('Delay').fill('40');
    await page.locator('.fault-submit').click();
    await page.locator('.fault-active').waitFor();
    await page.waitForTimeout(8_000);
  },
  workloads: viewOpener('#/workloads?ns=default', '.o-cell'),
  nodes: viewOpener('#/nodes', '.o-node'),
  objects: viewOpener('#/objects/pods', '.o-grid-row'),
  logs: viewOpener('#/objects/pods/default/db-0?tab=logs', '.o-log-line'),
  history: async (page) => {
    await viewOpener('#/history?ns=default', '.o-changes tbody tr')(page);
    await page.locator('.o-detail .o-yaml').waitFor();
  },
  why: viewOpener('#/why?pod=default%2Fdb-0', '.o-chosen'),
  lab: async (page) => {
    await viewOpener('#/labs/leader-failover', '.slide')(page);
    await page.getByRole('button', { name: 'Step by step' }).click();
    await page.locator('.lab-question').waitFor();
  },
};

const clickButton = (page, name) => page.getByRole('button', { name }).click();
const inBrowserViews = {
  exercise: async (page) => {
    await page.goto(`${staticServer.url}#/exercises/never-starts`);
    await clickButton(page, 'Start the exercise');
    await clickButton(page, 'Hint');
    await page.locator('.pod-failed').first().waitFor();
    await page.locator('.command-inline').click();
    await page.locator('.transcript-run[data-code]').waitFor();
  },
  election: async (page) => {
    await page.goto('about:blank');
    await page.goto(`${staticServer.url}#/start/2?seed=1`);
    await clickButton(page, 'kubectl create');
    await page.locator('.pod-ready').nth(2).waitFor();
    await page.goto(`${staticServer.url}#/start/10`);
    await clickButton(page, 'Kill the leader, and stop time');
    const nextStepLabel = page.locator('.stepper[aria-busy=false] .stepper-words');
    while (!(await nextStepLabel.textContent()).includes('RequestVote'))
      await clickButton(page, 'Deliver it');
  },
};
/** Views whose state lasts only for seconds, so they are prepared again for the dark picture. */
const transientViews = ['topology'];

const isSelected = (name) => selectedViews.length === 0 || selectedViews.includes(name);
const needsCluster = Object.keys(views).some(isSelected);
const staticServer = await serveSite();
const dashboardUrl = needsCluster ? runKubelab(['dashboard']) : staticServer.url;
const { origin } = new URL(dashboardUrl);
mkdirSync(imageFolder, { recursive: true });
if (needsCluster)
  runKubelab(
    ['kubectl', 'apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: sampleObjects }),
  );
const browser = await launchChromium();
const page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
page.setDefaultTimeout(90_000);
page.on('pageerror', (error) => console.error('page error:', error.message));
await page.goto(dashboardUrl);
const encoderPage = await browser.newPage();

/** Converts a PNG to WebP in the browser, which makes it five times smaller. */
async function convertToWebp(png) {
  const encode = async ([data, quality]) => {
    const image = await createImageBitmap(await (await fetch(`data:image/png;base64,${data}`)).blob());
    const size = { width: image.width, height: image.height };
    const canvas = Object.assign(document.createElement('canvas'), size);
    canvas.getContext('2d').drawImage(image, 0, 0);
    return canvas.toDataURL('image/webp', quality).split(',')[1];
  };
  return Buffer.from(await encoderPage.evaluate(encode, [png.toString('base64'), webpQuality]), 'base64');
}

for (const [name, prepareView] of Object.entries({ ...views, ...inBrowserViews })) {
  if (!isSelected(name)) continue;
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme });
    if (colorScheme === 'light' || transientViews.includes(name)) await prepareView(page);
    await page.mouse.move(1, 1);
    // The load of the machine that takes the pictures is not their subject.
    await page.locator('.banner', { hasText: 'short of CPU time' }).evaluateAll((banners) => {
      for (const banner of banners) banner.style.display = 'none';
    });
    await page.waitForTimeout(600);
    const png = await page.screenshot({ timeout: 60_000 });
    writeFileSync(join(imageFolder, `page-${name}-${colorScheme}.webp`), await convertToWebp(png));
    console.log(`${name} ${colorScheme}`);
  }
}
await browser.close();
staticServer.close();
if (needsCluster) runKubelab(['chaos', 'heal']);
