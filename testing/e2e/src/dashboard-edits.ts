// The dashboard's test cases for writes: no draft is lost, and no change by others is overwritten unseen.

import type { Page } from 'playwright-core';
import type { Test } from 'tap';
import type { DashboardPage } from './browser.js';
import type { TestCluster } from './cluster.js';
import { until } from './run.js';

export type Case = (t: Test, cluster: TestCluster, dashboard: DashboardPage) => Promise<void>;

export const buttonOf = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
export const editorOf = (page: Page) => page.getByRole('textbox', { name: /as YAML/ });

export async function replaceInEditor(page: Page, from: string | RegExp, to: string): Promise<void> {
  await editorOf(page).fill((await editorOf(page).inputValue()).replace(from, to));
}

const keepsDrafts: Case = async (t, cluster, { page, open }) => {
  await cluster.kubectl()('create', 'secret', 'generic', 'drafted', '--from-literal=key=value');
  await open('#/objects/secrets/default/drafted');
  await buttonOf(page, 'Edit').click();
  await replaceInEditor(page, 'dmFsdWU=', 'ZHJhZnQ=');
  await page.getByRole('tab', { name: 'Events' }).click();
  await page.getByRole('tab', { name: 'YAML' }).click();
  t.match(await editorOf(page).inputValue(), 'ZHJhZnQ=', 'the draft survives a change of tab');
  t.notMatch(await page.evaluate('JSON.stringify([localStorage, sessionStorage])'), 'ZHJhZnQ=');

  const question = page.waitForEvent('dialog');
  await page.evaluate('setTimeout(() => location.reload())');
  t.equal((await question).type(), 'beforeunload');
  await (await question).dismiss();
  await buttonOf(page, 'Sign out').click();
  await page.getByRole('dialog', { name: 'Sign out?' }).getByRole('button', { name: 'Cancel' }).click();

  await page.getByRole('link', { name: 'Workloads' }).click();
  await cluster.kubectl()('delete', 'secret', 'drafted');
  await page.getByRole('link', { name: 'Secret default/drafted' }).click();
  t.match(await editorOf(page).inputValue(), 'ZHJhZnQ=', 'and a change of view, and the deletion');
  await buttonOf(page, 'Discard').click();
};

const editsSeenVersion: Case = async (t, cluster, { page, open }) => {
  const kubectl = cluster.kubectl();
  await kubectl('create', 'configmap', 'contested', '--from-literal=colour=red');
  await open('#/objects/configmaps/default/contested');
  await buttonOf(page, 'Edit').click();
  await replaceInEditor(page, /$/, '---\nkind: Secret\n');
  await buttonOf(page, 'Check').click();
  t.match(await page.getByRole('alert').textContent(), '2 YAML documents');
  await replaceInEditor(page, '---\nkind: Secret\n', '');
  await replaceInEditor(page, /^ {2}resourceVersion: .*\n/m, '');
  await replaceInEditor(page, 'colour: red', 'colour: blue');
  await buttonOf(page, 'Check').click();
  await page.locator('.o-line-added', { hasText: 'colour: blue' }).waitFor();
  await kubectl('patch', 'configmap', 'contested', '--type=merge', '-p', '{"data":{"colour":"green"}}');
  await buttonOf(page, 'Apply').click();
  await page.locator('.o-line-added', { hasText: 'colour: green' }).waitFor();
  const readColour = async () => (await kubectl.json('get', 'configmap', 'contested')).at('data.colour');
  t.equal(await readColour(), 'green', 'the edit is refused, although its text has no resourceVersion');
  await page.getByRole('button', { name: 'Keep mine' }).click();
  await page.getByText('Applied.').waitFor();
  t.equal(await readColour(), 'blue');
};

const actsOnSeenVersion: Case = async (t, cluster, { page, open }) => {
  const kubectl = cluster.kubectl();
  await kubectl('create', 'deployment', 'disputed', '--image=kubelab/echo', '--replicas=0');
  const setStep = (step: string) => kubectl('set', 'env', 'deployment/disputed', `STEP=${step}`);
  const read = async (path: string) => (await kubectl.json('get', 'deployment', 'disputed')).at(path);
  const dialog = page.getByRole('dialog');
  const confirm = (action: string) => dialog.getByRole('button', { name: action }).click();
  await open('#/workloads?ns=default&q=disputed');
  await page.getByText('Revision 1').waitFor();
  await setStep('first');
  await page.getByText('Revision 2').waitFor();
  for (const action of ['Undo', 'Scale', 'Restart', 'Delete']) {
    if (action === 'Delete') await open('#/objects/deployments.apps/default/disputed');
    await buttonOf(page, action === 'Delete' ? action : `${action} disputed`).click();
    await setStep(action);
    const generation = await read('metadata.generation');
    await confirm(action);
    t.match(await dialog.getByRole('alert').textContent(), 'has changed meanwhile', action);
    t.equal(await read('metadata.generation'), generation);
    await confirm('Cancel');
  }
  await open('#/workloads?ns=default&q=disputed');
  await buttonOf(page, 'Undo disputed').click();
  const status = JSON.stringify({ status: { collisionCount: 1 } });
  await kubectl('patch', 'deployment', 'disputed', '--subresource=status', '--type=merge', '-p', status);
  await confirm('Undo');
  await dialog.waitFor({ state: 'detached' });
  t.match(
    await read('spec.template.spec.containers'),
    [{ env: [{ value: 'Restart' }] }],
    'a new status is no conflict',
  );
  await kubectl('delete', 'deployment', 'disputed');
};

const protectsRedactedCopies: Case = async (t, cluster, { page, open }) => {
  await cluster.kubectl()('create', 'configmap', 'redacted', '--from-literal=password=real-pass');
  await open('#/history?object=configmaps%2Fdefault%2Fredacted');
  await page.getByText('change 1 of 1').waitFor();
  const apiservers = (await cluster.components()).filter(({ kind }) => kind === 'apiserver');
  for (const { name } of apiservers) await cluster.kubelab('stop', name);
  try {
    await page.getByText('No apiserver is responding.').waitFor();
    await open('#/objects/configmaps/default/redacted');
    await page.locator('.o-yaml', { hasText: '(not kept)' }).waitFor();
    t.ok(await buttonOf(page, 'Edit').isDisabled());
  } finally {
    for (const { name } of apiservers) await cluster.kubelab('start', name);
  }
  await until('the object can be edited', () => buttonOf(page, 'Edit').isEnabled(), { timeoutMs: 90_000 });
  await buttonOf(page, 'Edit').click();
  t.match(await editorOf(page).inputValue(), 'password: real-pass');
  await buttonOf(page, 'Discard').click();
  await cluster.untilReady();
};

export const editCases: Readonly<Record<string, Case>> = {
  'a draft is discarded only after a question': keepsDrafts,
  'the editor writes one document, over the version that the user saw': editsSeenVersion,
  'an action is refused if the spec has changed since its dialog opened': actsOnSeenVersion,
  'a redacted copy cannot be edited': protectsRedactedCopies,
};
