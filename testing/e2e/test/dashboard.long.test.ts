import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { type DashboardPage, openDashboard } from '../src/browser.js';
import { testCluster } from '../src/cluster.js';
import { accessCases } from '../src/dashboard-access.js';
import { editCases } from '../src/dashboard-edits.js';
import { sleep, until } from '../src/run.js';

/**
 * Tests the dashboard in a browser: all live views, a killed component and its recovery, and users without
 * permissions.
 */
const cluster = testCluster({ port: 18_243, nodes: 1 });
const folder = mkdtempSync(join(tmpdir(), 'kubelab-dashboard-'));
const origin = 'http://127.0.0.1:18299';
const waitTimeoutMs = 90_000;
let dashboard: DashboardPage | undefined;

t.teardown(async () => {
  await dashboard?.close();
  await cluster.remove();
  rmSync(folder, { recursive: true, force: true });
});

const createSignInLink = async () => (await cluster.kubelab('dashboard')).trim();

function currentDashboard(): DashboardPage {
  if (dashboard === undefined) throw new Error('no page is open');
  return dashboard;
}

/** Exchanges a sign-in link for the value of an Authorization header, as the page does. */
async function fetchAuthorization(link: string): Promise<string> {
  const body = JSON.stringify({ token: new URL(link).searchParams.get('token') });
  const response = await fetch(`${origin}/dashboard/login`, { method: 'POST', headers: { origin }, body });
  return `Bearer ${JSON.parse(await response.text()).session}`;
}

t.test('the cluster starts, and its login link opens the dashboard', async (t) => {
  const upOutput = await cluster.up();
  t.match(upOutput, /http:\/\/127\.0\.0\.1:18299\/login\?token=[\w-]{32}/);
  dashboard = await openDashboard(cluster);
  await currentDashboard().page.waitForSelector('[data-component=etcd-raft-0]');
});

t.test('requests without credentials, with a used link or from other origins are refused', async (t) => {
  const url = await createSignInLink();
  const authorization = await fetchAuthorization(url);
  t.equal((await fetch(url)).status, 403, 'the link works only once');
  for (const path of ['/api/v1/pods', '/dashboard/session', '/dashboard/traces/1'])
    t.equal((await fetch(`${origin}${path}`)).status, 401, path);
  const post = (headers: Record<string, string>) =>
    fetch(`${origin}/dashboard/call`, {
      method: 'POST',
      headers: { authorization, ...headers },
      body: JSON.stringify({ component: 'etcd-raft-0', method: 'debug.status' }),
    });
  t.equal((await post({})).status, 403, 'a write needs an Origin header');
  t.equal((await post({ origin: 'https://evil.example' })).status, 403);
  const sameOriginResponse = await post({ origin });
  t.equal(sameOriginResponse.status, 200);
  t.match(await sameOriginResponse.json(), { answer: { name: 'etcd-raft-0' } });
  const txnResponse = await fetch(`${origin}/dashboard/call`, {
    method: 'POST',
    headers: { authorization, origin },
    body: JSON.stringify({ component: 'etcd-raft-0', method: 'store.txn' }),
  });
  t.equal(txnResponse.status, 403, 'methods that no view needs are forbidden');
  const forgedSessionResponse = await fetch(`${origin}/api/v1/pods`, {
    headers: { authorization: `${authorization}x` },
  });
  t.equal(forgedSessionResponse.status, 401);
});

t.test('the session survives reloads, works in other tabs, and is not sent to other ports', async (t) => {
  const { page } = currentDashboard();
  const receivedHeaders: IncomingHttpHeaders[] = [];
  const otherServer = createServer((request, response) => {
    receivedHeaders.push(request.headers);
    response.setHeader('content-type', 'text/html');
    response.end('<title>other</title>');
  });
  await new Promise<void>((listening) => otherServer.listen(0, '127.0.0.1', listening));
  t.teardown(() => otherServer.close().closeAllConnections());
  const serverAddress = otherServer.address();
  const port = typeof serverAddress === 'object' && serverAddress !== null ? serverAddress.port : 0;
  t.equal(new URL(page.url()).pathname, '/', 'the token is removed from the URL');
  await page.reload();
  await page.waitForSelector('[data-component=etcd-raft-0]');
  const tab = await page.context().newPage();
  await tab.goto(`http://127.0.0.1:${port}/`);
  t.equal(await tab.title(), 'other');
  t.equal(await tab.evaluate('localStorage.length'), 0);
  t.ok(receivedHeaders.length > 0);
  for (const headers of receivedHeaders)
    t.strictSame([headers.cookie, headers.authorization], [undefined, undefined]);
  await tab.goto(`${origin}/#/objects/pods`);
  await tab.waitForSelector('.nav-user');
  t.equal(await tab.textContent('.nav-user'), 'kubernetes-admin');
  // The live connection is a WebSocket.
  await tab.locator('.health', { hasText: 'ready' }).waitFor();
  t.strictSame(await page.context().cookies(), []);
  await tab.close();
});

t.test('the dashboard sends a Content Security Policy, and sandboxes proxied API responses', async (t) => {
  const authorization = await fetchAuthorization(await createSignInLink());
  const page = await fetch(`${origin}/`);
  t.match(
    page.headers.get('content-security-policy'),
    /default-src 'none'; script-src 'self'; style-src 'self'/,
  );
  t.notMatch(page.headers.get('content-security-policy'), /unsafe/);
  const apiResponse = await fetch(`${origin}/api/v1/namespaces/default`, { headers: { authorization } });
  t.match(apiResponse.headers.get('content-security-policy'), /^sandbox/);
  t.match(await apiResponse.json(), { kind: 'Namespace', metadata: { name: 'default' } });
});

t.test('requests of the dashboard are made as the signed-in user', async (t) => {
  const authorization = await fetchAuthorization(await createSignInLink());
  const review = await fetch(`${origin}/apis/authentication.k8s.io/v1/selfsubjectreviews`, {
    method: 'POST',
    headers: { authorization, origin, 'content-type': 'application/json' },
    body: JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }),
  });
  t.match(await review.json(), { status: { userInfo: { username: 'kubernetes-admin' } } });
  // Port 18244 is apiserver-0, and port 18298 is the dashboard's HTTPS port.
  const certificate = (name: string) => cluster.certificate(name);
  const response = await fetchStatusAs(certificate('dashboard-0'), 18_244, '/api/v1/secrets');
  t.equal(response, 403, 'dashboard-0 itself may read nothing');
  t.equal(
    await fetchStatusAs(certificate('admin'), 18_298, '/dashboard/session'),
    200,
    'a client certificate authenticates over HTTPS',
  );
  const statusForNode = await fetchStatusAs(certificate('node-1'), 18_298, '/dashboard/traces/1');
  t.equal(statusForNode, 403, 'a node may not read traces');
  t.equal(
    await fetchStatusAs(certificate('node-1'), 18_298, '/dashboard/message'),
    403,
    'a node may not read message bodies',
  );
});

function fetchStatusAs(
  tls: { ca: Buffer; cert: Buffer; key: Buffer },
  port: number,
  path: string,
): Promise<number> {
  return new Promise((resolve, reject) => {
    const request = httpsRequest({ host: '127.0.0.1', port, path, ...tls, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    request.on('error', reject);
    request.end();
  });
}

t.test('the topology shows components, traffic, and the messages of a link', async (t) => {
  const { page } = currentDashboard();
  const componentNames = await page
    .locator('[data-component]')
    .evaluateAll((nodes) => nodes.map((node) => node.getAttribute('data-component')));
  for (const name of [
    'etcd-raft-2',
    'apiserver-1',
    'scheduler-0',
    'node-1',
    'kube-proxy-1',
    'chaos-0',
    'history-0',
    'client',
  ])
    t.ok(componentNames.includes(name), name);
  t.match(await page.locator('[data-component=node-1]').textContent(), /^kubelet/);
  await page.getByRole('button', { name: /^Links/ }).click();
  await page.locator('.links button').first().click();
  await page.waitForSelector('.link-traffic canvas');
  await page.getByRole('button', { name: 'Recent messages' }).click();
  await page.waitForSelector('.messages .message');
  await page.getByLabel('Filter messages by kind or key').fill('no such kind');
  await page.waitForSelector('text=No message matches.');
  await page.getByLabel('Close the details').click();
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  const readDotStyle = () => page.locator('.message-dots > *').first().getAttribute('style');
  const styleBefore = await readDotStyle();
  await t.resolves(
    until('a dot moves', async () => (await readDotStyle()) !== styleBefore, { timeoutMs: waitTimeoutMs }),
  );
  await page.emulateMedia({ reducedMotion: 'reduce' });
});

t.test('a component is killed in the dashboard, which shows its recovery', async (t) => {
  const { page, open } = currentDashboard();
  const pidBefore = (await cluster.component('scheduler-0')).pid;
  await page.locator('[data-component=scheduler-0]').click();
  await page.getByText('Chooses a node for each new pod.').waitFor();
  await page.locator('.component-log li').first().waitFor();
  t.equal(
    await page.getByRole('link', { name: 'All logs' }).getAttribute('href'),
    '#/logs?component=scheduler-0',
  );
  await page.getByRole('button', { name: 'Kill', exact: true }).click();
  await page.waitForSelector('text=/Kill scheduler-0: done/');
  await page.locator('[data-component=scheduler-0] .node-restarts').waitFor({ timeout: waitTimeoutMs });
  await page.locator('[data-component=scheduler-0].node-running').waitFor({ timeout: waitTimeoutMs });
  t.not((await cluster.component('scheduler-0')).pid, pidBefore, 'the scheduler has a new process');
  const notice = page.locator('.happenings li', { hasText: /scheduler-0 (is back after|was restarted)/ });
  await notice.first().waitFor({ timeout: waitTimeoutMs });
  await open('#/chaos');
  await page.locator('.fault-past', { hasText: 'scheduler-0' }).first().waitFor();
});

t.test('the Raft view shows a new leader, and can rewind to the old leader', async (t) => {
  const { page, open } = currentDashboard();
  await open('#/raft');
  await page.locator('.raft-leader').waitFor();
  const leader = (await page.locator('.raft-leader h2').textContent()) ?? '';
  const timeSlider = page.getByRole('slider', { name: 'Moment' });
  const timeBeforeKill = await timeSlider.inputValue();
  await cluster.kubelab('kill', leader);
  await page
    .locator('.raft-events li', { hasText: /leader in term/ })
    .first()
    .waitFor({ timeout: waitTimeoutMs });
  await until(
    'another member leads',
    async () => (await page.locator('.raft-leader h2').allTextContents()).some((name) => name !== leader),
    { timeoutMs: waitTimeoutMs },
  );
  await timeSlider.fill(timeBeforeKill);
  await page.waitForSelector('text=Go to live');
  t.equal(
    (await page.locator('.raft-leader h2').textContent()) ?? '',
    leader,
    'a moment before the kill shows the old leader',
  );
  await page.getByRole('button', { name: 'Go to live' }).click();
});

t.test('the trace of an apply contains at least four components', async (t) => {
  const { page, open } = currentDashboard();
  await open('#/traces');
  await page.getByRole('button', { name: 'Trace a Deployment' }).click();
  await page
    .locator('.tree-span', { hasText: 'container start' })
    .first()
    .waitFor({ timeout: waitTimeoutMs });
  // Each component sends its spans in its own batches, so the kubelet's can arrive first.
  for (const hasText of ['apiserver', 'controller-manager', 'scheduler'])
    await page.locator('.tree-component', { hasText }).first().waitFor({ timeout: waitTimeoutMs });
  const components = await page.locator('.tree-component').allTextContents();
  t.ok(new Set(components).size >= 4, [...new Set(components)].join(' '));
  await page.getByRole('button', { name: 'Every span' }).click();
  await page.locator('.tree-span', { hasText: 'raft propose' }).first().waitFor();
  await page.getByRole('button', { name: 'Main path' }).click();
  t.equal(await page.locator('.tree-span', { hasText: 'raft propose' }).count(), 0);
  await page.getByRole('button', { name: 'Sequence' }).click();
  for (const lane of ['client', 'etcd-raft-', 'scheduler-', 'node-1'])
    await page.locator('.sequence-lanes span', { hasText: lane }).first().waitFor();
  await page.locator('.sequence-label').first().click();
  await page.locator('.span-detail', { hasText: 'Component' }).waitFor();
});

/**
 * For each fault in the form: the text to type into its fields, and the button that heals
 * it. Some faults need no healing.
 */
const faultForms: Readonly<
  Record<string, { readonly inputs?: Readonly<Record<string, string>>; readonly healButton?: string }>
> = {
  Kill: {},
  Pause: { healButton: 'Heal' },
  Stop: { healButton: 'Heal' },
  Restart: {},
  Partition: { healButton: 'Heal' },
  Link: { inputs: { Delay: '20' }, healButton: 'Heal everything' },
  Disk: { healButton: 'Heal' },
  Clock: { healButton: 'Heal' },
  Certificate: { healButton: 'Heal' },
  DNS: { healButton: 'Heal' },
  Pods: { inputs: { Selector: 'app=victim' } },
  API: { inputs: { 'Service account': 'default/default' }, healButton: 'Heal' },
};

/** The process runtime cannot enforce these faults, so the form must show a refusal. */
const refusedFaults = ['Pod partition', 'Pod delay'];

/** These faults need pods with network namespaces. fault-contract.long.test.ts injects them. */
const containerFaults = ['Power off', 'Isolate', 'Pod link'];

t.test('the dashboard injects, shows and heals every kind of fault; data stays consistent', async (t) => {
  const { page, open } = currentDashboard();
  const kubectl = cluster.kubectl();
  await kubectl('create', 'deployment', 'victim', '--image=busybox', '--', 'sleep', '10000');
  await kubectl('rollout', 'status', 'deployment/victim', `--timeout=${waitTimeoutMs}ms`);
  await open('#/chaos');
  await page.getByRole('button', { name: 'Start watching' }).click();
  // "Start watching" has started the consistency checker, whose result appears in `.verdict`.
  const kindButtons = page.locator('.fault-kinds button');
  t.strictSame(
    (await kindButtons.allTextContents()).sort(),
    [...Object.keys(faultForms), ...refusedFaults, ...containerFaults].sort(),
  );
  for (const [title, { inputs = {}, healButton }] of Object.entries(faultForms)) {
    await kindButtons.filter({ hasText: new RegExp(`^${title}$`) }).click();
    for (const [label, text] of Object.entries(inputs)) await page.getByLabel(label).fill(text);
    const submitButton = page.locator('.fault-submit');
    const confirmation = page.locator('.chaos-message', {
      hasText: `${await submitButton.textContent()}: done`,
    });
    await submitButton.click();
    const [id = ''] = /f\d+/.exec((await confirmation.textContent()) ?? '') ?? [];
    const hasText = `${id} ·`;
    if (healButton !== undefined) {
      const activeFault = page.locator('.fault-active', { hasText });
      const buttonScope = healButton === 'Heal' ? activeFault : page;
      await activeFault.waitFor();
      await buttonScope.getByRole('button', { name: healButton }).click();
    }
    await page.locator('.fault-past', { hasText }).locator('.dot-good').waitFor();
  }
  for (const title of refusedFaults) {
    await kindButtons.filter({ hasText: title }).click();
    await page.getByLabel('Between these pods').fill('app=victim');
    await page.getByLabel('And these').fill('*');
    const response = page.waitForResponse((reply) =>
      /pod(Partition|Delay)/.test(reply.request().postData() ?? ''),
    );
    await page.locator('.fault-submit').click();
    t.match(await (await response).text(), 'cannot be enforced', title);
    await page
      .getByText(/the fault cannot be enforced/i)
      .first()
      .waitFor();
  }
  await page.getByText('No injected fault is active.').waitFor();
  await page.locator('.verdict').getByText('Clean', { exact: true }).waitFor();
  // Delays the response until the dashboard has noticed that the consistency checker is stopped, which takes
  // up to 0.5 s.
  await page.route('**/dashboard/call', async (route) => {
    if (route.request().postData()?.includes('verdict.stop') !== true) return route.fallback();
    const response = await route.fetch();
    await sleep(1_000);
    await route.fulfill({ response });
  });
  await page.getByRole('button', { name: 'Stop watching' }).click();
  await page.getByRole('button', { name: 'Start watching', disabled: false }).waitFor();
  await page.unrouteAll({ behavior: 'wait' });
});

t.test('while an apiserver is paused, lists are updated through the other apiserver', async (t) => {
  const { page, open } = currentDashboard();
  await open('#/objects/configmaps?ns=default');
  await page.getByRole('gridcell', { name: 'kube-root-ca.crt' }).waitFor();
  const otherApiserverPorts = { 'apiserver-0': 18_245, 'apiserver-1': 18_244 };
  for (const [name, otherPort] of Object.entries(otherApiserverPorts)) {
    const { id } = JSON.parse(await cluster.kubelab('chaos', 'inject', 'pause', name, '-o', 'json'));
    const configMapName = `while-${name}-is-paused`;
    await cluster.kubectl()(
      'create',
      'configmap',
      configMapName,
      '--server',
      `https://127.0.0.1:${otherPort}`,
    );
    await page.getByRole('gridcell', { name: configMapName }).waitFor();
    await cluster.kubelab('chaos', 'heal', id);
  }
  t.pass('the list was updated during the pause of each apiserver');
});

t.test(
  'a lab (a guided fault scenario) runs from the dashboard, and all its steps pass',
  { timeout: 240_000 },
  async (t) => {
    const { page, open } = currentDashboard();
    await open('#/labs');
    await page.locator('.entry', { hasText: 'Leader failover' }).click();
    const lab = page.locator('.guide');
    await lab.getByRole('button', { name: 'Run all steps' }).click();
    await lab.locator('.lab-result').waitFor({ timeout: 200_000 });
    t.match(await lab.locator('.lab-result').textContent(), 'The lab has passed.');
    t.equal(await lab.locator('.lab-passed').count(), await lab.locator('.lab-step').count());
    await lab.getByRole('button', { name: 'Close the guide' }).click();
    await open('#/chaos');
    await page.locator('.fault-past', { hasText: 'leader' }).first().click();
    await page.locator('.report', { hasText: 'Lost writes' }).waitFor();
  },
);

t.test('a recording can be opened from a file, compressed or not, and played', async (t) => {
  const { page, open } = currentDashboard();
  const startedAtMs = 1_700_000_000_000;
  const message = {
    direction: 'send',
    from: 'etcd-raft-0',
    to: 'etcd-raft-1',
    kind: 'AppendEntries',
    key: '4..5',
    bytes: 9,
  };
  const lines = [
    {
      kubelab: 'recording',
      version: 1,
      startedAtMs,
      source: 'simulation',
      seed: 7,
      components: [
        { name: 'etcd-raft-0', kind: 'etcd-raft' },
        { name: 'etcd-raft-1', kind: 'etcd-raft' },
      ],
    },
    ...Array.from({ length: 50 }, (_, index) => ({
      t: index * 20,
      message: { ...message, timeMs: startedAtMs + index * 20 },
    })),
    { t: 1_000, note: 'this is the end' },
  ];
  const text = `${lines.map((line) => JSON.stringify(line)).join('\n')}\n`;
  writeFileSync(join(folder, 'sample.ndjson.gz'), gzipSync(text));
  writeFileSync(join(folder, 'broken.ndjson'), '{"kubelab":"something else"}\n');
  await open('#/recording');
  await page.setInputFiles('input[type=file]', join(folder, 'broken.ndjson'));
  await page.waitForSelector('text=This file cannot be played');
  await page.setInputFiles('input[type=file]', join(folder, 'sample.ndjson.gz'));
  await page.waitForSelector('text=simulation, seed 7');
  await page.locator('[data-component=etcd-raft-1]').waitFor();
  await page.getByRole('button', { name: 'Play' }).click();
  await page.waitForSelector('text=this is the end');
  await page.getByRole('button', { name: 'Messages' }).click();
  await page.locator('.recorded tbody tr').first().waitFor();
  t.equal(await page.locator('.recorded tbody tr').count(), 50);
  t.strictSame(await page.locator('.link-traffic td').allTextContents(), ['50', '450 B', '0', '-', '-']);
});

t.test('the dashboard can be killed: its page reconnects, and the user stays signed in', async (t) => {
  const { page, open } = currentDashboard();
  await open('#/');
  const health = page.locator('p.health', { hasText: /ready|degraded/ });
  await health.waitFor({ timeout: waitTimeoutMs });
  // Start waiting for the message first, because `kubelab kill` returns only after dashboard-0 has restarted.
  const connectionLostNotice = page.waitForSelector('text=Connection lost');
  const nextStep = page.locator('.banner code', { hasText: 'kubelab status' }).waitFor();
  await Promise.all([connectionLostNotice, nextStep, cluster.kubelab('kill', 'dashboard-0')]);
  await health.waitFor({ timeout: waitTimeoutMs });
  t.equal(await page.locator('.sign-in').count(), 0);
});

for (const [name, runCase] of Object.entries({ ...accessCases, ...editCases }))
  t.test(name, { timeout: 240_000 }, (t) => runCase(t, cluster, currentDashboard()));

t.test('the theme follows the OS and the toggle; the dashboard contacts no other host', async (t) => {
  const { page, externalRequests, errors } = currentDashboard();
  const waitForTheme = (theme: 'light' | 'dark') => page.locator(`html[data-theme=${theme}]`).waitFor();
  await waitForTheme('light');
  await page.emulateMedia({ colorScheme: 'dark' });
  await waitForTheme('dark');
  await page.getByRole('button', { name: 'Light', exact: true }).click();
  await waitForTheme('light');
  t.strictSame(externalRequests, []);
  t.strictSame(errors, []);
});

t.test('the skip link gets focus first, and every control has an accessible name', async (t) => {
  const { page, open } = currentDashboard();
  await page.reload(); // Resets the focus.
  await page.locator('h1').waitFor();
  await page.keyboard.press('Tab');
  t.match(await page.locator(':focus').textContent(), /Skip to the content/);
  for (const view of ['', 'raft', 'traces', 'chaos', 'recording']) {
    await open(`#/${view}`);
    await page.locator('h1').waitFor();
    const unnamedControls = await page
      .locator('button, a, input, select')
      .evaluateAll((controls) =>
        controls
          .filter(
            (control) =>
              (control.textContent ?? '').trim() === '' &&
              !control.hasAttribute('aria-label') &&
              control.closest('label') === null,
          )
          .map((control) => control.outerHTML),
      );
    t.strictSame(unnamedControls, [], view);
  }
});
