import type { HistoryStatus } from '@kubelab/history/status';
import t from 'tap';
import { openDashboard } from '../src/browser.js';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';

/** The options of `up` in a real cluster, and the Raft view and a lab on the screen of a projector. */
const cluster = testCluster({ port: 25_243, nodes: 1 });
const screen = { width: 1280, height: 720 };
const patience = { timeout: 120_000 };

t.setTimeout(300_000);
await cluster.up('--history-mib', '64', '--history-hours', '8', '--elect-on-disconnect', 'false');
const { page, open, errors, close } = await openDashboard(cluster);
await page.setViewportSize(screen);

t.teardown(async () => {
  await close();
  await cluster.remove();
});

t.test('the history has the limits that the options set', patience, async (t) => {
  const { ageMaxMs, parts }: HistoryStatus = JSON.parse(await cluster.kubelab('history', '-o', 'json'));
  t.equal(ageMaxMs, 8 * 3_600_000);
  const mebibytes = parts.reduce((sum, { bytesMax }) => sum + bytesMax, 0) / 2 ** 20;
  t.ok(mebibytes > 32 && mebibytes <= 64, `${mebibytes} MiB`);
});

t.test('followers have timers that run, and the log shows where a new term begins', patience, async (t) => {
  await open('#/raft');
  const timers = page.locator('.raft-follower .raft-timer-left');
  const first = (await timers.first().textContent()) ?? '';
  t.match(first, /^\d\.\d\d of \d\.\d\d s$/);
  await timers.first().filter({ hasNotText: first }).waitFor();
  const term = Number(await page.locator('.raft-leader .raft-facts dd').first().textContent());
  const showsLaterTerm = async () =>
    (await page.locator('.cell-new-term').allTextContents()).some((text) => Number.parseInt(text, 10) > term);
  const shown = until('a later term is shown', showsLaterTerm, { timeoutMs: 60_000 });
  await t.resolves(Promise.all([shown, cluster.kubelab('kill', 'leader')]));
});

t.test('a lab shows its question, Continue and the topology without scrolling', patience, async (t) => {
  await open('#/labs/leader-failover');
  const lab = page.locator('.guide');
  await lab.getByRole('button', { name: 'Step by step' }).click();
  const parts = {
    question: lab.getByText('How do the other members notice it'),
    button: lab.getByRole('button', { name: 'Continue' }),
    topology: page.locator('.topology [data-component=etcd-raft-0]'),
  };
  for (const [name, part] of Object.entries(parts)) {
    await part.waitFor();
    const { x, y, width, height } = (await part.boundingBox()) ?? { x: -1, y: -1, width: 0, height: 0 };
    t.ok(x >= 0 && y >= 0 && x + width <= screen.width && y + height <= screen.height, name);
  }
  await page.keyboard.press('ArrowLeft');
  await lab.getByText('The Raft leader is killed while').waitFor();
  await page.keyboard.press('PageDown');
  await parts.question.waitFor();
  t.same(errors, []);
});
