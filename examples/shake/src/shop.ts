/*
 * An operator for the Shop custom resource. Each Shop gets two Secrets with the same password, one ConfigMap
 * per till (cash register), and an orders ConfigMap, which a finalizer removes. The operator is correct
 * unless its command-line argument enables one of the deliberate bugs in `mistakes` (../README.md).
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type KubeObject, Resource } from './kube.js';

interface Shop extends KubeObject {
  readonly spec: { readonly tills: number };
  readonly status?: { readonly tills: number };
}

const mistakes = [
  'one-check',
  'unsaved-password',
  'state-in-memory',
  'count-from-cache',
  'stale-deletion',
  'finalizer-first',
  'status-loop',
] as const;
const mistake = mistakes.find((name) => name === process.argv[2]);
if (mistake !== process.argv[2]) throw new Error(`the mistakes are ${mistakes.join(', ')}`);

const shops = new Resource<Shop>('apis/example.com/v1', 'shops');
const secrets = new Resource('api/v1', 'secrets');
const configMaps = new Resource('api/v1', 'configmaps');
const shopsWithPassword = new Set<string>();

async function reconcile(cached: Shop): Promise<void> {
  // After a restart the cache can show the deletion of an earlier shop of this name.
  if (mistake === 'stale-deletion' && cached.metadata.deletionTimestamp) return close(cached);
  const shop = await shops.get(cached.metadata.name);
  if (shop === undefined) return;
  if (shop.metadata.deletionTimestamp) return close(shop);
  if (!shop.metadata.finalizers?.length) await setFinalizers(shop, ['example.com/orders']);
  const orders = `${shop.metadata.name}-orders`;
  if (!(await configMaps.get(orders))) await configMaps.create({ metadata: { name: orders } });
  await ensurePassword(shop);
  await ensureTills(shop);
  await writeStatus(shop);
}

async function ensurePassword(shop: Shop): Promise<void> {
  const { name, uid } = shop.metadata;
  const [server, client] = [`${name}-server`, `${name}-client`];
  const fresh = { password: btoa(randomUUID()) };
  // After a restart, the operator has forgotten which shops have a password, and replaces it.
  if (mistake === 'state-in-memory' && !shopsWithPassword.has(uid)) {
    await secrets.delete(server);
    await secrets.delete(client);
    shopsWithPassword.add(uid);
  }
  const stored = await secrets.get(server);
  // The first Secret does not prove that the second one was created.
  if (mistake === 'one-check' && stored) return;
  if (!stored) await secrets.create({ metadata: { name: server, ...ownedBy(shop) }, data: fresh });
  // The first Secret may have the password of an earlier attempt.
  const data = mistake === 'unsaved-password' ? fresh : (stored?.data ?? fresh);
  if (!(await secrets.get(client)))
    await secrets.create({ metadata: { name: client, ...ownedBy(shop) }, data });
}

async function ensureTills(shop: Shop): Promise<void> {
  const { name, uid } = shop.metadata;
  // The cache may not have the tills of the last reconciliation yet.
  const all = mistake === 'count-from-cache' ? [...configMaps.cache.values()] : await configMaps.list();
  const tills = all.filter(({ metadata }) => metadata.labels?.shop === uid);
  for (let count = tills.length; count < shop.spec.tills; count += 1)
    await configMaps.create({
      metadata: { generateName: `${name}-till-`, labels: { shop: uid }, ...ownedBy(shop) },
    });
  for (const till of tills.slice(shop.spec.tills)) await configMaps.delete(till.metadata.name);
}

async function writeStatus({ metadata, spec: { tills }, status }: Shop): Promise<void> {
  const path = `${metadata.name}/status`;
  // Each new timestamp is a change, which causes the next reconciliation.
  if (mistake === 'status-loop') await shops.patch(path, { status: { tills, checkedAt: new Date() } });
  else if (status?.tills !== tills) await shops.patch(path, { status: { tills } });
}

async function close(shop: Shop): Promise<void> {
  // Without its finalizer the shop is deleted at once. If the operator crashes now, the orders are leaked.
  if (mistake === 'finalizer-first') await setFinalizers(shop, []);
  await configMaps.delete(`${shop.metadata.name}-orders`);
  await setFinalizers(shop, []);
}

function setFinalizers({ metadata: { name, resourceVersion } }: Shop, finalizers: string[]): Promise<void> {
  return shops.patch(name, { metadata: { resourceVersion, finalizers } });
}

function ownedBy({ metadata: { name, uid } }: Shop) {
  return { ownerReferences: [{ apiVersion: 'example.com/v1', kind: 'Shop', name, uid, controller: true }] };
}

/** Whether a change or a retry requires another reconciliation. */
let isDue = false;
let wake: () => void = () => undefined;

function schedule(): void {
  isDue = true;
  wake();
}

void configMaps.follow(schedule);
void shops.follow(schedule);
for (;;) {
  if (!isDue)
    await new Promise<void>((resolve) => {
      wake = resolve;
    });
  // Collects a burst of events.
  await sleep(10);
  isDue = false;
  for (const shop of [...shops.cache.values()])
    await reconcile(shop).catch((error: unknown) => {
      process.stderr.write(`${shop.metadata.name}: ${error}\n`);
      setTimeout(schedule, 100);
    });
}
