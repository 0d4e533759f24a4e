// Tests `kubelab trace` in the browser's simulated cluster. In commands, `k` stands for kubectl.

import { callHistory, type HistoryRequest } from '@kubelab/history/methods';
import { wireAddressOf } from '@kubelab/sim/control-plane';
import type { OpenedMessage } from '@kubelab/telemetry/contents';
import { dialWire } from '@kubelab/wire';
import t from 'tap';
import { advanceTime, runShell, runUntilSettled, startSimulation } from './support.js';

const simulation = await startSimulation();
const sh = async (line: string) => (await runShell(simulation, line)).output;

/** Returns the output of `kubelab trace FLAGS` while `work` runs. */
async function captureTrace(flags: string, work: () => Promise<unknown>): Promise<string> {
  const interrupt = new AbortController();
  const outputChunks: string[] = [];
  const stdout = (text: string) => void outputChunks.push(text);
  const traceExit = simulation.shell.run(`kubelab trace ${flags}`, {
    stdout,
    stderr: () => {},
    signal: interrupt.signal,
    edit: async () => undefined,
  });
  await advanceTime(simulation, 200);
  await work();
  await advanceTime(simulation, 2_000);
  interrupt.abort();
  await runUntilSettled(simulation, traceExit);
  return outputChunks.join('');
}

const parseMessages = (output: string): OpenedMessage[] =>
  output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

t.test('a traced binding request shows its purpose, body, response and pod changes', async (t) => {
  const output = await captureTrace('--bodies --from scheduler', () =>
    sh('kubectl create deployment web --image=nginx'),
  );
  t.match(
    output,
    /POST {2}\S+\/binding.*\n {2}The scheduler binds.*kind: Binding.*Response after \d+ ms\n +code: 201/s,
  );
  t.match(output, /Changes to Pod default\/web-\S+, revision \d+\n.*spec.nodeName = node-\d/s);
  await advanceTime(simulation, 200);
  t.equal(
    simulation.cluster.telemetryOf('apiserver-0')?.messages.isCapturing(),
    false,
    'the capture has ended',
  );
  t.notMatch(
    await sh('kubelab trace --kind POST -o json'),
    /"(content|body)"/,
    'components retain no message bodies',
  );
});

t.test('a write is decoded in API, etcd, Raft and watch messages', async (t) => {
  const messages = parseMessages(
    await captureTrace('--bodies --all -o json', () => sh('kubectl scale deploy/web --replicas=2')),
  );
  const findScaleMessage = (kind: string) =>
    messages.find((message) => message.kind === kind && JSON.stringify(message).includes('"replicas":2'));
  const writes = [{ object: 'Deployment default/web', changes: ['spec.replicas 1 -> 2'] }];
  for (const kind of ['PATCH', 'store.txn', 'store.watch', 'watch deployments MODIFIED'])
    t.has(findScaleMessage(kind), { writes }, kind);
  t.match(findScaleMessage('AppendEntries'), {
    body: {
      term: Number,
      prevIndex: Number,
      entries: [{ index: Number, txn: { success: [{ type: 'put' }] } }],
    },
    answer: { kind: 'AppendEntriesReply', body: { ok: true } },
  });
  t.strictSame(
    messages.filter(({ answerTo }) => answerTo !== undefined),
    [],
    'responses are printed with their requests',
  );
});

t.test('no traced message reveals a Secret value, in any encoding', async (t) => {
  const secretWord = 'Zebra';
  const secretValue = `${secretWord}${secretWord}${secretWord}`;
  const container = {
    name: 'main',
    image: 'busybox',
    envFrom: [{ secretRef: { name: 'db' } }],
    command: ['sh', '-c', 'echo $pin; sleep 99'],
    readinessProbe: { periodSeconds: 1, exec: { command: ['sh', '-c', 'echo $pin; false'] } },
  };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'user' },
    spec: { containers: [container] },
  };
  // Each step is a command and a text that its output must contain.
  const steps = [
    [
      `k create secret generic db --from-literal=pin=${secretValue} --dry-run=client -o yaml | k apply -f -`,
      'created',
    ],
    [`k patch secret db -p '{"stringData":{"pin":"${secretValue}2"}}'`, 'patched'],
    [
      `k patch secret db --type=json -p '[{"op":"add","path":"/data/b","value":"${btoa(secretValue)}"}]'`,
      'patched',
    ],
    [`k patch secret db -p '{"metadata":{"labels":{"a":"${secretValue}!"}}}'`, secretValue],
    ['k get secrets; k get secrets -o yaml', btoa(secretValue)],
    [`echo '${JSON.stringify(pod)}' | k apply -f -; sleep 8; k logs user`, secretValue],
    ['k get events', secretValue],
    [`echo ${secretValue} | k exec -i user -- sh -c 'cat; echo ${secretValue}'`, secretValue],
    [`k set env deploy/web PIN=${secretValue}`, 'updated'],
    ['k delete secret db', 'deleted'],
  ] as const;
  const output = await captureTrace('--bodies --all -o json', async () => {
    for (const [line, expected] of steps) t.match(await sh(line), expected, line.slice(0, 40));
  });
  const encodings = [
    secretWord,
    btoa(secretValue).slice(0, 4),
    btoa(btoa(secretValue)).slice(0, 8),
    Buffer.from(secretWord).toString('hex'),
    Buffer.from(secretWord).join(),
  ];
  t.strictSame(
    output.split('\n').filter((line) => encodings.some((form) => line.includes(form))),
    [],
  );
  t.notMatch(output, /skipped: there were|could not be decoded/);
  t.ok(output.includes('data.pin changed'));
  const redactedKinds = parseMessages(output)
    .filter(({ body }) => JSON.stringify(body).includes('"pin":"(hidden)"'))
    .map(({ kind }) => kind);
  for (const kind of ['POST', 'PATCH', 'store.txn', 'AppendEntries', 'store.watch'])
    t.ok(redactedKinds.includes(kind), kind);
});

t.test('an apply and the history of an object are traced', async (t) => {
  t.match(await runShell(simulation, 'kubelab trace apply -f examples/echo.yaml'), {
    code: 0,
    output: /scheduling cycle.*container start/s,
  });
  t.match(await sh('kubelab trace deployment/web'), 'spec.replicas 1 -> 2');
  t.match(await runShell(simulation, 'kubelab trace record file'), { code: 2, output: 'Rewind' });
});

t.test('traces are named after their requests, and can be searched', async (t) => {
  await sh(
    'kubectl create deployment web --image=nginx; kubectl --as jane delete pod user; k run bad --image=nope; sleep 3',
  );
  const { wire, tls } = simulation.cluster.user;
  const historyClient = dialWire(wire, { addresses: [wireAddressOf('history-0')], tls, to: 'history-0' });
  const searchTraces = async (query: HistoryRequest<'traces'>) => {
    const { traces } = await runUntilSettled(simulation, callHistory(historyClient, 'traces', query));
    return traces.map(
      ({ request }) => `${request?.action} ${request?.object} ${request?.user} ${request?.code}`,
    );
  };
  const creation = 'create Deployment default/web kubernetes-admin';
  t.strictSame(await searchTraces({ search: 'create deploy/web' }), [`${creation} 409`, `${creation} 201`]);
  t.strictSame(await searchTraces({ search: 'create deploy/web scheduler' }), [`${creation} 201`]);
  t.strictSame(await searchTraces({ search: 'deployment/web', failed: true }), [`${creation} 409`]);
  t.strictSame(await searchTraces({ search: 'pod/bad', failed: true }), [
    'create Pod default/bad kubernetes-admin 201',
  ]);
  t.strictSame(await searchTraces({ search: 'jane' }), ['delete Pod default/user jane 403']);
});

t.test('`kubelab status` does not mistake a slow API for an outage', async (t) => {
  await sh('kubelab stop dns-0; kubelab chaos inject link apiserver etcd-raft --delay 450ms');
  t.match(await sh('kubelab status'), 'is degraded, but the API responds');
  await sh('kubelab chaos heal; sleep 1');
});

t.test("an incident's traffic is the same after the components have lost their logs", async (t) => {
  const leader = (await sh('sleep 15; kubelab which leader')).trim();
  await sh(`kubelab kill ${leader}; kubectl create configmap after-kill; sleep 15`);
  const summary = await sh('kubelab trace --incident last 2>/dev/null');
  t.match(summary, /last recorded message.*RequestVote.*is the leader.*the first successful write/s);
  t.ok(summary.split('\n').length <= 45, 'it fits on a screen');
  t.ok(summary.split('\n').every((line) => line.length <= 120));
  const [, id] = /^Incident (\d+)/.exec(summary) ?? [];
  const search = `kubelab trace --incident ${id} --about configmap/after-kill 2>/dev/null`;
  const messages = await sh(search);
  await sh('kubelab stop etcd-raft apiserver history; kubelab start etcd-raft apiserver history; sleep 15');
  t.equal(await sh(search), messages);
  t.equal(await sh(`kubelab trace --incident ${id} 2>/dev/null`), summary);
  t.match(await sh(`kubelab trace ${/[0-9a-f]{8}$/m.exec(messages)?.[0]}`), /store.txn ok .*after-kill/);
  t.match(await runShell(simulation, 'kubelab trace 0000000f'), { code: 1, output: 'no stored message' });
});

t.test('elections and the last messages of a component can still be traced after it stops', async (t) => {
  const readTraceLines = async (flags: string) =>
    (await sh(`kubelab trace ${flags} 2>/dev/null`))
      .trim()
      .split('\n')
      .filter((line) => !line.includes('  -- '));
  const leader = (await sh('kubelab which leader')).trim();
  const firstElection = await readTraceLines('--kind RequestVote');
  await sh(`kubectl create configmap last; kubelab stop ${leader}`);
  await advanceTime(simulation, 3_000);
  const elections = await readTraceLines('--kind RequestVote');
  t.strictSame(elections.slice(0, firstElection.length), firstElection);
  t.match(elections[firstElection.length], / RequestVote {2}term/, 'the new election begins with a request');
  t.match(await sh('kubelab trace --limit 1'), `${leader} is down`);
  const lastMessage = await readTraceLines(`--from ${leader} --to etcd-raft --kind AppendEntries --limit 1`);
  t.match(lastMessage[0], `${leader} > etcd-raft`);
  await sh('kubelab stop etcd-raft apiserver');
  await advanceTime(simulation, 1_000);
  t.strictSame((await readTraceLines('--kind RequestVote')).slice(0, elections.length), elections);
  t.strictSame(
    await readTraceLines(`--from ${leader} --to etcd-raft --kind AppendEntries --limit 1`),
    lastMessage,
  );
  t.match(await sh('kubelab trace --from apiserver --kind "watch pods"'), / watch pods MODIFIED {2}Pod\//);
});

t.test('a limit prints the end of the whole trace, without reading the routine messages', async (t) => {
  const own = await startSimulation();
  const run = async (line: string) => (await runShell(own, line)).output;
  const messagesIn = (output: string) => output.split('\n').filter((line) => / > /.test(line));
  for (const [command, waitMs] of [
    ['kubectl create deployment web --image=nginx --replicas=3', 500],
    ['true', 30_000],
    ['kubelab kill leader', 3_000],
    ['kubelab stop apiserver-0', 12_000],
  ] as const) {
    await run(command);
    await advanceTime(own, waitMs);
    const output = await run('kubelab trace --limit 60');
    const limited = messagesIn(output);
    const whole = messagesIn(await run('kubelab trace'));
    const end = whole.lastIndexOf(limited.at(-1) ?? '') + 1;
    t.strictSame(limited, whole.slice(end - 60, end), command);
    t.match(output, 'are hidden; --all shows them');
  }
});

t.test('restarting apiservers without etcd does not reset the age of the last known state', async (t) => {
  await sh('kubelab stop etcd-raft apiserver; kubelab start apiserver; sleep 6');
  const { lastKnown } = JSON.parse(await sh('kubelab why deployment/web -o json 2>/dev/null'));
  t.equal(lastKnown.source, 'history-0');
  t.ok(lastKnown.ageMs >= 6_000, `the age is ${lastKnown.ageMs} ms`);
});
