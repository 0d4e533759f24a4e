// Tests `kubelab chaos` faults for nodes and pods in the cluster that is simulated in a browser.

import t from 'tap';
import { advanceTime, runShell, startSimulation } from './support.js';

const simulation = await startSimulation();
const sh = async (line: string) => (await runShell(simulation, line)).output;
const pinToNodeFlag = (nodeName: string) =>
  `--overrides='${JSON.stringify({ spec: { nodeName, tolerations: [{ operator: 'Exists' }] } })}'`;

await sh(
  `kubectl run web --image=nginx --labels=role=primary ${pinToNodeFlag('node-1')}; kubectl expose pod web --port=80`,
);
await sh(
  `kubectl run client --image=busybox ${pinToNodeFlag('node-2')} -- sh -c 'while true; do echo tick; sleep 1; done'`,
);
await advanceTime(simulation, 4_000);
const podIp = (await sh('kubectl get pod web -o jsonpath={.status.podIP}')).trim();
const fetchFromClient = (host: string) => sh(`kubectl exec client -- wget -qO- -T 1 ${host}`);

for (const [command, makesNodeNotReady] of [
  ['pause role=primary', false],
  ['isolate pod/web', false],
  ['partition node-1 / node-2 --whole-node', false],
  ['pause node-1 --whole-node', false],
  ['isolate node-1', true],
  ['power-off node-of/role=primary', true],
] as const) {
  t.test(`${command} makes the pod unreachable until healed`, async (t) => {
    t.match(await sh(`kubelab chaos inject ${command}`), /^f\d+: /);
    for (const host of ['web', podIp]) t.match(await fetchFromClient(host), /timed out/, host);
    if (makesNodeNotReady) {
      await advanceTime(simulation, 20_000);
      t.match(
        await sh('kubectl get node node-1'),
        ' Ready',
        'the node stays Ready until the heartbeat timeout',
      );
      await advanceTime(simulation, 25_000);
      t.match(await sh('kubectl get node node-1'), 'NotReady');
    }
    t.match(await runShell(simulation, 'kubelab chaos heal'), { code: 0 });
    await advanceTime(simulation, makesNodeNotReady ? 12_000 : 500);
    for (const host of ['web', podIp]) t.match(await fetchFromClient(host), 'Welcome to nginx', host);
  });
}

t.test('a frozen program makes no progress, and a killed one restarts in place', async (t) => {
  await sh('kubelab chaos inject pause pod/client');
  const logsBefore = await sh('kubectl logs client');
  await advanceTime(simulation, 2_000);
  t.equal(await sh('kubectl logs client'), logsBefore);
  await sh('kubelab chaos heal; sleep 1');
  t.ok((await sh('kubectl logs client')).length > logsBefore.length);
  await sh('kubelab chaos inject kill pod/client; sleep 2');
  t.match(
    await sh(
      'kubectl get pod client -o jsonpath={.status.containerStatuses[0].lastState.terminated.exitCode}',
    ),
    /^137/,
  );
});

t.test('a Fault object records its pods, and ignores later label changes', async (t) => {
  const applyFault = (name: string, target: string) => {
    const fault = {
      apiVersion: 'chaos.kubelab.dev/v1',
      kind: 'Fault',
      metadata: { name },
      spec: { kind: 'isolate', target },
    };
    return sh(`echo '${JSON.stringify(fault)}' | kubectl apply -f -; sleep 1`);
  };
  const getFaultStatus = async (name: string) =>
    JSON.parse(await sh(`kubectl get fault ${name} -o json`)).status;
  await applyFault('primary', 'role=primary');
  await applyFault('nobody', 'role=former');
  await sh('kubectl label pod web role=former --overwrite; kubectl label fault nobody seen=yes; sleep 1');
  t.match(await fetchFromClient(podIp), /timed out/);
  t.strictSame((await getFaultStatus('primary')).pods, ['default/web']);
  t.match(await getFaultStatus('nobody'), { phase: 'Failed', message: 'no pod matches default/role=former' });
  await sh('kubectl delete faults --all');
  t.match(await fetchFromClient(podIp), 'Welcome to nginx');
});

t.test('a fault can target a zone, and rejects flags that do not apply', async (t) => {
  t.match(await sh('kubelab chaos inject power-off zone=a'), 'no node has the label');
  await sh('kubectl label node node-1 node-3 topology.kubernetes.io/zone=a');
  t.strictSame(JSON.parse(await sh('kubelab chaos inject partition zone=a / apiserver -o json')).nodes, [
    'node-1',
    'node-3',
  ]);
  t.match(await sh('kubelab chaos inject disk node-2 --fsync-delay 1ms'), 'do not reach pod volumes');
  t.match(await runShell(simulation, 'kubelab chaos inject disk node-2 --fsync-delay 1ms --whole-node'), {
    code: 2,
    output: '--whole-node does not apply',
  });
  t.match(await runShell(simulation, 'kubelab chaos inject isolate node-2 --loss 5%'), {
    code: 2,
    output: '--loss does not apply',
  });
});
