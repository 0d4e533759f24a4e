// Checks in virtual time that no component waits for a timeout when it is stopped.

import t from 'tap';
import { IncidentCluster } from '../src/incidents/incident-cluster.js';

const fixture = await IncidentCluster.start(1);
const { cluster } = fixture;
const members = cluster.etcd.members();
const apiservers = ['apiserver-0', 'apiserver-1'];
const clients = ['scheduler-0', 'scheduler-1', 'controller-manager-0', 'controller-manager-1', 'node-1'];
const stopMsMax = 200;

/** Stops the components together, and returns those that were slow. Then starts everything again. */
async function findSlowStops(names: readonly string[], crashed: readonly string[]): Promise<string[]> {
  const pending = new Set(names);
  for (const name of names) void cluster.stop(name).then(() => pending.delete(name));
  await fixture.advanceSeconds(stopMsMax / 1_000);
  const slowNames = [...pending];
  await fixture.advanceSeconds(11);
  for (const name of [...crashed, ...names]) cluster.restart(name);
  await fixture.advanceSeconds(6);
  return slowNames;
}

t.test('clients stop at once without apiservers', async (t) => {
  for (const name of apiservers) cluster.crash(name);
  await fixture.advanceSeconds(0.05);
  t.strictSame(await findSlowStops(clients, apiservers), []);
});

t.test('clients stop at once if their apiservers have lost etcd', async (t) => {
  for (const name of members.slice(1)) cluster.crash(name);
  await fixture.advanceSeconds(3);
  t.strictSame(await findSlowStops(clients, members.slice(1)), []);
});

t.test('apiservers and their clients stop at once right after etcd', async (t) => {
  for (const name of members) cluster.crash(name);
  await fixture.advanceSeconds(0.05);
  t.strictSame(await findSlowStops([...clients, ...apiservers], members), []);
});
