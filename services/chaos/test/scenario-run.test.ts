import type { FaultRecord, ScenarioEvent, VerdictReport, VerdictState } from '@kubelab/chaos';
import { Client } from '@kubelab/client';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { LeaderHistory } from '../src/report/leader-history.js';
import { parseScenario } from '../src/scenario/parse.js';
import { ScenarioRun } from '../src/scenario/run.js';

/** A fault that has dropped two API responses (its hits). */
const faultWithHits: FaultRecord = {
  id: 'f1',
  fault: { kind: 'api', effect: 'loseAnswer' },
  text: '',
  origin: 'scenario',
  state: 'active',
  targets: [],
  injectedAtMs: 0,
  hits: 2,
};

function makeVerdictReport(state: VerdictState): VerdictReport {
  const example = 'an event came twice';
  return {
    state,
    sinceMs: 0,
    controllers: { kinds: 1, converged: true, waitingFor: [] },
    store: { operations: 9, unknown: 0, checkedTo: 0, linearizable: true },
    watch: {
      watches: 1,
      events: 9,
      gaps: 0,
      duplicates: state === 'violated' ? 1 : 0,
      backwards: 0,
      example,
    },
    services: { requests: 9, failed: 0 },
  };
}

/**
 * Runs a scenario that expects a certain verdict (the result of the consistency checks), and returns its last
 * event. The fake verdict's state is `stateWhileRunning` while it runs and `finalState` after it was stopped.
 */
async function runToLastEvent(
  expectedVerdict: string,
  stateWhileRunning: VerdictState,
  finalState: VerdictState,
) {
  const { events } = await runScenario(
    `title: a test\nsteps:\n  - expect: verdict ${expectedVerdict}\n`,
    stateWhileRunning,
    finalState,
  );
  return events.at(-1);
}

/** Runs a scenario. Calls proceed() ten seconds after a step begins to wait for the user. */
async function runScenario(
  scenarioYaml: string,
  stateWhileRunning: VerdictState,
  finalState: VerdictState,
  stepwise = false,
  { injected = faultWithHits, final = faultWithHits } = {},
) {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('chaos-0');
  let isVerdictRunning = false;
  const rejectCall = () => Promise.reject(new Error('the scenario does not use the API'));
  const verdict = {
    raft: new LeaderHistory(),
    wroteAfter: () => true,
    status: () => makeVerdictReport(isVerdictRunning ? stateWhileRunning : 'off'),
    start: () => {
      isVerdictRunning = true;
      return makeVerdictReport(stateWhileRunning);
    },
    stop: async () => makeVerdictReport(finalState),
  };
  const client = new Client({ request: rejectCall, stream: rejectCall, close: async () => undefined });
  const events: ScenarioEvent[] = [];
  const scenario = parseScenario(scenarioYaml, {});
  const run = new ScenarioRun(
    {
      world,
      client,
      verdict,
      unreadyComponents: async () => [],
      probeWriteVia: async () => undefined,
      httpGet: async () => undefined,
      pingComponent: async (name) => (name === 'node-1' ? undefined : `${name} is silent`),
      calls: { componentNames: [], call: rejectCall },
      issueCertificate: rejectCall,
      tracer: { nowMs: () => 0, recordStep: () => undefined },
      engine: {
        list: () => [],
        inject: async () => injected,
        heal: async () => ({ healed: [], notHealed: [] }),
        find: () => final,
      },
    },
    scenario,
    (event) => {
      events.push(event);
      if ('state' in event && event.state === 'waiting') world.timers.setTimeout(() => run.proceed(), 10_000);
    },
    { stepwise },
  );
  const runFinished = run.run(new AbortController().signal);
  await simulation.run({ untilMs: 60_000 });
  await runFinished;
  return { events, wasStillWaiting: run.proceed() };
}

t.test('a violation in the final verdict fails the run, unless a violation is expected', async (t) => {
  t.match(await runToLastEvent('clean', 'clean', 'clean'), { done: true, passed: 1, failed: 0 });
  t.match(await runToLastEvent('clean', 'clean', 'violated'), { done: true, passed: 1, failed: 1 });
  t.match(await runToLastEvent('violated', 'violated', 'violated'), { done: true, passed: 1, failed: 0 });
});

t.test('a fault that was only partly applied fails the run', async (t) => {
  const scenarioYaml = 'steps:\n  - fault: { kind: podPartition, from: a, to: b }\n';
  const partial = { ...faultWithHits, shortfall: 'no nftables' };
  for (const [records, passed] of [
    [{ injected: partial, final: partial }, 0],
    [{ final: partial }, 1],
  ] as const) {
    const { events } = await runScenario(scenarioYaml, 'clean', 'clean', false, records);
    t.match(events.at(-1), { done: true, passed, failed: 1 });
  }
});

t.test('in stepwise mode, a step with a lesson shows the lesson and waits for the user', async (t) => {
  const scenarioYaml =
    'steps:\n  - sleep: 1s\n  - sleep: 2s\n    lesson: { explain: next we sleep, ask: how long, answer: 2 s }\n';
  const { events, wasStillWaiting } = await runScenario(scenarioYaml, 'clean', 'clean', true);
  const waitingEvent = events.find((event) => 'state' in event && event.state === 'waiting');
  t.match(waitingEvent, { step: 2, lesson: { explain: 'next we sleep', ask: 'how long', answer: '2 s' } });
  const passedEvents = events.filter((event) => 'state' in event && event.state === 'passed');
  t.match(passedEvents, [{ step: 1 }, { step: 2 }]);
  const [firstPassedAtMs, secondPassedAtMs] = passedEvents.map((event) => ('atMs' in event ? event.atMs : 0));
  t.ok((secondPassedAtMs ?? 0) - (firstPassedAtMs ?? 0) >= 12_000, 'the second step waited for the learner');
  t.equal(wasStillWaiting, false, 'no step waits for the learner');
  const continuousRun = await runScenario(scenarioYaml, 'clean', 'clean');
  t.notOk(continuousRun.events.some((event) => 'state' in event && event.state === 'waiting'));
});

t.test('a `component` condition reports why the component does not respond', async (t) => {
  const runExpectStep = async (condition: string) => {
    const { events } = await runScenario(`steps:\n  - expect: ${condition}\n`, 'clean', 'clean');
    return events.find((event) => 'state' in event && event.state !== 'running');
  };
  t.match(await runExpectStep('component node-1 answers'), { state: 'passed' });
  t.match(await runExpectStep('component node-2 fails'), { state: 'passed', text: /node-2 is silent/ });
  t.match(await runExpectStep('component node-2 answers'), { state: 'failed', text: /node-2 is silent/ });
});

t.test('a condition compares the hit count of the last fault', async (t) => {
  const scenarioYaml =
    'steps: [{ fault: { kind: api, effect: loseAnswer } }, { expect: hits == 2 }, { expect: hits > 2 }]';
  const { events } = await runScenario(scenarioYaml, 'clean', 'clean');
  t.match(events.slice(-2), [
    { step: 3, state: 'failed', text: /hits of f1: 2/ },
    { passed: 2, failed: 1 },
  ]);
});

t.test('a failover test needs isFailoverTest, and enables the verdict only if needed', async (t) => {
  const scenarioYaml = 'client: {}\nnamespace: shop\nsteps:\n  - delete: pod/a\n';
  const options = { isFailoverTest: true };
  t.throws(() => parseScenario(scenarioYaml), /line 1: this is a failover test/);
  t.match(parseScenario(scenarioYaml, {}, options), {
    hasVerdict: false,
    steps: [{ targets: [{ namespace: 'shop' }] }],
  });
  t.equal(parseScenario(`${scenarioYaml}  - expect: lostWrites == 0`, {}, options).hasVerdict, true);
});
