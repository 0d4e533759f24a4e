// Breaks applications in a simulated cluster, and checks the explanations of `kubelab why` and of incident
// reports. Each case runs in a namespace with the case's name, such as `image` or `good`.

import t from 'tap';
import { breakOtherKindsScript, deployApplicationScript, outageCases } from './outage-cases.js';
import { advanceTime, runShell, startSimulation } from './support.js';

const simulation = await startSimulation();
/** Runs a command in the simulated cluster's terminal. `K` stands for `kubectl -n NAMESPACE`. */
const sh = async (line: string, namespace = 'default') =>
  (await runShell(simulation, line.replaceAll('K ', `kubectl -n ${namespace} `))).output;
/** The later tests need these cases. `KUBELAB_OUTAGES=all` runs every case of outage-cases.ts. */
const defaultCases = ['selector', 'port', 'image', 'webhook', 'good', 'deletion'];
const cases = Object.entries(outageCases).filter(
  ([name]) => process.env.KUBELAB_OUTAGES === 'all' || defaultCases.includes(name),
);

async function listIncidents(namespace: string) {
  const incidents: { id: number; title: string; state: string }[] = JSON.parse(
    await sh('kubelab incidents -o json'),
  );
  return incidents.filter(({ title }) => title.includes(` ${namespace}/`));
}

async function readReports(namespace: string): Promise<string> {
  let text = '';
  for (const { id } of await listIncidents(namespace)) text += await sh(`kubelab incidents ${id} --all`);
  return text.replace(/\s+/g, ' ');
}

t.test(
  '`kubelab why` and the incident report name the same change, and routine changes open no incident',
  async (t) => {
    for (const [name, { needsClient }] of cases) {
      await sh(`kubectl create namespace ${name}; sleep 0.1; ${deployApplicationScript}`, name);
      if (needsClient)
        await sh(
          `K run client --image=busybox -- sh -c 'sleep 1; while true; do wget -qO /dev/null web; sleep 1; done'`,
          name,
        );
    }
    await advanceTime(simulation, 3_000);
    for (const [name, { change }] of cases) await sh(change, name);
    await advanceTime(simulation, cases.length > defaultCases.length ? 18_000 : 7_000);
    for (const [name, { expectedTexts, whyTarget = 'service/web' }] of cases) {
      const whyOutput = await sh(`kubelab why ${whyTarget} -n ${name}`);
      const report = await readReports(name);
      // The case `two` makes two breaking changes, so its incident count is not checked.
      if (name !== 'two')
        t.equal((await listIncidents(name)).length, Math.min(expectedTexts.length, 1), `${name}: incidents`);
      for (const text of expectedTexts)
        for (const output of [whyOutput, report]) t.match(output, text, `${name}: ${text}`);
      t.notMatch(
        whyOutput + report,
        /swordfish|c3dvcmRmaXNo|HARMLESS|labels\.team/,
        `${name}: the output has no secret values or unrelated changes`,
      );
    }
  },
);

t.test('`kubelab why` explains pods, connections, deletions and nodes', async (t) => {
  await sh('kubectl config set-context --current --namespace=image');
  const pod = await sh('kubectl get pods -o jsonpath={.items[0].metadata.name}');
  t.match(await sh(`kubelab why ${pod}`), /was scheduled.*cannot pull the image.*kubernetes-admin changed/s);
  t.match(
    await sh('kubelab why good/client --to service/web --to-namespace webhook'),
    /cannot connect.*created Validating/s,
  );
  t.match(await sh('kubelab why service/web -n deletion'), /deleted Deployment deletion\/web/);
  t.match(
    await sh('kubectl cordon node-1; sleep 1; kubelab why node/node-1; kubectl uncordon node-1'),
    /unschedulable: \(not set\) -> true/,
  );
  t.match(await sh('kubelab logs --grep check.example.com'), /a pod cannot be created/);
});

t.test('an incident is resolved when its cause is fixed, even after history-0 restarts', async (t) => {
  t.match(
    await sh('kubelab stop history-0; kubelab why service/web -n selector'),
    /which matches no pod.*cannot be read/s,
  );
  await sh(
    `kubelab start history-0; K patch service web -p '{"spec":{"selector":{"app":"web"}}}'`,
    'selector',
  );
  await sh('K delete service,deployment web', 'webhook');
  await advanceTime(simulation, 6_000);
  for (const [name, state] of Object.entries({
    selector: 'resolved',
    webhook: 'resolved',
    port: 'ongoing',
    image: 'ongoing',
  }))
    t.strictSame(
      (await listIncidents(name)).map((incident) => incident.state),
      [state],
      name,
    );
  t.match(await readReports('selector'), '{"app":"wbe"} -> {"app":"web"}');
});

t.test('`kubelab logs` looks for a pod in the namespace of the context', async (t) => {
  await sh('K run greeter --image=busybox --restart=Never -- echo hello; sleep 3', 'image');
  t.equal(await sh('kubelab logs greeter -o raw'), 'hello\n');
});

t.test('`kubelab why` explains StatefulSets, DaemonSets, CronJobs and unbound PVCs', async (t) => {
  await sh(breakOtherKindsScript);
  for (const [object, expected] of Object.entries({
    'sts/undone': /-> "missing:2".*has changed since.*kubectl delete pod\/undone-0/s,
    'sts/canary': /0 of 1 updated: its partition/,
    'sts/manual': /0 of 1 updated: with the strategy OnDelete/,
    'sts/db': /fast does not exist.*kubernetes-admin created StatefulSet.*create it again.*data-db-0/s,
    'ds/agent': /cannot pull the image.*changed DaemonSet/s,
    'cronjob/report': /cannot pull the image.*changed CronJob/s,
    'pvc/own': /fast does not exist.*kubernetes-admin created PersistentVolumeClaim/s,
  }))
    t.match(await sh(`kubelab why ${object} -n default`), expected, object);
});

t.test(
  'the incident report of a built-in troubleshooting exercise shows the symptom but hides the cause',
  async (t) => {
    await sh('kubelab exercise start lost-greeting; sleep 8');
    const report = await readReports('exercise');
    t.match(report, 'is stuck in its rollout');
    t.notMatch(report, /ConfigMap/i);
    t.match(await sh('kubelab why deployment/web -n exercise'), /ConfigMap .* has no key/);
    await sh('kubelab exercise end');
  },
);

t.test('in an exercise, only `why` reveals the cause', async (t) => {
  await sh(
    `kubectl label namespace good kubelab.dev/exercise=true; ${outageCases.selector?.change}; sleep 3`,
    'good',
  );
  const report = await readReports('good');
  t.match(report, 'kubelab why service/web -n good');
  // 'wbe' is the misspelled selector value that causes the outage.
  t.notMatch(report, /wbe/);
  t.match(await sh('kubelab why service/web -n good'), /wbe/);
});

t.test('`kubelab status` shows Services without endpoints, and whether the API serves', async (t) => {
  t.match(await runShell(simulation, 'kubelab status'), {
    code: 0,
    output: /Service image\/web has no ready endpoint/,
  });
  t.match(await sh('kubelab stop dns-0 nothing'), /has no nothing/);
  t.match(
    await sh('kubelab stop dns-1 active scheduler; kubelab status'),
    /degraded, but the API responds; not ready: [\w-]+, [\w-]+[;\n]/,
  );
  t.match(
    await sh('kubelab stop etcd-raft-0 etcd-raft-1; kubelab status'),
    /no quorum.*start etcd-raft-0 etcd-raft-1/,
  );
});
