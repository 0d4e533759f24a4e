// Conformance checks for container environments, commands, termination, and init and ephemeral containers.
// Each check receives a `Lab`: an API client with a separate namespace. Test pods are named `pod` by default.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { createUnscheduledPod, exec, readLog, runInPod, startPod, untilRunning } from '../pods.js';
import { busybox, idleContainer } from '../samples.js';

const baseCheck = checkFactoryFor('node');
/** Defines a check that needs nodes, unlike `baseCheck`. */
const check = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'] });

function shellContainer(script: string, extraFields: object = {}): object {
  return { name: 'main', image: busybox, command: ['sh', '-c', script], ...extraFields };
}

/** Runs `env` in a container, and checks that its output has these lines. */
async function expectEnv(
  lab: Lab,
  container: object,
  expectedLines: readonly (string | RegExp)[],
): Promise<void> {
  const text = await runInPod(lab, ['env'], { container });
  const actualLines = text.split('\n');
  for (const line of expectedLines)
    if (!actualLines.some((actual) => (typeof line === 'string' ? actual === line : line.test(actual))))
      throw new Error(`the environment has no ${line}`);
}

function envFromSource(kind: 'configMapRef' | 'secretRef', prefix?: string): object {
  return { envFrom: [{ [kind]: { name: 'settings' }, ...(prefix === undefined ? {} : { prefix }) }] };
}

const envSources = [
  {
    plural: 'configmaps',
    ref: 'configMapRef',
    keyRef: 'configMapKeyRef',
    field: 'data',
    noun: 'a ConfigMap',
  },
  { plural: 'secrets', ref: 'secretRef', keyRef: 'secretKeyRef', field: 'stringData', noun: 'a Secret' },
] as const;

const envSourceChecks: readonly ConformanceCheck[] = envSources.flatMap(
  ({ plural, ref, keyRef, field, noun }) => {
    const createSource = (lab: Lab, data: object) =>
      lab.create(plural, { metadata: { name: 'settings' }, [field]: data });
    return [
      check(`a variable comes from ${noun}`, async (lab) => {
        await createSource(lab, { color: 'red' });
        const env = [{ name: 'COLOR', valueFrom: { [keyRef]: { name: 'settings', key: 'color' } } }];
        await expectEnv(lab, { env }, ['COLOR=red']);
      }),
      check(`all variables come from ${noun}`, async (lab) => {
        await createSource(lab, { color: 'red', size: 'big' });
        const { envFrom } = envFromSource(ref) as { envFrom: object[] };
        const prefixedSource = envFromSource(ref, 'p_') as { envFrom: object[] };
        const expectedLines = ['color=red', 'size=big', 'p_color=red', 'p_size=big'];
        await expectEnv(lab, { envFrom: [...envFrom, ...prefixedSource.envFrom] }, expectedLines);
      }),
      baseCheck(
        `a prefix of variables from ${noun} can be odd`,
        async (lab) => {
          await createSource(lab, { color: 'red' });
          const prefixes = ['1-', '$_-', '#$%.'];
          const envFrom = prefixes.flatMap(
            (prefix) => (envFromSource(ref, prefix) as { envFrom: object[] }).envFrom,
          );
          await expectEnv(
            lab,
            { envFrom },
            prefixes.map((prefix) => `${prefix}color=red`),
          );
        },
        { needs: ['nodes'], sinceMinorVersion: 34 },
      ),
      baseCheck(`${noun} has no empty key`, async (lab) => {
        await lab.expectRejected(422, /./, createSource(lab, { '': 'red' }));
      }),
    ];
  },
);

const resources = { requests: { cpu: '250m', memory: '32Mi' }, limits: { cpu: '1250m', memory: '64Mi' } };
const mebibyte = 1_048_576;

function fieldRefEnv(name: string, fieldPath: string): object {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

function resourceEnv(name: string, resource: string): object {
  return { name, valueFrom: { resourceFieldRef: { resource } } };
}

const downwardApiChecks: readonly ConformanceCheck[] = [
  check("variables have the container's resources", async (lab) => {
    const env = [
      resourceEnv('CPU_LIMIT', 'limits.cpu'),
      resourceEnv('MEMORY_LIMIT', 'limits.memory'),
      resourceEnv('CPU_REQUEST', 'requests.cpu'),
      resourceEnv('MEMORY_REQUEST', 'requests.memory'),
    ];
    const memoryLines = [`MEMORY_LIMIT=${64 * mebibyte}`, `MEMORY_REQUEST=${32 * mebibyte}`];
    // The downward API rounds CPU amounts up to whole CPUs.
    await expectEnv(lab, { env, resources }, ['CPU_LIMIT=2', 'CPU_REQUEST=1', ...memoryLines]);
  }),
  check("variables have the node's resources in place of limits", async (lab) => {
    const env = [resourceEnv('CPU_LIMIT', 'limits.cpu'), resourceEnv('MEMORY_LIMIT', 'limits.memory')];
    await expectEnv(lab, { env }, [/^CPU_LIMIT=[1-9]\d*$/, /^MEMORY_LIMIT=[1-9]\d{6,}$/]);
  }),
  check("a variable has the host's address", async (lab) => {
    await expectEnv(lab, { env: [fieldRefEnv('HOST', 'status.hostIP')] }, [/^HOST=[\da-f.:]+$/]);
  }),
  check("a variable has the host's addresses", async (lab) => {
    await expectEnv(lab, { env: [fieldRefEnv('HOSTS', 'status.hostIPs')] }, [/^HOSTS=[\da-f.:,]+$/]);
  }),
  check("a variable has the pod's UID", async (lab) => {
    await expectEnv(lab, { env: [fieldRefEnv('ID', 'metadata.uid')] }, [/^ID=[\da-f-]{36}$/]);
  }),
  check("variables have the pod's name, namespace and address", async (lab) => {
    const env = [
      fieldRefEnv('NAME', 'metadata.name'),
      fieldRefEnv('SPACE', 'metadata.namespace'),
      fieldRefEnv('IP', 'status.podIP'),
    ];
    await expectEnv(lab, { env }, ['NAME=pod', `SPACE=${lab.id}`, /^IP=[\da-f.:]+$/]);
  }),
  check('variables can be used in later ones', async (lab) => {
    const env = [
      { name: 'FOO', value: 'foo' },
      { name: 'BAR', value: 'bar' },
      { name: 'BOTH', value: '$(FOO);;$(BAR)' },
    ];
    await expectEnv(lab, { env }, ['BOTH=foo;;bar']);
  }),
  check('variables can be used in arguments', async (lab) => {
    const env = [{ name: 'FOO', value: 'foo' }];
    expect(
      await runInPod(lab, ['echo'], { container: { env, args: ['$(FOO)', '$$(FOO)'] } }),
      'foo $(FOO)\n',
    );
  }),
  check('variables can be used in the command', async (lab) => {
    expect(
      await runInPod(lab, ['echo', 'a $(FOO)'], { container: { env: [{ name: 'FOO', value: 'foo' }] } }),
      'a foo\n',
    );
  }),
  check('containers know the Services of their namespace', async (lab) => {
    const spec = { ports: [{ port: 8_765, targetPort: 8_080 }], selector: { app: 'none' } };
    const service = await lab.create('services', { metadata: { name: 'fooservice' }, spec });
    const ip = fieldAt(service, 'spec.clusterIP');
    // Wait for the new Service to reach the kubelet's cache.
    await lab.sleep(1_000);
    await expectEnv(lab, {}, [
      `FOOSERVICE_SERVICE_HOST=${ip}`,
      'FOOSERVICE_SERVICE_PORT=8765',
      `FOOSERVICE_PORT=tcp://${ip}:8765`,
      `FOOSERVICE_PORT_8765_TCP=tcp://${ip}:8765`,
      'FOOSERVICE_PORT_8765_TCP_PROTO=tcp',
      'FOOSERVICE_PORT_8765_TCP_PORT=8765',
      `FOOSERVICE_PORT_8765_TCP_ADDR=${ip}`,
    ]);
  }),
];

function terminatedStatus(state: object): object {
  return { status: { containerStatuses: [{ state: { terminated: state } }] } };
}

/** Runs a container to completion, and checks its termination message. */
async function expectTerminationMessage(
  lab: Lab,
  script: string,
  expectedMessage: string,
  extraFields: object = {},
  args: string[] = [],
) {
  const container = { ...shellContainer(script), ...extraFields, ...(args.length > 0 ? { args } : {}) };
  await startPod(lab, { container, spec: { restartPolicy: 'Never' } });
  const pod = await lab.untilMatches('pods', 'pod', terminatedStatus({ reason: /./ }));
  expect(fieldAt(pod, 'status.containerStatuses.0.state.terminated.message') ?? '', expectedMessage);
}

const fallbackToLogs = { terminationMessagePolicy: 'FallbackToLogsOnError' };

const terminationChecks: readonly ConformanceCheck[] = [
  check('a container that succeeds has no message from its log', (lab) =>
    expectTerminationMessage(lab, 'echo done', '', fallbackToLogs),
  ),
  check('a file has the termination message', (lab) =>
    expectTerminationMessage(lab, 'printf done > "$0"', 'done', { terminationMessagePath: '/dev/end-log' }, [
      '/dev/end-log',
    ]),
  ),
  check('the log has the termination message of a failure', (lab) =>
    expectTerminationMessage(lab, 'printf done; exit 1', 'done', fallbackToLogs),
  ),
  baseCheck(
    'another user than root writes a termination message',
    (lab) => {
      const securityContext = { runAsUser: 1000 };
      const script = 'printf $(id -u) > "$0"';
      return expectTerminationMessage(
        lab,
        script,
        '1000',
        { terminationMessagePath: '/dev/end-log', securityContext },
        ['/dev/end-log'],
      );
    },
    { needs: ['nodes', 'isolated containers'] },
  ),
  check('restart policies follow exit codes', async (lab) => {
    const volumeMounts = [{ name: 'lab', mountPath: '/lab' }];
    // The first run fails, the second succeeds, and the third keeps running.
    const script =
      'echo x >> "$0"; runs=$(wc -l < "$0"); test $runs = 1 && exit 1; test $runs = 2 && exit 0; sleep 3600';
    const startWithPolicy = (name: string, restartPolicy: string) =>
      startPod(lab, {
        name,
        container: { ...shellContainer(script), args: ['/lab/runs'], volumeMounts },
        spec: { restartPolicy, volumes: [{ name: 'lab', emptyDir: {} }] },
      });
    await Promise.all([
      startWithPolicy('always', 'Always'),
      startWithPolicy('onfailure', 'OnFailure'),
      startWithPolicy('never', 'Never'),
    ]);
    const podStatusPattern = (phase: string, restartCount: number) => ({
      status: { phase, containerStatuses: [{ restartCount }] },
    });
    await lab.untilMatches('pods', 'never', podStatusPattern('Failed', 0));
    await lab.untilMatches('pods', 'onfailure', podStatusPattern('Succeeded', 1));
    const running = {
      status: { phase: 'Running', containerStatuses: [{ restartCount: 2, state: { running: {} } }] },
    };
    await lab.untilMatches('pods', 'always', running, 50_000);
  }),
  check('a container that always fails can be deleted', async (lab) => {
    await startPod(lab, { container: shellContainer('exit 1') });
    await lab.untilMatches('pods', 'pod', {
      status: { containerStatuses: [{ lastState: { terminated: { exitCode: 1 } } }] },
    });
    await lab.remove('pods', 'pod');
    await lab.untilGone('pods', 'pod');
  }),
  check('a failed container tells a reason', async (lab) => {
    await startPod(lab, { container: shellContainer('exit 1'), spec: { restartPolicy: 'Never' } });
    await lab.untilMatches('pods', 'pod', terminatedStatus({ reason: 'Error', exitCode: 1 }));
  }),
  check("a container's output is its log", async (lab) => {
    const text = await runInPod(lab, ['sh', '-c', 'echo out; echo err >&2']);
    expect(text.split('\n').sort(), ['', 'err', 'out']);
  }),
];

const commandChecks: readonly ConformanceCheck[] = [
  check("args replace the image's arguments", async (lab) => {
    // busybox has no entrypoint: the first argument is the program to run.
    expect(await runInPod(lab, [], { container: { command: undefined, args: ['echo', 'args'] } }), 'args\n');
  }),
  check("a command replaces the image's", async (lab) => {
    expect(await runInPod(lab, ['echo', 'command']), 'command\n');
  }),
  check('command and args join', async (lab) => {
    expect(
      await runInPod(lab, ['echo', 'command'], { container: { args: ['and', 'args'] } }),
      'command and args\n',
    );
  }),
  check('an image runs its own program', async (lab) => {
    await startPod(lab, { container: { command: undefined }, spec: { restartPolicy: 'Never' } });
    // busybox's default command is a shell, which exits immediately without stdin.
    await lab.untilMatches('pods', 'pod', { status: { phase: 'Succeeded' } });
  }),
];

function initContainer(name: string, script: string): object {
  return { ...shellContainer(script), name };
}

const initializedCondition = (status: string, extraFields: object = {}) =>
  including({ type: 'Initialized', status, ...extraFields });

async function checkInitFailure(lab: Lab, restartPolicy: string, status: object): Promise<void> {
  const initContainers = [initContainer('first', 'exit 1'), initContainer('second', 'true')];
  await startPod(lab, { spec: { restartPolicy, initContainers } });
  const pod = await lab.untilMatches('pods', 'pod', { status });
  expect(
    fieldAt(pod, 'status.conditions'),
    initializedCondition('False', { reason: 'ContainersNotInitialized' }),
  );
  const notStartedStatus = { state: { running: absent, terminated: absent }, restartCount: 0 };
  expect(pod, { status: { containerStatuses: [notStartedStatus] } });
  expect(fieldAt(pod, 'status.initContainerStatuses.1'), notStartedStatus);
}

const initContainerChecks: readonly ConformanceCheck[] = [
  ...(['Always', 'Never'] as const).map((restartPolicy) =>
    check(`init containers run in order with restartPolicy ${restartPolicy}`, async (lab) => {
      const mainContainer = restartPolicy === 'Always' ? idleContainer : shellContainer('true');
      const spec = {
        restartPolicy,
        initContainers: [initContainer('first', 'true'), initContainer('second', 'true')],
      };
      await startPod(lab, { container: mainContainer, spec });
      const completedStatus = { state: { terminated: { exitCode: 0 } } };
      const phase = restartPolicy === 'Always' ? 'Running' : 'Succeeded';
      const pod = await lab.untilMatches('pods', 'pod', {
        status: { phase, initContainerStatuses: [completedStatus, completedStatus] },
      });
      expect(fieldAt(pod, 'status.conditions'), initializedCondition('True'));
      const finishTimes = [0, 1].map((index) =>
        String(fieldAt(pod, `status.initContainerStatuses.${index}.state.terminated.finishedAt`)),
      );
      expect(finishTimes, [...finishTimes].sort(), 'the order of their ends');
    }),
  ),
  check('a failed init container fails a pod that is never restarted', (lab) =>
    checkInitFailure(lab, 'Never', { phase: 'Failed' }),
  ),
  check('a failed init container is restarted and holds the others back', (lab) =>
    checkInitFailure(lab, 'Always', {
      phase: 'Pending',
      initContainerStatuses: (list: unknown) => Number(fieldAt(list, '0.restartCount')) > 1,
    }),
  ),
];

const ephemeralContainer = (name: string) => ({ name, image: busybox, command: ['sleep', '3600'] });

async function addEphemeralContainer(lab: Lab, name: string): Promise<void> {
  const spec = { ephemeralContainers: [ephemeralContainer(name)] };
  await lab.patch('pods', 'pod', { spec }, { sub: 'ephemeralcontainers', type: 'strategic' });
  const running = (list: unknown) => including({ name, state: { running: {} } })(list);
  await lab.untilMatches('pods', 'pod', { status: { ephemeralContainerStatuses: running } });
}

const runningPodChecks: readonly ConformanceCheck[] = [
  check('a running pod gets an ephemeral container', async (lab) => {
    await startPod(lab);
    await untilRunning(lab);
    await addEphemeralContainer(lab, 'debug');
    expect(await exec(lab, ['echo', 'hello']), { out: 'hello\n', status: { status: 'Success' } });
  }),
  check('a running pod gets a second ephemeral container', async (lab) => {
    await startPod(lab);
    await untilRunning(lab);
    await addEphemeralContainer(lab, 'debug');
    await addEphemeralContainer(lab, 'more');
    const { spec } = await lab.read('pods', 'pod');
    for (const name of ['debug', 'more']) expect(fieldAt(spec, 'ephemeralContainers'), including({ name }));
  }),
  check('a command runs over a WebSocket', async (lab) => {
    await startPod(lab);
    await untilRunning(lab);
    const result = await exec(lab, ['sh', '-c', 'echo out; echo error >&2; exit 3']);
    expect(result, {
      out: 'out\n',
      error: 'error\n',
      status: { status: 'Failure', reason: 'NonZeroExitCode' },
    });
  }),
  check('the log is cut as asked', async (lab) => {
    await runInPod(lab, ['sh', '-c', 'echo one; echo two; echo three']);
    expect(await readLog(lab, 'pod', { tailLines: 1 }), 'three\n');
    expect(await readLog(lab, 'pod', { limitBytes: 5 }), 'one\nt');
    expect(
      await readLog(lab, 'pod', { tailLines: 1, timestamps: 'true' }),
      /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+) three\n$/,
    );
    await lab.sleep(1_500);
    expect(await readLog(lab, 'pod', { sinceSeconds: 1 }), '');
  }),
  check('a deadline that is set later ends a running pod', async (lab) => {
    await startPod(lab);
    await untilRunning(lab);
    await lab.patch('pods', 'pod', { spec: { activeDeadlineSeconds: 1 } });
    await lab.untilMatches('pods', 'pod', { status: { phase: 'Failed', reason: 'DeadlineExceeded' } });
  }),
  check('a pod tells its host address', async (lab) => {
    await startPod(lab);
    await lab.untilMatches('pods', 'pod', { status: { hostIP: /^[\da-f.:]+$/ } });
  }),
  baseCheck('a pod with equal requests and limits is Guaranteed', async (lab) => {
    const guaranteedResources = { resources: { requests: resources.requests, limits: resources.requests } };
    expect(await createUnscheduledPod(lab, { container: guaranteedResources }), {
      status: { qosClass: 'Guaranteed' },
    });
  }),
];

export const containerChecks: readonly ConformanceCheck[] = [
  ...envSourceChecks,
  ...downwardApiChecks,
  ...terminationChecks,
  ...commandChecks,
  ...initContainerChecks,
  ...runningPodChecks,
];
