import assert from 'node:assert/strict';
import { listHostDevices } from '../../../src/runtime/namespace/host/host.adapter.js';
import type { Behaviour } from '../behaviour.js';
import { scriptContainer, TestPod } from '../harness.js';
import { refusedByProcess } from '../refusals.js';

const neverRestart = { restartPolicy: 'Never' };
const createPod = TestPod.create;
const hostProcessReason = 'a container is an ordinary host process';

/**
 * Tests of the state in which a container's processes start, and of how they exit. `unsupportedBy` lists the
 * container runtimes that skip a test, with the reason.
 */
export const processBehaviours: readonly Behaviour[] = [
  {
    name: 'a workingDir is created, and no shell interprets its name',
    unsupportedBy: { process: 'it must exist on the host' },
    run: async (node) => {
      const unusualPath = "/a\"b 'c' `id` $(id -u)";
      const unusualPathPod = createPod(node, 'odd-folder', {
        ...neverRestart,
        containers: [scriptContainer('pwd', { workingDir: unusualPath })],
      });
      const invalidPathPod = createPod(node, 'no-folder', {
        ...neverRestart,
        containers: [
          scriptContainer('pwd', { workingDir: '/proc/no$(id -u)', securityContext: { runAsUser: 1000 } }),
        ],
      });
      assert.equal(await unusualPathPod.output(), `${unusualPath}\n`);
      const { reason, message = '' } = await invalidPathPod.untilTerminated();
      assert.equal(reason, 'StartError');
      // A root shell would have expanded `no$(id -u)` to `no0`.
      assert.doesNotMatch(message, /no0/);
    },
  },
  {
    name: 'a container’s environment variables do not affect programs outside it',
    unsupportedBy: { process: hostProcessReason },
    run: async (node) => {
      const env = [{ name: 'LD_PRELOAD', value: '/no/library.so' }];
      const pod = createPod(node, 'preload', {
        containers: [{ name: 'main', command: ['sleep', '60'], env }],
      });
      await pod.untilReady();
      const lines = (await pod.exec('echo', 'hi')).trim().split('\n');
      // Only `echo` itself may warn about the missing library, which it does if it is dynamically linked.
      assert.deepEqual(
        lines.filter((line) => !line.includes('library.so')),
        ['hi'],
      );
      assert.ok(lines.length <= 2, lines.join('\n'));
    },
  },
  {
    name: 'a process starts with three file descriptors, umask 022, and no ignored or blocked signals',
    unsupportedBy: { process: hostProcessReason },
    run: async (node) => {
      const checkScript = 'ls /proc/self/fd; umask; stat -c %a /; grep -E "^Sig(Ign|Blk)" /proc/self/status';
      // The fourth descriptor is the folder that `ls` reads.
      const expectedOutput = /^0\n1\n2\n3\n0022\n755\nSigBlk:\s+0+\nSigIgn:\s+0+[04]\n/;
      const pod = createPod(node, 'start-state', {
        containers: [scriptContainer(`${checkScript}; exec sleep 60`)],
      });
      assert.match(await pod.untilLogged('SigIgn'), expectedOutput);
      await pod.untilReady();
      assert.match(await pod.exec('sh', '-c', checkScript), expectedOutput);
    },
  },
  {
    name: 'a process that a command leaves in the background keeps running; a command that times out is killed',
    run: async (node) => {
      const pod = createPod(node, 'background', { containers: [scriptContainer('exec sleep 60')] });
      await pod.untilReady();
      // Unique durations identify the two processes, because /proc may list those of other tests.
      const [keptSeconds, killedSeconds] = [`771.${process.pid}`, `772.${process.pid}`];
      const session = await pod.startExec(['sh', '-c', `sleep ${keptSeconds} >/dev/null 2>&1 &`]);
      assert.equal(await session.exited, 0);
      session.close();
      // containerd kills only the command's own process, not its process group.
      const slowExec = await node.kubelet.runtime.ExecSync(
        await pod.containerId(),
        node.runtimeName === 'cri' ? ['sleep', killedSeconds] : ['sh', '-c', `sleep ${killedSeconds}; :`],
        1_000,
      );
      assert.ok(slowExec.timedOut);
      const commands = await pod.exec(
        'sh',
        '-c',
        "cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' '\\n' | grep ^77",
      );
      assert.ok(commands.includes(keptSeconds) && !commands.includes(killedSeconds), commands);
    },
  },
  {
    name: 'a process that a hook leaves in the background can keep writing',
    run: async (node) => {
      const inData = (script: string) => ['sh', '-c', `cd "$0"; ${script}`, '/data'];
      const postStart = { exec: { command: inData('(sleep 1; echo late && touch late) &') } };
      const command = inData('until [ -e late ]; do sleep 0.05; done; echo written; exec sleep 60');
      const volumeMounts = [{ name: 'data', mountPath: '/data' }];
      await createPod(node, 'hook-child', {
        volumes: [{ name: 'data', emptyDir: {} }],
        containers: [{ name: 'main', command, volumeMounts, lifecycle: { postStart } }],
      }).untilLogged('written');
    },
  },
  {
    name: 'a container can close its terminal and open it again',
    unsupportedBy: { process: hostProcessReason },
    run: async (node) => {
      const scriptText = 'exec >/dev/null 2>&1 </dev/null; sleep 0.3; echo again >/dev/console; sleep 0.3';
      const pod = createPod(node, 'reopened', {
        ...neverRestart,
        containers: [scriptContainer(scriptText, { tty: true })],
      });
      assert.match(await pod.output(), /^again/);
    },
  },
  {
    name: 'the log of a killed container has only its own output',
    run: async (node) => {
      const pod = createPod(node, 'killed', {
        ...neverRestart,
        containers: [scriptContainer('echo own; exec sleep 60')],
      });
      await pod.untilLogged('own');
      await pod.untilReady();
      await node.kubelet.runtime.StopContainer(await pod.containerId(), 0);
      assert.equal((await pod.untilTerminated()).exitCode, 137);
      assert.equal(await pod.log(), 'own\n');
    },
  },
  {
    name: 'each container has its own /dev; a privileged container has the host’s devices',
    ...refusedByProcess('privileged', { securityContext: { privileged: true } }),
    run: async (node) => {
      const devices = (await listHostDevices()).filter((path) => /tun|fuse|kmsg/.test(path));
      const checkScript = `for at in /dev/left ${devices.join(' ')}; do test -e $at && echo $at; done; true`;
      const pod = createPod(node, 'own-dev', {
        ...neverRestart,
        initContainers: [{ ...scriptContainer('echo x >/dev/left'), name: 'first' }],
        containers: [
          scriptContainer(checkScript),
          { ...scriptContainer(checkScript, { securityContext: { privileged: true } }), name: 'all' },
        ],
      });
      assert.equal(await pod.output(), '');
      assert.equal(await pod.output('all'), devices.map((path) => `${path}\n`).join(''));
    },
  },
  {
    name: 'every user can listen on ports below 1024 and use ping',
    unsupportedBy: { process: hostProcessReason },
    run: async (node) => {
      const program = `require('net').createServer().listen(80, () => {
        process.stdout.write(require('fs').readFileSync('/proc/sys/net/ipv4/ping_group_range'));
        process.exit();
      })`;
      const containers = [{ name: 'main', image: 'node', args: ['-e', program] }];
      const pod = createPod(node, 'low-port', {
        ...neverRestart,
        securityContext: { runAsUser: 1000 },
        containers,
      });
      assert.equal(await pod.output(), '0\t2147483647\n');
    },
  },
  {
    name: 'sysctls also apply to privileged containers and can contain slashes; an invalid value fails the sandbox',
    unsupportedBy: { process: 'sysctls are refused' },
    run: async (node) => {
      const createSysctlPod = (name: string, sysctl: { name: string; value: string }) =>
        createPod(node, name, {
          ...neverRestart,
          securityContext: { sysctls: [sysctl] },
          containers: [
            scriptContainer('cat /proc/sys/kernel/shm_rmid_forced', {
              securityContext: { privileged: true },
            }),
          ],
        });
      const slashPod = createSysctlPod('sysctl-slash', { name: 'kernel/shm_rmid_forced', value: '1' });
      const invalidPod = createSysctlPod('sysctl-wrong', { name: 'net.ipv4.tcp_syncookies', value: 'on' });
      assert.equal(await slashPod.output(), '1\n');
      const isSandboxFailure = (event: string) =>
        /^FailedCreatePodSandBox .*tcp_syncookies: invalid argument/.test(event);
      await invalidPod.until('refused', () => invalidPod.events().some(isSandboxFailure));
    },
  },
  {
    name: 'an unknown capability is ignored',
    ...refusedByProcess('capabilities', { securityContext: { capabilities: { add: ['NET_BIND'] } } }),
    run: async (node) => {
      const securityContext = { capabilities: { add: ['NET_BIND'], drop: ['NO_SUCH'] } };
      const pod = createPod(node, 'unknown-capability', {
        ...neverRestart,
        containers: [scriptContainer('echo ran', { securityContext })],
      });
      assert.equal(await pod.output(), 'ran\n');
    },
  },
];
