import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { openDashboard } from '../src/browser.js';
import { testCluster } from '../src/cluster.js';

/** Samples of a real cluster, from the kubelet and the components to the page. */
const cluster = testCluster({ port: 28_643, nodes: 1 });
await cluster.up();
const kubectl = cluster.kubectl();
const { page, open, errors, close } = await openDashboard(cluster);

t.teardown(async () => {
  await close();
  await cluster.remove();
});

await kubectl('create', 'deployment', 'web', '--image=kubelab/echo');
await kubectl('rollout', 'status', 'deployment/web');

const chart = (figure: string) => page.locator(`.g-chart[data-figure="${figure}"]`);

t.test("Prometheus and the apiserver's proxy read cAdvisor's series", async (t) => {
  const series = /^container_cpu_usage_seconds_total\{container="echo",cpu="total",.*pod="web-.*\} \d/m;
  t.match(await kubectl('get', '--raw', '/api/v1/nodes/node-1/proxy/metrics/cadvisor'), series);
  const config = await cluster.kubelab('env', 'prometheus');
  const target = /job_name: kubelet-cadvisor.*?targets:.*?(127[\d.]+:\d+)/s.exec(config)?.[1];
  const scraped = await new Promise<string>((resolve, reject) => {
    const url = `https://${target}/metrics/cadvisor`;
    get(url, cluster.certificate('prometheus'), (response) => resolve(text(response))).on('error', reject);
  });
  t.match(scraped, series);
});

t.test('a deleted pod keeps its chart, with the rollout and an incident on the axis', async (t) => {
  await cluster.kubelab('kill', 'scheduler-0');
  await open('#/usage?namespace=default&by=workload');
  await page.getByRole('link', { name: 'Deployment/web', exact: true }).waitFor();
  await kubectl('delete', 'deployment', 'web', '--cascade=foreground');
  await page.getByRole('link', { name: 'Deployment/web', exact: true }).click();
  await page.locator('.g-legend a', { hasText: /^web-/ }).waitFor();
  t.match(
    await chart('memory').getByRole('slider').getAttribute('aria-label'),
    /Highest: web-.*, [\d.]+ MiB/,
  );
  t.match(await chart('memory').locator('.g-incident a').last().getAttribute('href'), /^#\/incidents\/\d+$/);
  t.match(await chart('memory').locator('.g-rollout a').last().textContent(), 'Deployment default/web');
});

t.test('components have their charts, and all charts follow the keyboard and the zoom', async (t) => {
  await open('#/usage?of=components');
  for (const figure of ['commit', 'fsync', 'requests', 'queued', 'pending', 'connections', 'questions'])
    await t.resolves(chart(figure).locator('canvas').waitFor(), figure);
  await chart('cpu').getByRole('slider').press('Home');
  await chart('cpu').getByRole('slider').press('ArrowRight');
  await t.resolves(chart('memory').locator('[aria-valuenow="1"]').waitFor());
  const { x = 0, y = 0, width = 0 } = (await chart('memory').locator('.u-over').boundingBox()) ?? {};
  await page.mouse.move(x + width * 0.5, y + 50);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.9, y + 50, { steps: 4 });
  await page.mouse.up();
  await page.waitForURL(/sinceMs=/);
  const query = new URLSearchParams(page.url().split('?')[1]);
  t.equal(Math.round((Number(query.get('untilMs')) - Number(query.get('sinceMs'))) / 60_000), 6);
  t.same(errors, []);
});
