// Tests the browser terminal against a simulated cluster. In commands, `k` stands for kubectl.

import t from 'tap';
import { advanceTime, runShell, runUntilSettled, startSimulation } from './support.js';

const simulation = await startSimulation();
const sh = async (line: string) => (await runShell(simulation, line)).output;

/**
 * Starts a command in the browser terminal without waiting for it. Each time the command opens the editor,
 * the next function in `edits` changes the text.
 */
function startCommand(line: string, edits: ((text: string) => string)[] = []) {
  const interrupt = new AbortController();
  const outputChunks: string[] = [];
  const write = (text: string) => void outputChunks.push(text);
  const edit = async (_name: string, text: string) => edits.shift()?.(text);
  const exitCode = simulation.shell.run(line, {
    stdout: write,
    stderr: write,
    signal: interrupt.signal,
    edit,
  });
  return {
    interrupt,
    output: () => outputChunks.join(''),
    waitForExit: () => runUntilSettled(simulation, exitCode),
  };
}

t.test('a Deployment responds through its Service', async (t) => {
  await sh('kubectl create deployment web --image=nginx --dry-run=client -o yaml > web.yaml');
  await sh(
    'k apply -f web.yaml && k expose deployment web --port=80 && k rollout status deploy/web && sleep 0.1',
  );
  t.match(await sh('curl web'), /Welcome to nginx/);
  t.match(await sh('k logs deploy/web | tail -1'), /"GET \/ HTTP\/1.1" 200/);
  t.match(await sh('nslookup web'), /Name:\tweb.default.svc.cluster.local/);
  t.strictSame(await runShell(simulation, 'curl nope'), {
    code: 6,
    output: 'curl: (6) Could not resolve host: nope\n',
  });
});

t.test('`kubectl exec` passes input and the exit code, and needs permission', async (t) => {
  t.match(await runShell(simulation, "echo grün | k exec -i deploy/web -- sh -c 'cat; exit 3'"), {
    code: 3,
    output: /^grün\n/,
  });
  await sh(
    'k create role look --verb=get,list --resource=pods,deploy; k create rolebinding look --role=look --user=ann; sleep 0.1',
  );
  t.match(await sh('k exec --as ann deploy/web -- ls'), /"ann" cannot create resource "pods\/exec"/);
});

t.test('kubectl edit names an unknown field without quoting the object', async (t) => {
  const command = startCommand('kubectl edit service web', [
    (text) => text.replace('selector:', 'selektor:'),
  ]);
  await command.waitForExit();
  t.match(
    command.output(),
    /^The Service "web" is invalid: strict decoding error: unknown field "spec.selektor"\n/,
  );
});

t.test('kubectl edit opens the editor again after a mistake', async (t) => {
  const command = startCommand('kubectl edit service web', [
    (text) => text.replace('port: 80', 'port: 99999'),
    (text) => {
      t.match(text, /^# The Service "web" is invalid: .*99999/m);
      return text.replace('port: 99999', 'port: 81').replace(/ {2}labels:\n.*\n/, '');
    },
  ]);
  await command.waitForExit();
  t.equal(command.output(), 'service/web edited\n');
  t.equal(await sh('k get service web -o jsonpath={.spec.ports[0].port}{.metadata.labels}'), '81');
  const cancelledEdit = startCommand('kubectl edit service web');
  await cancelledEdit.waitForExit();
  t.equal(cancelledEdit.output(), 'Edit cancelled, no changes made.\n');
});

t.test('Ctrl+C stops a watch and skips the rest of the command line', async (t) => {
  const watch = startCommand('kubectl get configmaps -w -o name | grep new; echo after');
  await sh('sleep 0.1; k create configmap new-1; sleep 0.1');
  watch.interrupt.abort();
  t.equal(await watch.waitForExit(), 130);
  await sh('k create configmap new-2; sleep 0.1');
  t.equal(watch.output(), 'configmap/new-1\n');
});

t.test('completion offers commands, flags, objects and files', async (t) => {
  const completionsByLine = {
    kubec: ['kubectl'],
    'k rollout st': ['status'],
    'k get deplo': ['deployments'],
    'k -n kube-system describe svc ': ['kube-dns'],
    'k logs deploy/': ['deploy/web'],
    'k logs --prev': ['--previous'],
    'k apply -f examples/ec': ['examples/echo.yaml'],
    'ls | kubelab exercise h': ['hint'],
    'kubelab kill sch': ['scheduler-0', 'scheduler-1'],
  };
  for (const [line, words] of Object.entries(completionsByLine))
    t.strictSame(
      await runUntilSettled(simulation, simulation.shell.complete(line, simulation.cluster.user.api)),
      words,
      line,
    );
});

t.test("kubelab runs the user's scenario, and heals its faults after Ctrl+C", async (t) => {
  const steps = '[{ fault: { kind: pause, target: dns-0 } }, { expect: writes go on for 60s }]';
  await startCommand('edit mine.yaml', [() => `title: Mine\nsteps: ${steps}\n`]).waitForExit();
  const scenario = startCommand('kubelab scenario run ./mine.yaml');
  await advanceTime(simulation, 1_000);
  t.match(await sh('kubelab status | grep dns-0'), /paused/);
  scenario.interrupt.abort();
  t.equal(await scenario.waitForExit(), 130);
  t.match(await sh('sleep 1; kubelab status | grep dns-0'), /running/);
  t.match(await runShell(simulation, 'kubelab backup'), { code: 2, output: /need a real cluster/ });
});

t.test('--request-timeout ends a request that gets no response', async (t) => {
  t.match(
    await sh(
      'kubelab pause apiserver; timeout 1 k get pods --request-timeout=0.2s; kubelab resume apiserver; sleep 1',
    ),
    /context deadline exceeded/,
  );
});

t.test('an edit that could not be applied is kept in a file', async (t) => {
  await sh('kubectl create configmap kept-edit');
  const edit = startCommand('kubectl edit configmap kept-edit', [(text) => `${text}data: [my work]\n`]);
  t.equal(await edit.waitForExit(), 1);
  t.match(edit.output(), 'kept in /tmp/configmap-kept-edit.yaml');
  t.match(await sh('cat /tmp/configmap-kept-edit.yaml'), 'my work');
});

t.test('a hostPath belongs to its node', async (t) => {
  const runOn = (nodeName: string, name: string, script: string) => {
    const container = {
      name,
      image: 'busybox',
      command: ['sh', '-c', script],
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
    };
    const volumes = [{ name: 'data', hostPath: { path: '/srv/data', type: 'DirectoryOrCreate' } }];
    const spec = { nodeName, restartPolicy: 'Never', containers: [container], volumes };
    const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
    return sh(`echo '${pod}' | k create -f - > /dev/null; sleep 10; k logs ${name}`);
  };
  await runOn('node-1', 'writer', 'echo written > /data/file');
  t.equal(await runOn('node-1', 'near', 'cat /data/file'), 'written\n');
  t.match(await runOn('node-2', 'far', 'cat /data/file'), 'No such file');
  t.match(await sh('cat /srv/data/file'), 'No such file');
});

t.test('kubectl fails immediately if no apiserver listens', async (t) => {
  t.match(await sh('kubelab stop apiserver-0; k get service web -o name'), /service\/web/);
  t.match(
    await sh('kubelab stop apiserver-1; timeout 1 k get pods'),
    /Unable to connect to the server: nothing is listening/,
  );
});
