import { join } from 'node:path';
import t from 'tap';
import { isBriefRun } from '../src/brief.js';
import { launchChromium } from '../src/browser.js';
import { serveSite } from '../src/site-server.js';
import { findTextLayoutProblems } from '../src/text-layout.js';

/**
 * Opens every dashboard view of the simulated browser cluster, and looks for text that overlaps or is cut
 * off. With KUBELAB_SCREENSHOTS=DIRECTORY, it also saves a screenshot of each check.
 */
const screenshotFolder = process.env.KUBELAB_SCREENSHOTS;
const screens = {
  phone: { width: 390, height: 844 },
  projector: { width: 1920, height: 1080 },
  laptop: { width: 1366, height: 768 },
};
const themes = ['light', 'dark'] as const;
const testOptions = { timeout: 600_000 };

t.setTimeout(1_200_000);
const websiteServer = await serveSite();
const browser = await launchChromium();
const page = await browser.newPage({ viewport: screens.laptop, reducedMotion: 'reduce' });
const pageErrors: string[] = [];
page.setDefaultTimeout(90_000);
page.on('pageerror', ({ message }) => pageErrors.push(message));
t.teardown(async () => {
  await browser.close();
  websiteServer.close();
});

const clickButton = (name: string) => page.getByRole('button', { name, exact: true }).first().click();
const waitForVisible = (selector: string) => page.locator(selector).first().waitFor();
const checkedViews = new Set<string>();

async function openView(path: string, selector: string): Promise<void> {
  await page.evaluate(`location.hash = ${JSON.stringify(path)}`);
  await waitForVisible(selector);
}

async function runInTerminal(command: string): Promise<void> {
  const prompt = page.getByLabel('Command', { exact: true });
  await prompt.fill(command);
  await prompt.press('Enter');
  await page.locator('.transcript-run[data-code]', { hasText: command }).waitFor();
}

/**
 * Returns the layout problems of the open view on each screen. A shortened test run (`isBriefRun`) checks
 * only one theme per view.
 */
async function findLayoutProblems(name: string): Promise<string[]> {
  const problems: string[] = [];
  const usedThemes = isBriefRun ? themes.filter((_, index) => index === checkedViews.size % 2) : themes;
  checkedViews.add(name);
  for (const colorScheme of usedThemes) {
    await page.emulateMedia({ colorScheme });
    for (const [screen, size] of Object.entries(screens)) {
      await page.setViewportSize(size);
      problems.push(
        ...(await findTextLayoutProblems(page)).map((problem) => `${screen}, ${colorScheme}: ${problem}`),
      );
      if (screenshotFolder)
        await page.screenshot({ path: join(screenshotFolder, `${name}-${screen}-${colorScheme}.png`) });
    }
  }
  return problems;
}

t.test(
  "repeated ConfigMap changes do not push a failure out of the topology view's activity list",
  testOptions,
  async (t) => {
    await page.goto(`${websiteServer.url}#/?seed=1`);
    await clickButton('Terminal');
    const deployCommand = (name: string, image: string) =>
      `kubectl create deployment ${name} --image=${image} --replicas=3; kubectl expose deployment ${name} --port=80`;
    await runInTerminal(`${deployCommand('web', 'nginx')}; kubectl rollout status deployment/web; curl web`);
    await runInTerminal(
      `${deployCommand('payment-gateway', 'kubelab/missing')}; kubectl create configmap tick`,
    );
    await clickButton('Kill the leader');
    // `.happenings` is the list of recent activity in the topology view.
    await page.locator('.happenings li', { hasText: 'is back after' }).waitFor();
    await runInTerminal(
      'for n in 1 2 3 4; do kubectl label --overwrite configmap tick n=$n; done; curl payment-gateway',
    );
    await page.locator('.happenings li', { hasText: 'changed ConfigMap default/tick4 times' }).waitFor();
    t.notMatch(await page.locator('.happenings li').first().textContent(), 'ConfigMap');
    await waitForVisible('.connections-strip');
    // The usage charts need several samples.
    await page.getByLabel('Speed').selectOption('60');
    await page.getByRole('timer').filter({ hasNotText: /^0:/ }).waitFor();
    // A paused cluster still serves reads, and the views stop changing.
    await clickButton('Pause');
    t.strictSame(await findLayoutProblems('terminal'), []);
    await clickButton('Hide');
    t.strictSame(await findLayoutProblems('topology'), []);
  },
);

/** The path of each view, and an element that appears with its content. */
const views = {
  component: ['/?select=scheduler-0', '.topology-side .facts'],
  link: ['/?select=apiserver-0|etcd-raft-0', '.link-traffic tbody tr'],
  objects: ['/objects/pods', '.o-grid-row'],
  object: ['/objects/deployments.apps/default/web', '.o-line'],
  workloads: ['/workloads', '.o-revision'],
  nodes: ['/nodes', '.o-node'],
  why: ['/why', '.notice'],
  history: ['/history', '.o-detail .o-yaml'],
  recording: ['/recording', 'text=Drop a recording here'],
  chaos: ['/chaos', '.fault-past'],
  incidents: ['/incidents', '.incident-title'],
  incident: ['/incidents/1', '.report-summary'],
  traffic: ['/incidents/1?traffic=1', '.incident-counts .traffic-changed'],
  logs: ['/logs', '[aria-label="Log lines"] *'],
  usage: ['/usage', '.uplot'],
  raft: ['/raft', '.raft-events li'],
  course: ['/course', '.entry[href*=course]'],
  exercises: ['/exercises', '.entry[href*=exercises]'],
  labs: ['/labs', '.entry[href*=labs]'],
  traces: ['/traces', '.trace-repeats'],
} as const;

t.test('the text of every view is readable', testOptions, async (t) => {
  for (const [name, [path, selector]] of Object.entries(views)) {
    await openView(path, selector);
    t.strictSame(await findLayoutProblems(name), [], name);
  }
  await page.getByRole('link', { name: 'create Deployment default/web' }).click();
  await waitForVisible('.tree-span');
  t.strictSame(await findLayoutProblems('trace'), [], 'trace');
  await clickButton('Sequence');
  await waitForVisible('.sequence-label');
  t.strictSame(await findLayoutProblems('sequence'), [], 'sequence');
  await openView('/objects/pods', '.o-grid-row');
  await page
    .getByRole('link', { name: /^payment-gateway-/ })
    .first()
    .click();
  await waitForVisible('.pod-findings li');
  t.strictSame(await findLayoutProblems('pod'), [], 'pod');
  await page.getByRole('link', { name: 'Why this node?' }).click();
  await waitForVisible('.o-matrix');
  t.strictSame(await findLayoutProblems('decision'), [], 'decision');
});

t.test('after a reload, the Raft view lists the earlier election', testOptions, async (t) => {
  await openView('/raft', '.raft-leader');
  await page.reload();
  t.match(
    await page.locator('.raft-events a', { hasText: 'leader' }).first().textContent(),
    /raft-\d is the new leader in term \d/,
  );
});

t.test('an election shows timers, votes and logs', testOptions, async (t) => {
  // `/start/N` opens page N of the introductory guide. Each `.elector` element shows one etcd member.
  await openView('/start/4', '.guide ~ main .pod');
  t.strictSame(await findLayoutProblems('first-steps'), [], 'first steps');
  await openView('/start/10', '.elector-leader');
  await clickButton('Kill the leader, and stop time');
  const stepDescription = page.locator('.stepper[aria-busy=false] .stepper-words');
  while (!(await stepDescription.textContent())?.includes('RequestVoteReply'))
    await clickButton('Deliver it');
  await page.locator('.elector-candidate .vote-sent').waitFor();
  t.equal(await page.locator('.elector-candidate .vote-granted').count(), 1, 'only its own vote counts');
  await waitForVisible('.elector-down');
  t.match(await page.locator('.elector:not(.elector-down) .elector-timer').allTextContents(), [
    /\d s$/,
    /\d s$/,
  ]);
  t.equal(
    await page.locator('.elector-down :is(.elector-timer, .elector-entry)').count(),
    0,
    'a member that is down shows no timer or log entries',
  );
  t.ok((await page.locator('.elector-entry-committed').count()) > 0);
  t.strictSame(await findLayoutProblems('election'), [], 'election');
  t.strictSame(pageErrors, []);
});

t.test('the layout check finds each kind of problem', testOptions, async (t) => {
  const brokenStyles = {
    overlap: 'margin-bottom: -1.2em',
    clipped: 'width: 3em; overflow: hidden',
    'outside of its box': 'margin-left: 9em',
    'too small': 'font-size: 6px',
  };
  const memberLabel = page.locator('.elector-facts strong').first();
  for (const [problem, style] of Object.entries(brokenStyles)) {
    await memberLabel.evaluate((element, text) => (element.style.cssText = text), style);
    t.match((await findTextLayoutProblems(page)).join('\n'), `${problem}: "etcd-raft-0"`);
  }
});
