import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import type { HistoryStatus } from '@kubelab/history/status';
import t from 'tap';
import { openDashboard } from '../src/browser.js';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';

/**
 * Tests the history options of `kubelab up`, the usage charts, and the Raft and lab views at projector
 * resolution.
 */
const cluster = testCluster({ port: 25_243, nodes: 1 });
const screen = { width: 1280, height: 720 };
const testOptions = { timeout: 120_000 };

await cluster.up('--history-mib', '64', '--history-hours', '8', '--elect-on-disconnect', 'false');
const { page, open, errors, close } = await openDashboard(cluster);
const kubectl = cluster.kubectl();

t.teardown(async () => {
  await close();
  await cluster.remove();
});

await kubectl('create', 'deployment', 'web', '--image=kubelab/echo');
await kubectl('rollout', 'status', 'deployment/web');

const locateChart = (metric: string) => page.locator(`.g-chart[data-figure="${metric}"]`);

t.test("Prometheus and the apiserver's proxy read cAdvisor's series", async (t) => {
  const seriesPattern =
    /^container_cpu_usage_seconds_total\{container="echo",cpu="total",.*pod="web-.*\} \d/m;
  t.match(await kubectl('get', '--raw', '/api/v1/nodes/node-1/proxy/metrics/cadvisor'), seriesPattern);
  const config = await cluster.kubelab('env', 'prometheus');
  const target = /job_name: kubelet-cadvisor.*?targets:.*?(127[\d.]+:\d+)/s.exec(config)?.[1];
  const scrapedMetrics = await new Promise<string>((resolve, reject) => {
    const url = `https://${target}/metrics/cadvisor`;
    get(url, cluster.certificate('prometheus'), (response) => resolve(text(response))).on('error', reject);
  });
  t.match(scrapedMetrics, seriesPattern);
});

t.test('a deleted pod keeps its chart, with the rollout and an incident on the axis', async (t) => {
  await cluster.kubelab('kill', 'scheduler-0');
  await open('#/usage?namespace=default&by=workload');
  await page.getByRole('link', { name: 'Deployment/web', exact: true }).waitFor();
  await kubectl('delete', 'deployment', 'web', '--cascade=foreground');
  await page.getByRole('link', { name: 'Deployment/web', exact: true }).click();
  await page.locator('.g-legend a', { hasText: /^web-/ }).waitFor();
  t.match(
    await locateChart('memory').getByRole('slider').getAttribute('aria-label'),
    /Highest: web-.*, [\d.]+ MiB/,
  );
  t.match(
    await locateChart('memory').locator('.g-incident a').last().getAttribute('href'),
    /^#\/incidents\/\d+$/,
  );
  t.match(await locateChart('memory').locator('.g-rollout a').last().textContent(), 'Deployment default/web');
});

t.test('component charts share the keyboard cursor, and dragging zooms the time range', async (t) => {
  await open('#/usage?of=components');
  // The `questions` chart shows DNS queries.
  for (const metric of ['commit', 'fsync', 'requests', 'queued', 'pending', 'connections', 'questions'])
    await t.resolves(locateChart(metric).locator('canvas').waitFor(), metric);
  await locateChart('cpu').getByRole('slider').press('Home');
  await locateChart('cpu').getByRole('slider').press('ArrowRight');
  await t.resolves(locateChart('memory').locator('[aria-valuenow="1"]').waitFor());
  const { x = 0, y = 0, width = 0 } = (await locateChart('memory').locator('.u-over').boundingBox()) ?? {};
  await page.mouse.move(x + width * 0.5, y + 50);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.9, y + 50, { steps: 4 });
  await page.mouse.up();
  await page.waitForURL(/sinceMs=/);
  const query = new URLSearchParams(page.url().split('?')[1]);
  // The drag covers 40% of the chart's width, which corresponds to 6 minutes.
  t.equal(Math.round((Number(query.get('untilMs')) - Number(query.get('sinceMs'))) / 60_000), 6);
  t.strictSame(errors, []);
});

t.test('the history has the limits that the options set', testOptions, async (t) => {
  const { ageMaxMs, parts }: HistoryStatus = JSON.parse(await cluster.kubelab('history', '-o', 'json'));
  t.equal(ageMaxMs, 8 * 3_600_000);
  const mebibytes = parts.reduce((sum, { bytesMax }) => sum + bytesMax, 0) / 2 ** 20;
  t.ok(mebibytes > 32 && mebibytes <= 64, `${mebibytes} MiB`);
});

t.test(
  'followers show a running election timer, and the log shows where a new term begins',
  testOptions,
  async (t) => {
    await page.setViewportSize(screen);
    await open('#/raft');
    const timers = page.locator('.raft-follower .raft-timer-left');
    const firstTimerText = (await timers.first().textContent()) ?? '';
    t.match(firstTimerText, /^\d\.\d\d s remaining$/);
    await timers.first().filter({ hasNotText: firstTimerText }).waitFor();
    const term = Number(await page.locator('.raft-leader .raft-facts dd').first().textContent());
    const showsLaterTerm = async () =>
      (await page.locator('.cell-new-term').allTextContents()).some(
        (text) => Number.parseInt(text, 10) > term,
      );
    const laterTermWait = until('a later term is shown', showsLaterTerm, { timeoutMs: 60_000 });
    await t.resolves(Promise.all([laterTermWait, cluster.kubelab('kill', 'leader')]));
  },
);

t.test('a lab shows its question, Continue button and its view without scrolling', testOptions, async (t) => {
  await open('#/labs/leader-failover');
  const lab = page.locator('.guide');
  await lab.getByRole('button', { name: 'Step by step' }).click();
  const elements = {
    question: lab.getByText('How do the other members detect the failure'),
    button: lab.getByRole('button', { name: 'Continue' }),
    view: page.locator('.raft-leader .raft-facts'),
  };
  for (const [name, element] of Object.entries(elements)) {
    await element.waitFor();
    const { x, y, width, height } = (await element.boundingBox()) ?? { x: -1, y: -1, width: 0, height: 0 };
    t.ok(x >= 0 && y >= 0 && x + width <= screen.width && y + height <= screen.height, name);
  }
  await page.keyboard.press('ArrowLeft');
  await lab.getByText('The Raft leader is killed while').waitFor();
  await page.keyboard.press('PageDown');
  await elements.question.waitFor();
  t.strictSame(errors, []);
});
