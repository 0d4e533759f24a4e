import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Behaviour } from '../behaviour.js';
import { scriptContainer, TestPod, world } from '../harness.js';

const neverRestart = { restartPolicy: 'Never' };
const createTestPod = TestPod.create;
const withDataVolume = { volumes: [{ name: 'data', emptyDir: {} }] };
/**
 * Mounts the data volume as the working directory, so that scripts can use relative paths. The process
 * runtime does not translate absolute mount paths inside a script.
 */
const inDataVolume = { volumeMounts: [{ name: 'data', mountPath: '/data' }], workingDir: '/data' };
const execAction = (text: string) => ({ exec: { command: ['sh', '-c', text] } });
const serverScript = (response: string, port = 8080) =>
  `require('node:http').createServer((q, r) => r.end(${JSON.stringify(response)})).listen(${port})`;

/**
 * Tests of the pod lifecycle, restarts, probes, hooks and signals. Each test runs on every container runtime,
 * except those in `unsupportedBy`.
 */
export const lifecycleBehaviours: readonly Behaviour[] = [
  {
    name: 'a pod runs, is ready, and has an address of its node’s range',
    run: async (node) => {
      const pod = createTestPod(node, 'runs', { containers: [scriptContainer('exec sleep 60')] });
      await pod.untilReady();
      assert.equal(pod.apiObject?.status?.phase, 'Running');
      assert.match(
        pod.apiObject?.status?.podIP ?? '',
        node.runtimeName === 'process' ? /^127\.95\.\d+\.\d+$/ : /^10\.95\.\d+\.\d+$/,
      );
      const conditions = pod.apiObject?.status?.conditions ?? [];
      for (const type of ['Initialized', 'Ready', 'ContainersReady'])
        assert.equal(conditions.find((condition) => condition.type === type)?.status, 'True', type);
      for (const reason of ['Pulled', 'Created', 'Started'])
        assert.ok(
          pod.events().some((event) => event.startsWith(reason)),
          reason,
        );
    },
  },
  {
    name: 'exit codes determine the status and the phase',
    run: async (node) => {
      const exitCodes = [0, 3, 255];
      // containerd records the start time late, so without the sleep `finishedAt` could be earlier than
      // `startedAt`.
      const pods = exitCodes.map((code) =>
        createTestPod(node, `exits-${code}`, {
          ...neverRestart,
          containers: [scriptContainer(`sleep 0.5; exit ${code}`)],
        }),
      );
      for (const [index, pod] of pods.entries()) {
        const { exitCode, reason, startedAt, finishedAt } = await pod.untilTerminated();
        assert.equal(exitCode, exitCodes[index]);
        assert.equal(reason, exitCode === 0 ? 'Completed' : 'Error');
        assert.ok(startedAt !== undefined && finishedAt !== undefined && startedAt <= finishedAt);
        await pod.until(
          'reached its final phase',
          () => pod.apiObject?.status?.phase === (exitCode === 0 ? 'Succeeded' : 'Failed'),
        );
      }
    },
  },
  {
    name: 'the exit code after a signal is 128 plus the signal’s number',
    run: async (node) => {
      // The script exits with 7 if its subshells exit with 137 (SIGKILL) and 139 (SIGSEGV). Kubernetes
      // unescapes `$$$$` to `$$`.
      const pod = createTestPod(node, 'signalled', {
        ...neverRestart,
        containers: [
          scriptContainer(
            "sh -c 'kill -9 $$$$'; one=$?; sh -c 'kill -SEGV $$$$'; two=$?; [ $one$two = 137139 ] && exit 7",
          ),
        ],
      });
      assert.equal((await pod.untilTerminated()).exitCode, 7);
    },
  },
  {
    name: 'restartPolicy OnFailure: until it succeeds',
    run: async (node) => {
      const pod = createTestPod(node, 'on-failure', {
        ...withDataVolume,
        restartPolicy: 'OnFailure',
        containers: [scriptContainer('echo x >>runs; [ "$(wc -l <runs)" -gt 2 ]', inDataVolume)],
      });
      await pod.until('succeeded', () => pod.apiObject?.status?.phase === 'Succeeded');
      assert.equal(pod.containerStatus()?.restartCount, 2);
    },
  },
  {
    name: 'restartPolicy Always: CrashLoopBackOff; lastState and the previous log show the run before',
    run: async (node) => {
      const pod = createTestPod(node, 'always', { containers: [scriptContainer('echo run; exit 4')] });
      await pod.until('waits', () => pod.containerStatus()?.state?.waiting?.reason === 'CrashLoopBackOff');
      await pod.until('told', () => pod.events().some((event) => event.startsWith('BackOff')));
      await pod.until('restarted', () => (pod.containerStatus()?.restartCount ?? 0) >= 1);
      assert.equal(pod.containerStatus()?.lastState?.terminated?.exitCode, 4);
      assert.equal(await pod.log('main', (pod.containerStatus()?.restartCount ?? 1) - 1), 'run\n');
      await pod.delete();
    },
  },
  {
    name: 'init containers run one after the other before all others',
    run: async (node) => {
      const makeInitContainer = (name: string, text: string) => ({
        ...scriptContainer(text, inDataVolume),
        name,
      });
      const pod = createTestPod(node, 'init', {
        ...withDataVolume,
        ...neverRestart,
        initContainers: [
          makeInitContainer('one', 'echo 1 >>order; sleep 0.2; echo 1 >>order'),
          makeInitContainer('two', 'echo 2 >>order'),
        ],
        containers: [scriptContainer('cat order', inDataVolume)],
      });
      assert.equal(await pod.output(), '1\n1\n2\n');
    },
  },
  {
    name: 'a failed init container delays the pod; with restartPolicy Never the pod fails',
    run: async (node) => {
      const pod = createTestPod(node, 'init-fails', {
        ...neverRestart,
        initContainers: [{ ...scriptContainer('exit 9'), name: 'bad' }],
        containers: [scriptContainer('echo never')],
      });
      await pod.until('failed', () => pod.apiObject?.status?.phase === 'Failed');
      assert.equal(pod.containerStatus('bad')?.state?.terminated?.exitCode, 9);
      assert.equal(pod.containerStatus()?.state?.waiting?.reason, 'PodInitializing');
    },
  },
  {
    name: 'a sidecar (restartable init container) starts before the others and ends after them',
    run: async (node) => {
      const sidecar = {
        ...scriptContainer(
          'trap "echo end >>order; exit 0" TERM; echo start >>order; while :; do sleep 0.05; done',
          inDataVolume,
        ),
        name: 'side',
        restartPolicy: 'Always',
        startupProbe: {
          ...execAction('test -s order'),
          periodSeconds: 1,
          timeoutSeconds: 10,
          failureThreshold: 60,
        },
      };
      const pod = createTestPod(node, 'sidecar', {
        ...withDataVolume,
        ...neverRestart,
        initContainers: [sidecar],
        containers: [scriptContainer('echo main >>order; cat order', inDataVolume)],
      });
      assert.equal(await pod.output(), 'start\nmain\n');
      await pod.until('succeeded', () => pod.apiObject?.status?.phase === 'Succeeded');
      assert.equal(pod.containerStatus('side')?.state?.terminated?.exitCode, 0);
    },
  },
  {
    name: 'exec probes: startup runs first, readiness sets the condition, liveness restarts',
    run: async (node) => {
      const probeTiming = { periodSeconds: 1, failureThreshold: 60 };
      const pod = createTestPod(node, 'probed', {
        ...withDataVolume,
        containers: [
          scriptContainer('sleep 0.3; touch started; exec sleep 60', {
            ...inDataVolume,
            startupProbe: { ...execAction('test -e started'), ...probeTiming },
            readinessProbe: { ...execAction('test -e ready'), ...probeTiming, failureThreshold: 1 },
            livenessProbe: {
              ...execAction('test ! -e dead'),
              periodSeconds: 1,
              failureThreshold: 1,
              terminationGracePeriodSeconds: 1,
            },
          }),
        ],
      });
      await pod.until('started', () => pod.containerStatus()?.started === true);
      assert.equal(pod.containerStatus()?.ready, false);
      await pod.exec('touch', 'ready');
      await pod.untilReady();
      await pod.exec('touch', 'dead');
      await pod.until('restarted', () => (pod.containerStatus()?.restartCount ?? 0) >= 1);
      assert.ok(pod.events().some((event) => event.startsWith('Unhealthy Liveness probe failed')));
      await pod.delete();
    },
  },
  {
    name: 'HTTP and TCP probes go to the pod’s address',
    run: async (node) => {
      const pod = createTestPod(node, 'probed-http', {
        containers: [
          {
            name: 'main',
            image: 'node',
            args: ['-e', serverScript('ok')],
            readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 },
            startupProbe: {
              tcpSocket: { port: 8080 },
              periodSeconds: 1,
              timeoutSeconds: 5,
              failureThreshold: 60,
            },
          },
        ],
      });
      await pod.untilReady();
    },
  },
  {
    name: 'postStart runs beside the container, preStop before SIGTERM',
    run: async (node) => {
      const pod = createTestPod(node, 'hooked', {
        ...withDataVolume,
        containers: [
          scriptContainer('trap "cat hooks; exit 5" TERM; while :; do sleep 0.05; done', {
            ...inDataVolume,
            lifecycle: {
              postStart: execAction('echo post >>hooks'),
              preStop: execAction('echo pre >>hooks'),
            },
          }),
        ],
      });
      await pod.untilReady();
      assert.equal(await pod.exec('cat', 'hooks'), 'post\n');
      const [finalStatus] = await pod.delete(10);
      assert.equal(finalStatus?.state?.terminated?.exitCode, 5);
    },
  },
  {
    name: 'SIGTERM goes to the container’s first process, whose exit code is reported',
    run: async (node) => {
      const pod = createTestPod(node, 'told', {
        containers: [scriptContainer('trap "exit 42" TERM; echo up; while :; do sleep 0.05; done')],
      });
      await pod.untilLogged('up');
      await pod.untilReady();
      const [finalStatus] = await pod.delete(10);
      assert.equal(finalStatus?.state?.terminated?.exitCode, 42);
    },
  },
  {
    name: 'a container that ignores SIGTERM is killed after the grace period, with all its processes',
    run: async (node) => {
      const pod = createTestPod(node, 'deaf', {
        containers: [scriptContainer('trap "" TERM; sleep 300 & echo up; while :; do sleep 0.05; done')],
      });
      await pod.untilLogged('up');
      await pod.untilReady();
      const deletedAtMs = world.clock.monotonicMs();
      // The pod is deleted with a grace period of 1 s.
      const [finalStatus] = await pod.delete(1);
      assert.equal(finalStatus?.state?.terminated?.exitCode, 137);
      assert.ok(world.clock.monotonicMs() - deletedAtMs >= 950, 'the grace period has passed');
    },
  },
  {
    name: 'the program of the image pause exits on SIGTERM',
    run: async (node) => {
      const description = readFileSync(
        new URL('../../../../../../images/pause/image.json', import.meta.url),
        'utf8',
      );
      const { entrypoint: command } = JSON.parse(description);
      const pod = createTestPod(node, 'pause', { containers: [{ name: 'main', command }] });
      await pod.untilReady();
      await pod.exec('sleep', '0.2'); // The shell installs its signal handler meanwhile.
      const [finalStatus] = await pod.delete(5);
      assert.equal(finalStatus?.state?.terminated?.exitCode, 0);
    },
  },
  {
    name: 'PID 1 receives only the signals that it handles',
    unsupportedBy: { process: 'a container is an ordinary host process' },
    run: async (node) => {
      const pod = createTestPod(node, 'pid-1', { containers: [{ name: 'main', command: ['sleep', '60'] }] });
      await pod.untilReady();
      const [finalStatus] = await pod.delete(1);
      assert.equal(finalStatus?.state?.terminated?.exitCode, 137, 'sleep(1) ignores the signal');
    },
  },
  {
    name: 'activeDeadlineSeconds ends the pod',
    run: async (node) => {
      const pod = createTestPod(node, 'late', {
        activeDeadlineSeconds: 1,
        containers: [scriptContainer('trap "exit 0" TERM; while :; do sleep 0.05; done')],
      });
      await pod.until('failed', () => pod.apiObject?.status?.phase === 'Failed');
      assert.equal(pod.apiObject?.status?.reason, 'DeadlineExceeded');
    },
  },
  {
    name: 'termination messages: from the file, or with FallbackToLogsOnError from the end of the log',
    run: async (node) => {
      const createScriptPod = (name: string, text: string, overrides = {}) =>
        createTestPod(node, name, { ...neverRestart, containers: [scriptContainer(text, overrides)] });
      const defaultPathPod = createScriptPod('message', 'echo why >/dev/termination-log; exit 1');
      const customPathPod = createScriptPod('message-elsewhere', 'echo there >/tmp/said; exit 0', {
        terminationMessagePath: '/tmp/said',
      });
      const logFallbackPod = createScriptPod('message-log', 'echo the log; exit 1', {
        terminationMessagePolicy: 'FallbackToLogsOnError',
      });
      assert.equal((await defaultPathPod.untilTerminated()).message, 'why\n');
      assert.equal((await customPathPod.untilTerminated()).message, 'there\n');
      assert.equal((await logFallbackPod.untilTerminated()).message, 'the log\n');
    },
  },
  {
    name: 'a missing program: RunContainerError with runc’s text',
    run: async (node) => {
      const pod = createTestPod(node, 'absent', {
        containers: [{ name: 'main', command: ['no-such-program'] }],
      });
      // Search all reported statuses, because CrashLoopBackOff soon replaces RunContainerError.
      const waitingState = await pod.until('waits', () =>
        pod
          .statusHistory()
          .map(({ state }) => state?.waiting)
          .find((state) => state?.reason === 'RunContainerError'),
      );
      assert.match(
        waitingState.message ?? '',
        /exec: "no-such-program": executable file not found in \$PATH/,
      );
      await pod.delete(0);
    },
  },
  {
    name: 'a missing program with restartPolicy Never: StartError, and the pod fails',
    run: async (node) => {
      const pod = createTestPod(node, 'absent-once', {
        ...neverRestart,
        containers: [{ name: 'main', command: ['no-such'] }],
      });
      const terminatedState = await pod.untilTerminated();
      assert.equal(terminatedState.exitCode, 128);
      assert.equal(terminatedState.reason, 'StartError');
      assert.match(terminatedState.message ?? '', /exec: "no-such": executable file not found/);
      await pod.until('failed', () => pod.apiObject?.status?.phase === 'Failed');
    },
  },
  {
    name: 'a missing image: ErrImagePull, then ImagePullBackOff',
    run: async (node) => {
      const pod = createTestPod(node, 'no-image', { containers: [{ name: 'main', image: 'no-such-image' }] });
      await pod.until('waits', () =>
        /ErrImagePull|ImagePullBackOff/.test(pod.containerStatus()?.state?.waiting?.reason ?? ''),
      );
      assert.equal(pod.apiObject?.status?.phase, 'Pending');
      await pod.delete(0);
    },
  },
];
