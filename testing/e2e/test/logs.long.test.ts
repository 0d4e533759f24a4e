import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { openDashboard } from '../src/browser.js';
import { testCluster } from '../src/cluster.js';
import { fetchPrometheus } from '../src/foreign-clients.js';
import { curl } from '../src/http.js';
import { type BackgroundCommand, runInBackground, until } from '../src/run.js';

/**
 * Tests the ways in which users read logs and metrics: `kubelab logs`, the dashboard, and their own
 * Prometheus.
 */
const cluster = testCluster({ port: 7_243, nodes: 1 });
const waitOptions = { timeoutMs: 90_000, everyMs: 300 };
const prometheusAddress = '127.0.0.1:7240';
/** More lines than fit into one response of history-0, the component that stores logs. */
const lineCount = 10_500;

const folder = mkdtempSync(join(tmpdir(), 'kubelab-logs-'));
const configPath = join(folder, 'prometheus.yml');
let prometheus: BackgroundCommand | undefined;

t.teardown(async () => {
  await prometheus?.stop();
  await cluster.remove();
  rmSync(folder, { recursive: true, force: true });
});

const traceId = '0af76519'.repeat(4);

const linesOf = (text: string) => text.split('\n').slice(0, -1);
const runPod = (name: string, script: string) =>
  cluster.kubectl()('run', name, '--image=busybox', '--restart=Never', '--', 'sh', '-c', script);

t.test('the cluster starts, with two pods that write logs', async () => {
  await cluster.up();
  // Prometheus needs ten seconds to scrape everything, so it starts here and the last test queries it.
  writeFileSync(configPath, await cluster.kubelab('env', 'prometheus'));
  prometheus = runInBackground(await fetchPrometheus(), [
    `--config.file=${configPath}`,
    `--storage.tsdb.path=${join(folder, 'series')}`,
    `--web.listen-address=${prometheusAddress}`,
  ]);
  await runPod('many', `seq ${lineCount}; echo '<b>last</b> [x] trace_id=${traceId}'`);
  await runPod('counter', 'n=0; while :; do n=$((n+1)); echo $n; sleep 0.2; done');
});

t.test('kubelab logs prints all lines of a deleted pod in order', async (t) => {
  await until(
    'the last line is stored',
    async () => (await cluster.kubelab('logs', 'many', '--grep=last')) !== '',
    waitOptions,
  );
  await cluster.kubectl()('delete', 'pod', 'many');
  const lines = linesOf(await cluster.kubelab('logs', 'pod/many', '-o', 'raw'));
  t.equal(lines.length, lineCount + 1);
  t.equal(
    lines.findIndex((line, index) => line !== String(index + 1)),
    lineCount,
  );
  t.match(await cluster.kubelab('logs', '--trace=0af76519'), /^[\d:.]{12} default\/many many <b>last.*\n$/);
  t.match(await cluster.kubelab('logs', 'scheduler', '--tail=1'), /^[\d:.]{12} [DIWE] scheduler-\d /);
  t.match(await cluster.kubelabResult('logs', 'many', '-n', 'other'), { code: 1, stderr: /try -n default/ });
});

t.test('--follow loses and repeats nothing when history-0 is killed', async (t) => {
  const followCommand = cluster.kubelabInBackground(
    'logs',
    '-l',
    'run=counter',
    '-f',
    '--since=1h',
    '-o',
    'raw',
  );
  t.teardown(() => followCommand.stop());
  const printedLines = () => linesOf(followCommand.output().stdout);
  await until('--follow prints', async () => printedLines().length > 0, waitOptions);
  await cluster.kubelab('kill', 'history-0', '--no-wait');
  const countBefore = printedLines().length;
  await until('--follow prints again', async () => printedLines().length > countBefore + 10, waitOptions);
  await followCommand.interrupt();
  t.strictSame(
    printedLines(),
    printedLines().map((_line, index) => String(index + 1)),
  );
  t.match(followCommand.output().stderr, /^(-- .*history-0.*\n)*$/);
});

t.test('the dashboard shows, searches and follows lines, and selects a period', async (t) => {
  const { page, open, errors, close } = await openDashboard(cluster);
  t.teardown(close);
  const rows = page.locator('.l-text');
  await open('#/logs?namespace=default&pod=many');
  await page.getByText('<b>last</b> [x]').waitFor();
  t.ok((await rows.count()) < 200, 'only the visible rows are drawn');
  await page.getByRole('button', { name: 'Older lines' }).click();
  await page.getByText(String(lineCount - 1_000), { exact: true }).waitFor();
  await page.getByLabel('Search').fill('[X]');
  await page.keyboard.press('Enter');
  await page.locator('mark', { hasText: '[x]' }).waitFor();
  t.equal(await rows.count(), 1);
  await page.getByRole('slider').click({ position: { x: 1, y: 10 } });
  await page.getByRole('button', { name: /^Until/ }).waitFor();
  t.match(page.url(), /pod=many&grep=.*&sinceMs=\d+&untilMs=\d+$/);
  await page.locator('mark').waitFor();

  await open('#/logs?namespace=default&pod=counter');
  await page.locator('.l-text', { hasText: /^\d+$/ }).first().waitFor();
  const lastNumber = Number(await rows.last().textContent());
  await page.locator('.l-text', { hasText: new RegExp(`^${lastNumber + 3}$`) }).waitFor();

  await open(`#/logs?traceId=${traceId}`);
  await page.locator('.l-trace').click();
  t.match(page.url(), `#/traces/${traceId}`);
  t.strictSame(errors, []);
});

t.test('Prometheus has accepted the configuration, and scrapes every target', async (t) => {
  const jobs: { static_configs: object[] }[] = parse(readFileSync(configPath, 'utf8')).scrape_configs;
  const targetCount = jobs.flatMap((job) => job.static_configs).length;
  const areTargetsUp = async () => {
    const { data } = JSON.parse((await curl(`http://${prometheusAddress}/api/v1/targets`)).body);
    const targets: { health: string; scrapeUrl: string; lastError: string }[] = data.activeTargets;
    const downTargets = targets.filter(({ health }) => health !== 'up');
    if (targets.length === targetCount && downTargets.length === 0) return true;
    throw new Error(downTargets.map(({ scrapeUrl, lastError }) => `${scrapeUrl} ${lastError}`).join('; '));
  };
  await until('all targets are up', areTargetsUp, waitOptions);
  t.ok(targetCount > (await cluster.components()).length, 'there are more targets than components');
});
