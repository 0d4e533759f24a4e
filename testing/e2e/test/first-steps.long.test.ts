import type { Page } from 'playwright-core';
import t from 'tap';
import { launchChromium } from '../src/browser.js';
import { serveSite } from '../src/site-server.js';

/**
 * Follows the first-steps tutorial in a browser, as a new user would. Each test continues from the state that
 * the previous test leaves.
 */
const testOptions = { timeout: 240_000 };
const messagesMax = 60;

t.setTimeout(900_000);
const websiteServer = await serveSite();
const browser = await launchChromium();
const pageErrors: string[] = [];
t.teardown(async () => {
  await browser.close();
  websiteServer.close();
});

/**
 * Disables shared workers, which tab.long.test.ts covers. Also sets `window.usesSpare` if the active worker
 * started as a spare: a standby worker that makes rewinding fast.
 */
const workerSpyScript = `delete window.SharedWorker;
  window.Worker = class extends Worker {
    postMessage(message) {
      this.hasTrailed ||= message.type === 'trail';
      if (message.type === 'begin') window.usesSpare = this.hasTrailed;
      super.postMessage(message);
    }
  };`;

/** Each page has its own storage, like another browser. */
async function openPage(url: string, width = 1280): Promise<Page> {
  const newPage = await browser.newPage({ viewport: { width, height: 720 }, reducedMotion: 'reduce' });
  newPage.setDefaultTimeout(90_000);
  newPage.on('pageerror', ({ message }) => pageErrors.push(message));
  await newPage.addInitScript(workerSpyScript);
  await newPage.goto(url);
  return newPage;
}

const page = await openPage(websiteServer.url);
const prompt = page.getByLabel('Command', { exact: true });
const clickButton = (name: string) => page.getByRole('button', { name, exact: true }).click();
const outputOf = (command: string) =>
  page.locator('.transcript-run[data-code]', { hasText: command }).last().locator('pre').textContent();
/** Returns the caption of the stepper, the control that advances a Raft election one message at a time. */
const stepperTextOf = (tab: Page) =>
  tab.locator('.stepper[aria-busy=false] .stepper-words strong').textContent();

/** Clicks each command of the open page, and waits until it is marked as done. */
async function clickCommands(tab: Page): Promise<void> {
  for (const command of await tab.locator('.command').all()) {
    await command.click();
    await command.and(tab.locator('[data-state=done]')).waitFor();
  }
}

async function goToNextSlide(title: string): Promise<void> {
  await clickButton('Next');
  await page.locator('.slide h2', { hasText: title }).waitFor();
}

async function runCommand(command: string): Promise<void> {
  await prompt.fill(command);
  await prompt.press('Enter');
}

t.test('the first screen has one container, and no mention of the control plane', testOptions, async (t) => {
  await page.locator('.command:enabled').waitFor();
  await clickCommands(page);
  await page.locator('.pod-ready[aria-label^=hello]').waitFor();
  t.equal(await page.locator('[data-component]').count(), 0);
  t.notMatch(
    await page.locator('.guide, main').allTextContents().then(String),
    /Raft|kubelet|apiserver|\bterm\b/,
  );
});

t.test(
  'a clicked or typed command counts as done only if it gives the expected result',
  testOptions,
  async (t) => {
    await goToNextSlide('is a pod');
    await page.locator('.command', { hasText: 'delete' }).click();
    await page.locator('.command', { hasText: 'exec' }).click();
    t.match(await page.locator('.command[data-state=missed]').textContent(), 'exec', 'the pod is gone');
    t.match(await page.locator('.slide-open').textContent(), '2 to run');
    await goToNextSlide('Ask for three');
    await runCommand('kubectl create deployment web --image=nginx --replicas=3');
    await page.locator('.command[data-state=done]').waitFor();
    await page.locator('.pod-ready[aria-label^=web-]').nth(2).waitFor();
    await runCommand('kubectl get pods -w');
    await page.locator('.transcript-run:last-of-type', { hasText: 'Running' }).waitFor();
    await prompt.press('Control+c');
    t.match(await outputOf('pods -w'), /web-\S+ +1\/1 +Running/);
    await prompt.press('ArrowUp');
    t.equal(await prompt.inputValue(), 'kubectl get pods -w');
  },
);

t.test('long output is shown from its top', testOptions, async (t) => {
  await runCommand('kubectl get deployment web -o yaml');
  await outputOf('-o yaml');
  const commandLineBox = await page.locator('.transcript-line').last().boundingBox();
  const terminalBox = await page.locator('.transcript').boundingBox();
  t.ok(
    commandLineBox !== null &&
      terminalBox !== null &&
      Math.abs(commandLineBox.y - terminalBox.y) < commandLineBox.height,
  );
});

t.test(
  'the slides walk through fixing an application, and then introduce the components',
  testOptions,
  async (t) => {
    for (const title of ['One name', 'The scheduler', 'Pull the plug', 'A broken', 'Fix it', 'Who did']) {
      await goToNextSlide(title);
      await clickCommands(page);
    }
    await page.locator('.part-name', { hasText: 'scheduler' }).hover();
    await page.locator('.highlighted[data-component=scheduler-0]').waitFor();
    t.equal(await page.locator('[data-component^=etcd-raft]').count(), 0);
  },
);

t.test('the leader is killed, and nothing is lost', testOptions, async (t) => {
  await goToNextSlide('memory');
  await clickCommands(page);
  await page.locator('.happenings', { hasText: 'is the new leader' }).waitFor();
  await page.locator('.health-good').waitFor();
  t.match(await outputOf('get deployments'), /web +6\/6/);
});

t.test('a shared link opens the election at the same message on a small screen', testOptions, async (t) => {
  await clickButton('Next');
  await clickButton('Kill the leader, and stop time');
  await page.locator('.election-message span', { hasText: 'PreVote' }).waitFor();
  await clickButton('Drop it');
  await page.locator('.stepper-passed', { hasText: 'dropped' }).waitFor();
  const stepperText = await stepperTextOf(page);
  await clickButton('Copy a link');
  const otherPage = await openPage(await page.getByLabel('The link').inputValue(), 390);
  await clickButton('Close');
  await otherPage.getByRole('button', { name: 'Deliver it' }).waitFor();
  t.equal(await stepperTextOf(otherPage), stepperText);
  t.equal(await otherPage.getByRole('timer').textContent(), await page.getByRole('timer').textContent());
  t.equal(await otherPage.locator('.tab-banner').count(), 0, 'no warning that the run differs');
  t.equal(await otherPage.locator('html').evaluate((html) => html.scrollWidth), 390);
  const diagramBox = await otherPage.locator('[data-component=etcd-raft-0]').boundingBox();
  const slideBox = await otherPage.locator('.slide').boundingBox();
  t.ok(
    diagramBox !== null && slideBox !== null && diagramBox.y + diagramBox.height < slideBox.y,
    'the diagram and the text are both visible',
  );
  await otherPage.close();
});

t.test('the user steps through the election message by message', testOptions, async (t) => {
  const stepperTexts = [await stepperTextOf(page)];
  while (stepperTexts.length < messagesMax && !stepperTexts.at(-1)?.includes('is over')) {
    await page.keyboard.press('n');
    stepperTexts.push(await stepperTextOf(page));
  }
  t.match(stepperTexts.join('\n'), /for its vote.* votes for .*The leader .*The election is over/s);
});

t.test('an exercise is repaired with a hint and kubectl edit', testOptions, async (t) => {
  await page.getByLabel('Speed').selectOption('3');
  await goToNextSlide('The whole cluster');
  await clickButton('Copy a link to this moment');
  t.match(await page.getByLabel('The link').inputValue(), 'moment=');
  await clickButton('Close');
  await clickCommands(page);
  await page.getByRole('link', { name: 'The shop does not start' }).click();
  await clickButton('Start the exercise');
  await clickButton('Hint (3)');
  await page.getByLabel('Speed').selectOption('1');
  t.match(await page.locator('.exercise-hint').textContent(), 'get pods');
  await runCommand('kubectl -n exercise edit deployment web');
  const manifestEditor = page.getByLabel('Manifest');
  await manifestEditor.fill((await manifestEditor.inputValue()).replaceAll('kubelab/ap:1', 'kubelab/app:1'));
  await clickButton('Save and close');
  await runCommand('kubectl -n exercise rollout status deployment/web');
  t.match(await outputOf('exercise rollout status'), 'successfully rolled out');
  await clickButton('Check');
  t.match(await page.locator('.exercise-check').textContent(), /^Solved/);
});

t.test('rewinding the last command uses a spare worker, and keeps the slide open', testOptions, async (t) => {
  await runCommand('kubectl -n exercise delete deployment web');
  await outputOf('exercise delete');
  await clickButton('Rewind');
  await page.getByRole('button', { name: 'Rewind to' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  t.ok(await page.locator('.slide').isVisible());
  await clickButton('Resume');
  t.equal(await page.evaluate('usesSpare'), true);
  await runCommand('kubectl -n exercise get deployment web');
  t.match(await outputOf('exercise get'), /web +2\/2/);
});

t.test('a rewind undoes commands, but solved exercises stay solved', testOptions, async (t) => {
  await page.getByRole('link', { name: '‹ Exercises' }).click();
  await clickButton('Rewind');
  await page.locator('.rewind-inputs button', { hasText: '-o yaml' }).click();
  await page.getByRole('button', { name: 'Rewind to' }).click();
  await page.locator('.time-bar-paused').waitFor();
  await outputOf('create deployment');
  t.equal(await page.locator('.transcript-line').last().textContent(), 'kubectl get pods -w');
  t.match(await page.locator('.entry-done').textContent(), 'The shop does not start');
});

t.test(
  'a chapter opens its view and explains its terms, and an invalid link shows an error',
  testOptions,
  async (t) => {
    await page.goto(`${websiteServer.url}#/course/13-raft/3`);
    await page.waitForURL(/#\/raft/);
    await clickButton('Kill the leader, and stop time');
    await page.locator('.stepper-words', { hasText: 'PreVote' }).waitFor();
    await page.goto(`${websiteServer.url}#/course/03-store/3`);
    await page.locator('.term').first().click();
    t.match(await page.locator('.term-definition').textContent(), /\w+ \w+/);
    const otherPage = await openPage(`${websiteServer.url}#/?moment=damaged`);
    t.match(await otherPage.getByRole('alert').textContent(), /link/);
    t.strictSame(pageErrors, []);
  },
);
