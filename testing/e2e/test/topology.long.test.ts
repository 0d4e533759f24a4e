import t from 'tap';
import { openDashboard } from '../src/browser.js';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';

/**
 * Tests the dashboard's topology view in a browser: its layout, and what it shows when the leader, a node or
 * a pod fails. In the CSS selectors, `.plane` is the control plane diagram, `.node` is one component in a
 * diagram, `.machine` is a Kubernetes node, and `.happenings` is the list of recent events.
 */
const cluster = testCluster({ port: 25_843, nodes: 2 });
const waitTimeoutMs = 90_000;

await cluster.up();
const kubectl = cluster.kubectl();
const { page, open, errors: browserErrors, close } = await openDashboard(cluster);
await page.locator('[data-component=history-0]').waitFor();

t.teardown(async () => {
  await close();
  await cluster.remove();
});

t.test('the topology and the navigation fit on a projector and on a phone, with full names', async (t) => {
  const overflowingElements = (selector: string) =>
    page
      .locator(selector)
      .evaluateAll((elements) =>
        elements
          .filter(
            (element) =>
              element.scrollWidth > element.clientWidth + 1 ||
              element.scrollHeight > element.clientHeight + 1,
          )
          .map((part) => `${part.className}: ${part.textContent?.slice(0, 30)}`),
      );
  const screens = [
    { width: 1280, height: 720, selectors: '.nav, .content, .plane, .node' },
    { width: 390, height: 844, selectors: '.content, .plane, .node' },
  ];
  for (const { selectors, ...screen } of screens) {
    await page.setViewportSize(screen);
    await until(
      'the diagram fits its frame',
      async () => {
        const [frame, wires] = await Promise.all(
          ['.plane', '.wires'].map((part) => page.locator(part).boundingBox()),
        );
        return Math.abs((frame?.width ?? 0) - (wires?.width ?? Number.NaN)) < 4;
      },
      { timeoutMs: waitTimeoutMs },
    );
    t.strictSame(await overflowingElements(selectors), [], `${screen.width} pixels`);
  }
  await page.setViewportSize({ width: 1440, height: 900 });
});

t.test('a link is as wide as its volume, and its panel charts the counts of each kind', async (t) => {
  const { name: leader } = await cluster.waitForRole('etcd-raft', 'leader');
  const followers = ['etcd-raft-0', 'etcd-raft-1', 'etcd-raft-2'].filter((name) => name !== leader);
  const [busyLink = '', idleLink = ''] = [[leader, followers[0]], followers].map((ends) =>
    ends.toSorted().join('|'),
  );
  const widthOf = async (link: string) =>
    Number.parseFloat(
      await page.evaluate(
        `getComputedStyle(document.querySelector('[data-link="${link}"] path')).strokeWidth`,
      ),
    );
  await until(
    "the leader's link is wider than that between the followers",
    async () => (await widthOf(busyLink)) > (await widthOf(idleLink)),
    { timeoutMs: waitTimeoutMs },
  );
  await open(`#/?select=${busyLink}`);
  const traffic = page.getByRole('region', { name: 'Traffic' });
  const heartbeats = traffic.locator('tbody tr', { hasText: 'HeartbeatReply' });
  t.ok(Number((await heartbeats.locator('td').first().textContent())?.replaceAll(',', '')) > 0);
  await traffic.getByRole('button', { name: 'Bytes' }).click();
  await traffic
    .getByRole('slider', { name: /^Bytes. Highest: \w+, [\d.]+ \w+\/s/ })
    .waitFor({ state: 'attached' });
  await open('#/');
});

t.test(
  'after a click on "Kill the leader", one election follows, and one click leads to the incident',
  async (t) => {
    await page.locator('.health-good').waitFor();
    const leaderSelector = '[data-component^=etcd-raft].node-leads';
    const oldLeader =
      (await page.locator(leaderSelector, { hasText: 'term' }).getAttribute('data-component')) ?? '';
    await page.locator('.node', { hasText: 'term' }).nth(2).waitFor();
    await page.getByRole('button', { name: 'Kill the leader' }).click();
    await page.locator(`${leaderSelector}:not([data-component=${oldLeader}])`).waitFor();
    const eventItems = page.locator('.happenings li');
    await eventItems.filter({ hasText: `${oldLeader} is back after` }).waitFor();
    const incidentLink = eventItems.getByRole('link', { name: 'is the new leader' });
    await incidentLink.first().waitFor();
    const allTexts = (await eventItems.allTextContents()).reverse();
    // A busy machine may have caused earlier elections.
    const eventTexts = allTexts.slice(
      allTexts.findLastIndex((text) => text.includes(`${oldLeader} is down`)),
    );
    const terms = eventTexts.flatMap((text) => /in term (\d+)/.exec(text)?.[1] ?? []);
    t.strictSame(
      terms,
      [...new Set(terms)],
      'a busy machine may need another election, but each is listed once',
    );
    const failureIndex = eventTexts.findIndex((text) =>
      new RegExp(`${oldLeader} (is down|is not responding)`).test(text),
    );
    const electionIndex = eventTexts.findIndex((text) => text.includes('is the new leader'));
    t.ok(failureIndex >= 0 && failureIndex < electionIndex, eventTexts.join('; '));
    t.notMatch(eventTexts[electionIndex], oldLeader);
    await incidentLink.first().click();
    await page.waitForURL(/#\/incidents\/\d+$/);
    await page.getByText(oldLeader).first().waitFor();
  },
);

t.test(
  'connections are drawn to their pod, and a click on a failed connection shows the reason',
  async (t) => {
    await open('#/');
    await kubectl('run', 'shop', '--image=kubelab/echo');
    await kubectl('expose', 'pod', 'shop', '--port=8080');
    const clusterIp = await kubectl('get', 'service', 'shop', '-o=jsonpath={.spec.clusterIP}');
    const requestUntilDrawn = (selector: string) =>
      until(
        `the drawing has ${selector}`,
        async () => {
          await fetch(`http://${clusterIp}:8080/`, { headers: { connection: 'close' } }).then(
            (response) => response.text(),
            String,
          );
          return (await page.locator(selector).count()) > 0;
        },
        { timeoutMs: waitTimeoutMs },
      );
    // `.way-good` is the line that the diagram draws for a successful connection.
    await requestUntilDrawn('path.way-good[d^=M]');
    await page.locator('[data-service="default/shop"]').click();
    t.match(await page.locator('.endpoints li').textContent(), /^shopready.* on node-\d/);
    await page.locator('.endpoints li', { hasText: 'recent connections' }).waitFor();
    const boxesOf = (selector: string) => page.locator(selector).first().boundingBox();
    const [row, address] = await Promise.all(['.endpoints li', '.endpoints li .muted'].map(boxesOf));
    t.equal(address?.width, row?.width, 'the count of connections takes no width from the address');
    const liveClient = page.getByRole('region', { name: 'Live client' });
    await t.resolves(
      liveClient.locator('.probe-second[title*="shop: "]').first().waitFor(),
      'the click starts requests',
    );
    await liveClient.getByRole('button', { name: 'Stop' }).click();
    await kubectl('patch', 'service', 'shop', '-p', '{"spec":{"ports":[{"port":8080,"targetPort":9}]}}');
    const failureSelector = '.failure-mark[title$=":9"]';
    await requestUntilDrawn(failureSelector);
    await page.locator(failureSelector).click();
    t.match(
      await page.locator('.connection-steps').textContent(),
      /kube-proxy-\d chooses.*shop on node-\d did not accept/,
    );
    const traceOutput = await cluster.kubelab('trace', '--kind', 'tcp');
    t.match(traceOutput, /client > kube-proxy-\d > shop {2}tcp service\/shop {2}refused/);
    t.match(traceOutput, /client > endpoint-0 > apiserver-\d/);
    await page.getByTitle('List all links').click();
    await until(
      "the links of endpoint-0 show kubectl's traffic",
      async () => {
        await kubectl('get', 'pod', 'shop');
        const rates = await page.locator('.links [title$=endpoint-0] .number').allTextContents();
        return rates.filter((rate) => Number(rate) > 0).length >= 2;
      },
      { timeoutMs: waitTimeoutMs },
    );
    await kubectl('delete', 'service,pod', 'shop', '--wait=false');
  },
);

t.test('the dashboard shows the pod of a lost node being replaced', async (t) => {
  await open('#/');
  await kubectl('create', 'deployment', 'mover', '--image=busybox', '--replicas=0', '--', 'sleep', '10000');
  const tolerations = [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 0 }];
  const fastEvictionPatch = { spec: { replicas: 1, template: { spec: { tolerations } } } };
  await kubectl('patch', 'deployment', 'mover', '-p', JSON.stringify(fastEvictionPatch));
  const nodeBoxes = page.locator('.machine');
  const podNodeBox = nodeBoxes.filter({ has: page.locator('.pod-ready[aria-label^=mover-]') });
  const node = (await podNodeBox.getAttribute('data-machine')) ?? '';
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  const animatedPods = await page.evaluateHandle<string[]>(`{
    const flights = [];
    const take = ({ addedNodes }) => addedNodes.forEach((added) => flights.push(added.textContent));
    new MutationObserver((all) => all.forEach(take)).observe(document.querySelector('.topology-main'), { childList: true });
    flights;
  }`);
  await page.locator(`[data-component=${node}]`).click();
  await page.getByRole('button', { name: 'Kill the whole node' }).click();
  await page.locator(`.machine-lost[data-machine=${node}]`, { hasText: 'NotReady' }).waitFor();
  await page.locator('.machine:not(.machine-lost) .pod-ready[aria-label^=mover-]').waitFor();
  t.ok((await animatedPods.jsonValue()).includes('mover'), 'the dashboard animates the new pod');
  await page.emulateMedia({ reducedMotion: 'reduce' });
});

t.test("the binding message of the new pod opens, and the user's changes survive a reload", async (t) => {
  await page.getByRole('button', { name: 'Show the binding' }).first().click();
  await page
    .locator('.message', { hasText: /binding.*mover-/ })
    .first()
    .click();
  t.match(
    await page.locator('.opened-difference').textContent(),
    /Pod default\/mover-.*spec.nodeName = node-/s,
  );
  t.match(
    await page.getByRole('dialog').textContent(),
    /The scheduler binds.*kind: Binding.*Response after.*201/s,
  );
  await page.keyboard.press('Escape');
  await page.getByLabel('Capture contents').uncheck();
  await page.locator('.message').first().click();
  await page.getByText('The content of this message is not available').first().waitFor();
  await open('#/');
  await page.reload();
  await page.getByRole('link', { name: 'You created Deployment default/mover' }).waitFor();
});

t.test('a view whose styles fail to load is retried, and then shows an error', async (t) => {
  const tab = await page.context().newPage();
  await tab.route('**/topology-diagram-*.css', (route) => route.abort(), { times: 1 });
  await tab.goto(new URL(page.url()).origin, { waitUntil: 'commit' });
  await tab.locator('[aria-label^=mover]').first().waitFor({ timeout: waitTimeoutMs });
  await tab.route('**/topology-diagram-*.css', (route) => route.abort());
  await tab.reload();
  t.match(
    await tab.getByRole('alert').textContent({ timeout: waitTimeoutMs }),
    /Topology could not be loaded/,
  );
  await tab.close();
});

t.test('the details of a failing pod show the reason', async (t) => {
  const command = ['sh', '-c', 'echo no database; exit 3'];
  await kubectl('run', 'failing', '--image=busybox', '--restart=Never', '--', ...command);
  await page.locator('.happenings li', { hasText: 'You created Pod default/failing' }).waitFor();
  await page.locator('.pod-failed[aria-label^=failing]').click();
  t.match(await page.locator('.pod-findings li').first().textContent(), /^Pod default\/failing .*code 3/);
  await page.locator('.pod-last-lines', { hasText: 'no database' }).waitFor();
  t.strictSame((await page.getByRole('tab').allTextContents()).slice(0, 2), ['Status', 'YAML']);
  t.strictSame(browserErrors, []);
});

t.test('a click on a pod shows the faults that can be injected into it', async (t) => {
  await open('#/');
  await page.locator('.pod-ready[aria-label^=mover-]').click();
  const faultPanel = page.getByRole('region', { name: 'Faults' });
  await faultPanel.getByRole('button', { name: 'Pause' }).click();
  await faultPanel.getByText(/: done/).waitFor();
  t.match(await faultPanel.locator('.actions-fault').textContent(), 'pause pod/default/mover-');
  await faultPanel.getByRole('button', { name: 'Heal' }).click();
  await faultPanel.locator('.actions-fault').waitFor({ state: 'detached' });
  await faultPanel.getByRole('button', { name: 'Isolate' }).click();
  t.match(await faultPanel.getByText(/Refused/).textContent(), '--runtime namespace');
});

t.test('a leader that cannot commit gets the same verdict as from `kubelab status`', async (t) => {
  await open('#/');
  const { name: leader } = await cluster.waitForRole('etcd-raft', 'leader');
  await cluster.kubelab('chaos', 'inject', 'link', leader, '*', '--drop', 'AppendEntries');
  const verdict = 'is not serving: writes are stalled at the etcd leader';
  await page.locator('.banner', { hasText: verdict }).waitFor();
  t.match(await cluster.kubelabResult('status'), { code: 1, stdout: verdict });
  await cluster.kubelab('chaos', 'heal');
  await page.locator('.banner', { hasText: verdict }).waitFor({ state: 'detached' });
});

t.test('without a quorum or apiservers, the dashboard shows the last known state', async (t) => {
  await Promise.all(['etcd-raft-0', 'etcd-raft-1'].map((name) => cluster.kubelab('stop', name)));
  await open('#/raft');
  await page.reload();
  const verdict = 'is not serving: etcd has no quorum (it needs 2 of 3 members, and has 1)';
  await page.locator('.banner', { hasText: verdict }).waitFor();
  t.match(await cluster.kubelabResult('status'), { code: 1, stdout: verdict });
  await page.getByText('1 of 3 voters responding').waitFor();
  t.strictSame(await page.locator('.raft-gone h2').allTextContents(), ['etcd-raft-0', 'etcd-raft-1']);
  await page.locator('.banner button code', { hasText: 'kubelab start' }).first().waitFor();
  await open('#/chaos');
  await page.getByLabel('Open incidents').getByRole('link', { name: 'etcd-raft-' }).first().waitFor();
  await open('#/workloads');
  await page.locator('[data-workload="Deployment/default/mover"]').waitFor();
  await Promise.all(['apiserver-0', 'apiserver-1'].map((name) => cluster.kubelab('stop', name)));
  await open('#/objects/pods');
  await page.reload();
  await page.locator('[id="row-default/failing"]').waitFor();
  t.match(
    await page.locator('.banner', { hasText: 'No apiserver' }).textContent(),
    /last known state, from \d.* ago/,
  );
  t.strictSame(browserErrors, []);
});
