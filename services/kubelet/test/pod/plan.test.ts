// Tests `planPod`, which decides what the kubelet does next with each container of a pod. A run is one
// instance of a container: each restart creates a new run.

import type { Container, PodSpec } from '@kubelab/api';
import t from 'tap';
import { type PodAction, planPod } from '../../src/pod/plan.js';
import type { ContainerView } from '../../src/pod/status/status.js';
import type { ContainerStatus } from '../../src/runtime/cri.js';

const criStates = {
  created: 'CONTAINER_CREATED',
  running: 'CONTAINER_RUNNING',
  exited: 'CONTAINER_EXITED',
} as const;
type RunText = `${string} ${number} ${keyof typeof criStates}` | `${string} ${number} exited ${number}`;

/** A run as text: `main 2 exited 1` is the third run of `main`, which exited with exit code 1. */
function parseRun(text: RunText): ContainerStatus {
  const [name = '', attempt = '', state = '', exitCode = '0'] = text.split(' ');
  return {
    id: text,
    podSandboxId: 'u',
    name,
    attempt: Number(attempt),
    image: 'x',
    exitCode: Number(exitCode),
    state: Object.entries(criStates).find(([word]) => word === state)?.[1] ?? 'CONTAINER_CREATED',
    createdAtMs: 0,
    startedAtMs: 0,
    finishedAtMs: 0,
    reason: '',
    message: '',
    logPath: '',
  };
}
const sidecarNamed = (name: string): Container => ({ name, restartPolicy: 'Always' });
const containersNamed = (...names: string[]): Container[] => names.map((name) => ({ name }));

const formatAction = (action: PodAction): string => {
  if (action.do === 'complete') return 'complete';
  const prefix = `${action.do} ${action.container.name}`;
  if (action.do === 'remove') return `${prefix} ${action.run.attempt}`;
  if (action.do !== 'start') return prefix;
  const afterSuffix = action.after === undefined ? '' : ` after ${action.after.attempt}`;
  return `${prefix} ${action.attempt}${afterSuffix}`;
};

/**
 * Returns the plan as text: `start main 1 after 0`, `check main`, `remove main 0`, `finish main`, `complete`.
 * Numbers identify runs. `check` probes a running container, `finish` handles a final exit, and `complete`
 * stops the pod's sidecars.
 */
function planAsText(
  spec: Partial<PodSpec>,
  runs: readonly RunText[],
  namesAwaitingStartup: readonly string[] = [],
): string[] {
  const metadata = { name: 'p', uid: 'u' };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: { containers: containersNamed('main'), ...spec },
  };
  const views = new Map<string, ContainerView>();
  for (const run of runs.map(parseRun).sort((a, b) => b.attempt - a.attempt)) {
    const started = !namesAwaitingStartup.includes(run.name);
    views.set(run.name, { runs: [...(views.get(run.name)?.runs ?? []), run], started, ready: started });
  }
  return planPod(pod, views).map(formatAction);
}

t.test('the plan of a pod follows from its spec and the runs of its containers', async (t) => {
  const neverRestartSpec = { restartPolicy: 'Never' };
  const onFailureSpec = { restartPolicy: 'OnFailure' };
  const initSpec = { initContainers: [{ name: 'one' }, sidecarNamed('side'), { name: 'two' }] };
  const cases: [name: string, spec: Partial<PodSpec>, runs: RunText[], plan: string[]][] = [
    ['a new pod', {}, [], ['start main 0']],
    ['two containers', { containers: containersNamed('a', 'b') }, ['a 0 running'], ['check a', 'start b 0']],
    ['created, but not started', {}, ['main 3 created'], ['start main 3']],
    ['an exited container is restarted', {}, ['main 0 exited'], ['start main 1 after 0']],
    ['failed, with OnFailure', onFailureSpec, ['main 0 exited 1'], ['start main 1 after 0']],
    ['succeeded, with OnFailure', onFailureSpec, ['main 0 exited'], ['finish main', 'complete']],
    ['failed, with Never', neverRestartSpec, ['main 0 exited 1'], ['finish main', 'complete']],
    [
      'one of two containers has exited',
      { ...neverRestartSpec, containers: containersNamed('a', 'b') },
      ['a 0 exited', 'b 0 running'],
      ['finish a', 'check b'],
    ],
    [
      'all but the two latest runs are removed',
      {},
      ['main 0 exited', 'main 1 exited', 'main 2 exited', 'main 3 running'],
      ['remove main 1', 'remove main 0', 'check main'],
    ],
    ['the first init container starts alone', initSpec, [], ['start one 0']],
    ['the init container runs', initSpec, ['one 0 running'], ['check one']],
    ['the init container failed', initSpec, ['one 0 exited 1'], ['start one 1 after 0']],
    ['init failed, with Never', { ...initSpec, ...neverRestartSpec }, ['one 0 exited 1'], ['finish one']],
    ['the sidecar starts after the first init container', initSpec, ['one 0 exited'], ['start side 0']],
    [
      'the next init container starts once the sidecar runs',
      initSpec,
      ['one 0 exited', 'side 0 running'],
      ['check side', 'start two 0'],
    ],
    [
      'an exited sidecar delays the next init container',
      initSpec,
      ['one 0 exited', 'side 0 exited'],
      ['start side 1 after 0'],
    ],
    [
      'the main container starts after all init containers',
      initSpec,
      ['one 0 exited', 'side 0 running', 'two 0 exited'],
      ['check side', 'start main 0'],
    ],
    [
      'after initialization, an exited sidecar restarts without delaying other containers',
      initSpec,
      ['one 0 exited', 'side 0 exited 1', 'two 0 exited', 'main 0 running'],
      ['start side 1 after 0', 'check main'],
    ],
    [
      'a job is complete while its sidecar runs',
      { ...initSpec, ...neverRestartSpec },
      ['one 0 exited', 'side 0 running', 'two 0 exited', 'main 0 exited'],
      ['finish main', 'complete'],
    ],
    [
      'an ephemeral container does not wait for init containers',
      { ...initSpec, ephemeralContainers: containersNamed('debug') },
      [],
      ['start debug 0', 'start one 0'],
    ],
    [
      'an exited ephemeral container is not restarted',
      { ephemeralContainers: containersNamed('debug') },
      ['debug 0 exited 1', 'main 0 running'],
      ['finish debug', 'check main'],
    ],
  ];
  for (const [name, spec, runs, expectedPlan] of cases)
    t.strictSame(planAsText(spec, runs), expectedPlan, name);
  const planDuringStartup = planAsText(initSpec, ['one 0 exited', 'side 0 running'], ['side']);
  t.strictSame(
    planDuringStartup,
    ['check side'],
    'the next init container waits for the startup probe of a sidecar',
  );
});
