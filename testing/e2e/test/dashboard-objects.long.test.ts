import type { Route } from 'playwright-core';
import t, { type Test } from 'tap';
import { type DashboardPage, openDashboard } from '../src/browser.js';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';

/**
 * Tests the dashboard's object views in a browser, against a real cluster. Most pods belong to the Deployment
 * "crowd" and run on hollow nodes, which start no processes. CSS classes with the prefix `o-` belong to the
 * object views.
 */
const cluster = testCluster({ port: 18_043, nodes: 1 });
const waitOptions = { timeoutMs: 60_000 };
const podCount = 1_000;

let dashboard: DashboardPage | undefined;
t.teardown(async () => {
  await dashboard?.close();
  await cluster.remove();
});

const toJson = (object: object) => JSON.stringify(object);
const shellContainer = (script: string) => ({
  name: 'main',
  image: 'busybox',
  args: ['-c', script],
  resources: { requests: { cpu: '20m', memory: '16Mi' } },
});
const buildWorkload = (kind: string, name: string, spec: object, podSpec: object) => ({
  apiVersion: kind === 'Job' ? 'batch/v1' : 'apps/v1',
  kind,
  metadata: { name, namespace: name === 'crowd' ? 'crowd' : 'default' },
  spec: {
    ...(kind === 'Job' ? {} : { selector: { matchLabels: { app: name } } }),
    ...spec,
    template: {
      metadata: { labels: { app: name } },
      spec: { terminationGracePeriodSeconds: 1, ...podSpec },
    },
  },
});
const hollowNodePlacement = {
  nodeSelector: { type: 'hollow' },
  tolerations: [{ key: 'hollow.kubelab.dev/node', operator: 'Exists' }],
};
const countingScript = 'i=0; while true; do echo "line $i"; i=$((i+1)); sleep 0.2; done';
const crashingPod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'restless' },
  spec: { containers: [shellContainer('echo begun; exit 1')] },
};
const manifests: readonly object[] = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'crowd' } },
  buildWorkload(
    'Deployment',
    'crowd',
    { replicas: podCount },
    { ...hollowNodePlacement, containers: [shellContainer('')] },
  ),
  buildWorkload('Deployment', 'web', { replicas: 3 }, { containers: [shellContainer('sleep 10000')] }),
  buildWorkload(
    'StatefulSet',
    'db',
    { replicas: 1, serviceName: 'db' },
    { containers: [shellContainer(countingScript)] },
  ),
  buildWorkload('DaemonSet', 'agent', {}, { containers: [shellContainer('sleep 10000')] }),
  buildWorkload(
    'Job',
    'sum',
    { completions: 2 },
    { restartPolicy: 'Never', containers: [shellContainer('true')] },
  ),
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'too-big' },
    spec: { containers: [{ ...shellContainer('true'), resources: { requests: { cpu: '500' } } }] },
  },
  {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      names: { kind: 'Widget', plural: 'widgets', singular: 'widget', shortNames: ['wd'] },
      scope: 'Namespaced',
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
          additionalPrinterColumns: [{ name: 'Colour', type: 'string', jsonPath: '.colour' }],
        },
      ],
    },
  },
];

async function apply(...objects: readonly object[]): Promise<void> {
  for (const object of objects) {
    await cluster.kubectl().applyText(toJson(object));
  }
}

async function readField(kind: string, name: string, path: string): Promise<unknown> {
  return (await cluster.kubectl().json('get', kind, name)).at(path);
}

function currentDashboard(): DashboardPage {
  if (dashboard === undefined) throw new Error('the page is not open');
  return dashboard;
}

t.test('the cluster starts, and the dashboard opens', { timeout: 360_000 }, async (t) => {
  await cluster.up('--hollow-nodes', '12');
  await apply(...manifests);
  dashboard = await openDashboard(cluster);
  await until(
    'pods run',
    async () => (await readField('sts', 'db', 'status.readyReplicas')) === 1,
    waitOptions,
  );
  await until(
    `${podCount} pods exist`,
    async () => {
      const deployment = await cluster.kubectl().json('get', 'deployment', 'crowd', '-n', 'crowd');
      return deployment.at('status.readyReplicas') === podCount;
    },
    { timeoutMs: 240_000 },
  );
  t.pass('the cluster and the dashboard are ready');
});

t.test(
  `a table of ${podCount} pods has live updates, search, sorting and keyboard navigation`,
  { timeout: 180_000 },
  async (t) => {
    const { page, open: navigate } = currentDashboard();
    await navigate('#/objects/pods?ns=crowd');
    const grid = page.getByRole('grid', { name: 'pods' });
    await page.locator(`[aria-rowcount="${podCount + 1}"]`).waitFor();
    t.ok((await page.locator('.o-grid-row').count()) < 60, 'only the visible rows are rendered');

    const name = String(await page.locator('.o-grid-row .o-name').first().textContent());
    await cluster.kubectl()(
      'delete',
      'pod',
      name,
      '-n',
      'crowd',
      '--wait=false',
      '--grace-period=0',
      '--force',
    );
    await page.locator(`[id="row-crowd/${name}"]`).waitFor({ state: 'detached' });
    await page.locator(`[aria-rowcount="${podCount + 1}"]`).waitFor();
    t.pass('the table drops a deleted pod and shows its replacement without a reload');

    await page.getByRole('searchbox', { name: 'Find' }).fill('hollow-3');
    await page.getByText(new RegExp(`^\\d+ of ${podCount} pods$`)).waitFor();
    await page.getByRole('searchbox', { name: 'Find' }).fill('');
    await page.getByRole('columnheader', { name: 'Name' }).getByRole('button').click();
    await page.getByRole('columnheader', { name: 'Name' }).getByRole('button').click();
    t.equal(await page.getByRole('columnheader', { name: 'Name' }).getAttribute('aria-sort'), 'descending');
    const podNames = await page.locator('.o-grid-row .o-name').allTextContents();
    const { compare } = new Intl.Collator('en', { numeric: true });
    t.strictSame(podNames, [...podNames].sort(compare).reverse(), 'sorted in descending order');

    await grid.focus();
    await page.keyboard.press('End');
    await page.locator(`.o-grid-row[aria-rowindex="${podCount + 1}"][aria-selected=true]`).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('tab', { name: 'YAML' }).waitFor();
    t.match(page.url(), /#\/objects\/pods\/crowd\/crowd-/, 'End and Enter open the last pod');
  },
);

t.test(
  'the kind picker finds a custom resource by short name, and shows its printer columns',
  { timeout: 150_000 },
  async (t) => {
    const { page, open: navigate } = currentDashboard();
    await apply({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'one' }, colour: 'green' });
    await navigate('#/objects/pods');
    const picker = page.getByRole('combobox', { name: 'Kind of objects' });
    await picker.click();
    await page.getByRole('option', { name: /Widget/ }).waitFor();
    await picker.fill('wd');
    await page.keyboard.press('Enter');
    await page.getByRole('columnheader', { name: 'Colour' }).waitFor();
    await page.getByRole('gridcell', { name: 'green' }).waitFor();
    await navigate('#/objects/widgets.example.com?labels=app%3Dnothing');
    await page.getByText('No widgets match').waitFor();
    await page.getByRole('button', { name: 'Show all' }).click();
    await page.getByRole('gridcell', { name: 'green' }).waitFor();
    await navigate('#/objects/configmaps?labels=%3D%3D');
    await page.getByRole('alert').waitFor();
    t.match(
      await page.getByRole('alert').textContent(),
      /Correct the filter/,
      'an invalid selector shows a hint',
    );
    await navigate('#/objects/pods/default/nobody');
    t.match(await page.getByRole('alert').textContent(), /there is no Pod called nobody/);
  },
);

t.test(
  'an edited object is validated first, and refused after a concurrent change',
  { timeout: 150_000 },
  async (t) => {
    const { page, open: navigate } = currentDashboard();
    await navigate('#/objects/deployments.apps/default/web');
    await page.getByRole('button', { name: 'Edit' }).click();
    const editor = page.getByRole('textbox', { name: /as YAML/ });
    const replaceInEditor = async (from: string | RegExp, to: string) =>
      editor.fill((await editor.inputValue()).replace(from, to));
    await replaceInEditor('replicas: 3', 'replicas: 2\n  unheardOf: 1');
    t.ok(await page.getByRole('button', { name: 'Apply' }).isDisabled(), 'Apply needs a check first');
    await page.getByRole('button', { name: 'Check' }).click();
    t.match(await page.getByRole('alert').textContent(), /unheardOf/, 'an unknown field is reported');
    await replaceInEditor('\n  unheardOf: 1', '');
    await page.getByRole('button', { name: 'Check' }).click();
    await page.locator('.o-line-added', { hasText: 'replicas: 2' }).waitFor();
    t.equal(await readField('deployment', 'web', 'spec.replicas'), 3, 'checking stores nothing');

    await cluster.kubectl()('annotate', 'deployment', 'web', 'note=faster');
    await page.getByRole('button', { name: 'Apply' }).click();
    await page.getByText('The object changed while you edited it').waitFor();
    await page.locator('.o-line-added', { hasText: 'note: faster' }).waitFor();
    await page.getByRole('button', { name: 'Keep mine' }).click();
    await page.getByText('View the trace').waitFor();
    t.equal(await readField('deployment', 'web', 'spec.replicas'), 2);

    await page.getByRole('tab', { name: 'YAML' }).focus();
    await page.keyboard.press('ArrowRight');
    await page.getByRole('cell', { name: 'ScalingReplicaSet' }).first().waitFor();
    await page.keyboard.press('ArrowRight');
    await page.locator('.o-tree .o-tree, .o-tree ul ul li').first().waitFor();
    t.match(await page.locator('.o-tree').first().textContent(), /Deploymentweb.*ReplicaSetweb-.*Podweb-/s);
  },
);

t.test('users who cannot list namespaces can type a namespace name', { timeout: 150_000 }, async (t) => {
  const { page, open: navigate } = currentDashboard();
  const respondForbidden = (route: Route) =>
    route.fulfill({ status: 403, json: { message: 'namespaces is forbidden' } });
  await page.route('**/api/v1/namespaces', respondForbidden);
  await navigate('#/workloads');
  const namespaceInput = page.getByRole('textbox', { name: 'Namespace' });
  await namespaceInput.fill('crowd');
  await cluster.kubectl()('create', 'deployment', 'meanwhile', '--image=kubelab/echo', '--replicas=0');
  await page.locator('[data-workload="Deployment/default/meanwhile"]').waitFor();
  t.equal(await namespaceInput.inputValue(), 'crowd', 'the text stays when the view is drawn again');
  await cluster.kubectl()('delete', 'deployment', 'meanwhile');
  await namespaceInput.press('Enter');
  await page.waitForURL(/ns=crowd/);
  await page.locator('[data-workload="Deployment/crowd/crowd"]').waitFor();
  t.equal(await page.locator('[data-workload^="Deployment/default"]').count(), 0);
  await page.unroute('**/api/v1/namespaces', respondForbidden);
});

t.test('an object is deleted only after a confirmation', { timeout: 150_000 }, async (t) => {
  const { page, open: navigate } = currentDashboard();
  await cluster.kubectl()('create', 'configmap', 'short-lived', '--from-literal=a=b');
  await navigate('#/objects/configmaps/default/short-lived');
  await page.getByRole('button', { name: 'Delete' }).click();
  const dialog = page.getByRole('dialog', { name: 'Delete ConfigMap short-lived?' });
  await page.keyboard.press('Escape');
  await dialog.waitFor({ state: 'detached' });
  t.equal(await readField('configmap', 'short-lived', 'data.a'), 'b', 'Escape cancels the deletion');
  await page.getByRole('button', { name: 'Delete' }).click();
  await dialog.getByRole('button', { name: 'Delete' }).click();
  await page.waitForURL(/#\/objects\/configmaps\?ns=default/);
  t.equal((await cluster.kubectl().result(['get', 'configmap', 'short-lived'])).code, 1);
});

t.test('logs can be followed and searched; a command runs in a terminal', { timeout: 150_000 }, async (t) => {
  const { page, open: navigate } = currentDashboard();
  await navigate('#/objects/pods/default/db-0?tab=logs');
  const countLines = async () =>
    Number(/(\d+) lines/.exec((await page.locator('.o-logs [role=status]').textContent()) ?? '')?.[1] ?? 0);
  await until('lines appear', async () => (await countLines()) > 5, waitOptions);
  const countBefore = await countLines();
  await until('more lines appear', async () => (await countLines()) > countBefore, waitOptions);

  await cluster.kubelab('kill', 'dashboard-0');
  const countAtKill = await countLines();
  await until('lines appear after a reconnect', async () => (await countLines()) > countAtKill, waitOptions);
  const shownLines = (await page.locator('.o-log-line').allTextContents()).map(
    (text) => /line \d+$/.exec(text)?.[0],
  );
  const [firstLine = ''] = shownLines;
  const expectedLines = shownLines.map((_, index) => `line ${Number(firstLine.slice(5)) + index}`);
  t.strictSame(shownLines, expectedLines, 'no line is lost or repeated');

  await page.getByRole('searchbox', { name: 'Find' }).fill('LINE ');
  t.match(await page.locator('mark').first().textContent(), /^line $/, 'the search ignores case');
  await page.getByLabel('Before its last restart').check();
  await page.getByText('The container was not restarted').waitFor();

  await apply(crashingPod);
  await navigate('#/objects/pods/default/restless?tab=logs');
  await until('lines from the restarted container appear', async () => (await countLines()) > 1, waitOptions);
  await navigate('#/objects/pods/default/db-0');

  await page.getByRole('tab', { name: 'Terminal' }).click();
  await page.getByRole('button', { name: 'Open' }).click();
  await page.locator('.xterm-screen').waitFor();
  await page.locator('.xterm-helper-textarea').focus();
  await page.keyboard.type('stty size; echo sum $((20+22))\n');
  await page.locator('.xterm', { hasText: 'sum 42' }).waitFor();
  t.notMatch(
    await page.locator('.xterm-accessibility').textContent(),
    /24 80/,
    'the terminal does not keep the default size',
  );
  await page.keyboard.type('exit 3\n');
  await page.locator('.o-terminal-tab [role=status]', { hasText: 'exit status 3' }).waitFor();
});

t.test(
  'workloads can be scaled, restarted, paused and rolled back, with visible progress',
  { timeout: 180_000 },
  async (t) => {
    const { page, open: navigate } = currentDashboard();
    await navigate('#/workloads?ns=default');
    const card = page.locator('[data-workload="Deployment/default/web"]');
    await card.getByText('Up to date', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Scale web' }).click();
    await page.getByRole('spinbutton', { name: 'Replicas' }).fill('4');
    await page.getByRole('button', { name: 'Scale to 4' }).click();
    await card.locator('a.o-cell').nth(3).waitFor();
    await card.getByText('deployment "web" successfully rolled out').waitFor();
    t.equal(await card.locator('a.o-cell').count(), 4, 'a cell for each pod');
    await page.getByRole('button', { name: 'Restart web' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Restart' }).click();
    await card.getByText('Revision 2').waitFor();
    await card.getByText('Rolling out').waitFor();
    await card.getByText('Up to date', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Pause web' }).click();
    await card.getByText('Paused', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Undo web' }).click();
    await page.getByRole('dialog').getByText('you cannot rollback a paused deployment').waitFor();
    t.ok(await page.getByRole('dialog').getByRole('button', { name: 'Undo' }).isDisabled());
    await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click();
    await page.getByRole('button', { name: 'Resume web' }).click();
    await card.getByText('Up to date', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Undo web' }).click();
    await page.getByRole('dialog').getByText('Revision 1').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Undo' }).click();
    await card.getByText('Revision 3').waitFor();
    t.notOk(
      await readField('deployment', 'web', 'spec.template.metadata.annotations'),
      'the rollback removes the restart annotation',
    );
    await page.locator('[data-workload="Job/default/sum"]').getByText('Completions 2/2').waitFor();
  },
);

t.test('the nodes view shows capacity, and cordons and uncordons a node', { timeout: 150_000 }, async (t) => {
  const { page, open: navigate } = currentDashboard();
  await navigate('#/nodes');
  const card = page.locator('[data-node="hollow-3"]');
  await card.getByText('Ready', { exact: true }).waitFor();
  await until(
    'the card shows pods',
    async () => (await card.locator('a.o-cell').count()) > podCount / 20,
    waitOptions,
  );
  t.match(await card.locator('meter').first().getAttribute('aria-label'), /CPU: .* requested/);
  await page.getByRole('button', { name: 'Cordon hollow-3' }).click();
  await card.getByText('cordoned').waitFor();
  t.equal(await readField('node', 'hollow-3', 'spec.unschedulable'), true);
  await page.getByRole('button', { name: 'Uncordon hollow-3' }).click();
  await card.getByText('Ready', { exact: true }).waitFor();
});

t.test(
  'the history view shows each change and its author, and compares any two revisions',
  { timeout: 150_000 },
  async (t) => {
    const { page, open: navigate } = currentDashboard();
    await cluster.kubectl()('create', 'configmap', 'traveller', '--from-literal=colour=red');
    await cluster.kubectl()(
      'patch',
      'configmap',
      'traveller',
      '--type=merge',
      '-p',
      '{"data":{"colour":"green"}}',
    );
    await navigate('#/history?object=configmaps%2Fdefault%2Ftraveller');
    await page.getByText('change 2 of 2').waitFor();
    await page.locator('.o-line-removed', { hasText: 'colour: red' }).waitFor();
    await page.locator('.o-line-added', { hasText: 'colour: green' }).waitFor();
    t.match(await page.locator('.o-detail-head').textContent(), /updated.*by kubernetes-admin/s);
    await page.getByRole('slider', { name: 'Revision' }).focus();
    await page.keyboard.press('ArrowLeft');
    await page.getByText('change 1 of 2').waitFor();
    await page.locator('.o-line-added', { hasText: 'colour: red' }).waitFor();
    await page.getByRole('button', { name: 'Compare from here' }).click();
    await cluster.kubectl()('delete', 'configmap', 'traveller');
    await page.getByText('change 1 of 3').waitFor();
    await page.getByRole('button', { name: 'Back to now' }).click();
    await page.locator('.o-line-removed', { hasText: 'colour: red' }).waitFor();
    await page.getByRole('button', { name: 'Stop comparing' }).click();
    await navigate('#/history?ns=default');
    await page.getByRole('button', { name: 'Earlier' }).click();
    await page.locator('.o-detail .o-yaml').waitFor();
  },
);

t.test(
  'an expired Event is still shown, and a change links to its trace',
  { timeout: 150_000 },
  async (t) => {
    const { page, open: navigate } = currentDashboard();
    const kubectl = cluster.kubectl();
    await kubectl('create', 'configmap', 'witness');
    const uid = await readField('configmap', 'witness', 'metadata.uid');
    const involvedObject = { kind: 'ConfigMap', namespace: 'default', name: 'witness', uid };
    const event = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: 'seen' },
      involvedObject,
      message: 'long ago',
    };
    t.equal((await kubectl.result(['create', '-f', '-'], JSON.stringify(event))).code, 0);
    await navigate('#/history?object=events%2Fdefault%2Fseen');
    await page.getByText('change 1 of 1').waitFor();
    await kubectl('delete', 'event', 'seen');
    await navigate('#/objects/configmaps/default/witness?tab=events');
    await page.locator('.o-events td', { hasText: 'long ago expired' }).waitFor();
    await navigate('#/history?object=configmaps%2Fdefault%2Fwitness');
    await page.getByRole('link', { name: /^Trace [0-9a-f]{8}$/ }).click();
    const logsHref = await page.getByRole('link', { name: 'Log lines' }).getAttribute('href');
    t.match(logsHref, /^#\/logs\?traceId=[0-9a-f]{32}$/);
  },
);

t.test('the scheduler explains its decision for each node', { timeout: 150_000 }, async (t) => {
  const { page, open: navigate } = currentDashboard();
  await navigate('#/why?pod=default%2Ftoo-big');
  await page.getByText('It was not placed on any node').waitFor();
  const row = page.getByRole('row', { name: /node-1/ });
  t.match(await row.textContent(), /Insufficient cpu/);
  await navigate('#/why?pod=default%2Fdb-0');
  await page.getByText('It was placed on node-1').waitFor();
  await page.locator('tr.o-chosen', { hasText: 'node-1' }).waitFor();
  await page.getByRole('button', { name: 'Try again now' }).click();
  await page.getByText(/It would be placed/).waitFor();
  await navigate('#/why');
  await page
    .getByRole('textbox', { name: 'Manifest' })
    .fill(
      '{apiVersion: v1, kind: Pod, metadata: {name: g}, spec: {schedulingGates: [{name: g}], containers: [{name: c, image: busybox}]}}',
    );
  await page.getByRole('button', { name: 'Where would it be placed?' }).click();
  t.match(await page.locator('.o-verdict').textContent(), /would not be placed.*scheduling gates/s);
});

t.test('the dashboard did not violate its Content Security Policy, and no script failed', async (t: Test) => {
  t.strictSame(currentDashboard().errors, []);
});
