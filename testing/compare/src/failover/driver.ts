import { loadavg } from 'node:os';
import { Connection } from '@kubelab/e2e/connection';
import { sleep } from '@kubelab/e2e/run';
import { Application, isReady, restartsOf } from './application.js';
import { type FailoverCluster, type FaultName, faultKinds, type Row, type Run } from './contract.js';
import { faultInjectors, patchNode, type TestBed } from './faults.js';

/** How long to check that the replicas stay stable after they have recovered from a fault. */
const observationMs = { planned: 10_000, failure: 15_000 };

/**
 * Installs the applications on one cluster of the failover comparison, injects the faults in order, and
 * yields the results so far after each fault.
 */
export async function* runFaults(
  cluster: FailoverCluster,
  applicationNames: readonly string[],
  faultNames: readonly FaultName[],
): AsyncGenerator<Omit<Run, 'side'>> {
  const api = await Connection.open(cluster.kubeconfig);
  try {
    await patchNode(api, cluster.clientNode, {
      taints: [{ key: 'kubelab.dev/client', effect: 'NoSchedule' }],
    });
    const applications = applicationNames.map((name) => new Application(name, api, cluster));
    await Promise.all(applications.map((application) => application.install()));
    const rows: Row[] = [];
    for (const fault of faultNames) {
      rows.push(...(await measureFault({ cluster, api, applications }, fault)));
      const logs = applications.map(async (application) => [
        application.name,
        await application.readClientLog(),
      ]);
      yield { rows, logs: Object.fromEntries(await Promise.all(logs)) };
    }
  } finally {
    api.close();
  }
}

async function measureFault(testBed: TestBed, fault: FaultName): Promise<Row[]> {
  const { applications } = testBed;
  const rounds = await faultInjectors[fault](testBed);
  await Promise.all(applications.map((application) => application.waitUntilReady()));
  const readyMs = Date.now();
  const statesBefore = await Promise.all(applications.map(readReplicaStates));
  await sleep(observationMs[faultKinds[fault] === 'planned' ? 'planned' : 'failure']);
  const statesAfter = await Promise.all(applications.map(readReplicaStates));
  return applications.map(({ name }, index) => ({
    application: name,
    fault,
    rounds: rounds[index] ?? [],
    readyMs,
    endMs: Date.now(),
    isStable: statesBefore[index] === statesAfter[index],
    load: loadavg()[0] ?? 0,
  }));
}

async function readReplicaStates(application: Application): Promise<string> {
  return (await application.listPods())
    .map((pod) => [pod.metadata.uid, restartsOf(pod), isReady(pod)])
    .join();
}
