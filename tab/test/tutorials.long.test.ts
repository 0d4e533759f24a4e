// Checks that commands from Kubernetes tutorials work in the browser terminal, in which `k` stands for
// kubectl.

import t from 'tap';
import { exampleUrls } from '../src/shell/documented-examples.js';
import { advanceTime, advanceUntil, runShell, startSimulation } from './support.js';

const simulation = await startSimulation();
let terminalOutput = '';
simulation.shellListeners.add((event) => {
  if (event.type === 'output') terminalOutput += event.text;
});

async function sh(line: string): Promise<string> {
  const { code, output } = await runShell(simulation, line);
  if (code !== 0) throw new Error(`${line}: ${output}`);
  return output;
}

/**
 * Opens a shell in a pod, types the lines, and returns the terminal output. A line that starts with `sleep`
 * is followed by Ctrl+C. Finally, Ctrl+D closes the shell.
 */
async function runInteractive(line: string, inputLines: readonly string[]): Promise<string> {
  const outputStart = terminalOutput.length;
  const commandId = await simulation.applyInput({ type: 'command', line });
  for (const text of [...inputLines.map((entry) => `${entry}\n`), '\x04']) {
    await advanceUntil(simulation, () => /[#>] $/.test(terminalOutput.slice(outputStart)));
    await simulation.applyInput({ type: 'typed', of: commandId, text });
    await advanceTime(simulation, 50);
    if (text.startsWith('sleep')) await simulation.applyInput({ type: 'cancel', of: commandId });
  }
  await advanceUntil(simulation, () => !simulation.user.isRunning(commandId));
  return terminalOutput.slice(outputStart);
}

t.test('a shell in a pod keeps its state, survives Ctrl+C, and is replayed exactly', async (t) => {
  const inputLines = ['cd /tmp', 'for a in 1', 'do jq -n $a+1; done', 'sleep 999', 'echo $? $a'];
  t.match(
    await runInteractive('kubectl run box -it --rm --image=busybox --restart=Never -- sh', inputLines),
    '> do jq -n $a+1; done\n2\nroot@box:/tmp# sleep 999\n^C\nroot@box:/tmp# echo $? $a\n130 1\nroot@box:/tmp# \npod "box" deleted',
  );
  const replayedRun = await startSimulation();
  await replayedRun.replay(simulation.currentReplayPoint());
  t.equal(replayedRun.messages.hash, simulation.messages.hash);
});

t.test("the steps of Kubernetes' basic tutorial work", async (t) => {
  const app = 'deployments/kubernetes-bootcamp';
  const image = 'gcr.io/google-samples/kubernetes-bootcamp';
  const waitForRollout = `kubectl rollout status ${app} && sleep 1`;
  const curlApp = 'curl http://"$(minikube ip):$NODE_PORT"';
  await sh(
    `kubectl create deployment kubernetes-bootcamp --image=${image}:v1 && ${waitForRollout} && kubectl proxy`,
  );
  t.match(await sh('curl http://localhost:8001/version'), /gitVersion/);
  await sh(
    `export POD=$(kubectl get pods -o go-template --template '{{range .items}}{{.metadata.name}}{{"\\n"}}{{end}}')`,
  );
  t.match(await sh('curl http://localhost:8001/api/v1/namespaces/default/pods/$POD:8080/proxy/'), /v=1/);
  t.match(await sh('curl localhost:8001/api/v1/namespaces/default/pods/$POD/log'), /listens on port 8080/);
  t.match(
    await runInteractive('kubectl exec -ti $POD -- bash', ['cat server.js && curl localhost:8080']),
    /v=1/,
  );
  await sh(
    `kubectl expose ${app} --type=NodePort --port 8080 && kubectl scale ${app} --replicas=2 && ${waitForRollout}`,
  );
  await sh(
    `export NODE_PORT=$(kubectl get svc/kubernetes-bootcamp -o go-template='{{(index .spec.ports 0).nodePort}}')`,
  );
  t.match(await sh(curlApp), /v=1/);
  await sh(
    `kubectl set image ${app} kubernetes-bootcamp=docker.io/jocatalin/kubernetes-bootcamp:v2 && ${waitForRollout}`,
  );
  t.match(
    await sh(`kubectl set image ${app} kubernetes-bootcamp=${image}:v10; sleep 2; kubectl get pods`),
    /ImagePull/,
  );
  t.match(await sh(`kubectl rollout undo ${app} && ${waitForRollout} && ${curlApp}`), /v=2/);
  t.match(await runShell(simulation, 'kill %1; curl localhost:8001'), { code: 7 });
});

t.test(
  '`kubectl cp`, `port-forward` and `debug` reach an nginx that reloads its configuration',
  async (t) => {
    await sh('k run web --image=nginx --port=80 --expose && k wait pod/web --for=condition=Ready');
    await sh(
      'k cp web:/etc/nginx conf && sed -i "/server_name/a location /a { return 200 \\$hostname; }" conf/conf.d/*',
    );
    await sh('k cp conf/conf.d web:/etc/nginx && k exec web -- nginx -s reload');
    await sh('k port-forward svc/web 8080:80 & sleep 0.1');
    t.equal(await sh('curl localhost:8080/a'), 'web');
    t.match(
      await runInteractive('k debug web -it --image=busybox', ['wget -qO- localhost']),
      /Welcome to nginx/,
    );
  },
);

t.test('port-forward is authorized as the user of the kubeconfig context', async (t) => {
  await sh(
    'k create sa ann && k create rolebinding ann --clusterrole=view --serviceaccount=default:ann && sleep 0.1',
  );
  await sh('k config set-credentials ann --token=$(k create token ann)');
  t.match(await sh('k config set-context ann --user=ann && k config get-contexts'), /ann\s+\*\s+kubelab/);
  t.match(await runShell(simulation, 'k --context ann port-forward web 80'), {
    code: 1,
    output: /pods\/portforward/,
  });
});

t.test('the built-in k8s.io examples are valid, and other URLs fail with a workaround', async (t) => {
  t.notMatch(await sh(`k create --dry-run=server -f ${exampleUrls()}`), /Warning/);
  t.match(await runShell(simulation, 'k apply -f https://a.example/a.yaml'), {
    code: 1,
    output: /edit app.yaml/,
  });
});
