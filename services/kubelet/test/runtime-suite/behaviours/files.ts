import assert from 'node:assert/strict';
import type { KubeObject } from '@kubelab/api';
import type { Behaviour } from '../behaviour.js';
import { readText, scriptContainer, type TestNode, TestPod, uniqueName, world } from '../harness.js';
import { refusedByProcess } from '../refusals.js';

const neverRestart = { restartPolicy: 'Never' };
const createPod = TestPod.create;

function putConfig(
  node: TestNode,
  kind: 'configmaps' | 'secrets',
  name: string,
  values: Record<string, string>,
): void {
  const object: KubeObject & { data: Record<string, string> } = {
    apiVersion: 'v1',
    kind: kind === 'secrets' ? 'Secret' : 'ConfigMap',
    metadata: { name, namespace: 'default' },
    data:
      kind === 'configmaps'
        ? values
        : Object.fromEntries(
            Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
          ),
  };
  node.api.put(kind, object);
}

/**
 * Tests of volumes, environment, logs, and commands in running containers. Each test runs on every container
 * runtime, except those that `unsupportedBy` lists with a reason.
 */
export const fileBehaviours: readonly Behaviour[] = [
  {
    name: 'command and args replace those of the image, whose environment stays',
    run: async (node) => {
      // The test image `greeting` sets GREETING=hello. Its entrypoint prints `image:`, that variable and the
      // args.
      const createGreetingPod = (name: string, overrides: object) =>
        createPod(node, name, {
          ...neverRestart,
          containers: [{ name: 'main', image: 'greeting', ...overrides }],
        });
      const argsPod = createGreetingPod('args', {
        args: ['a b', '$(X)', '$$(X)'],
        env: [{ name: 'X', value: 'one' }],
      });
      const commandPod = createGreetingPod('command', {
        command: ['sh', '-c', 'echo "$GREETING" $0'],
        args: ['zero'],
      });
      assert.equal(await argsPod.output(), 'image: hello a b one $(X)\n');
      assert.equal(await commandPod.output(), 'hello zero\n');
    },
  },
  {
    name: 'env: literals, references, ConfigMaps, Secrets, the downward API, names with dots',
    run: async (node) => {
      putConfig(node, 'configmaps', 'colours', { sky: 'blue' });
      putConfig(node, 'secrets', 'keys', { key: 's3cret' });
      const pod = createPod(node, 'env', {
        ...neverRestart,
        hostname: 'box',
        serviceAccountName: 'default',
        containers: [
          {
            name: 'main',
            command: ['env'],
            env: [
              { name: 'A', value: 'one' },
              { name: 'B', value: '$(A)-two' },
              { name: 'dotted.name', value: 'kept as is' },
              { name: 'SKY', valueFrom: { configMapKeyRef: { name: 'colours', key: 'sky' } } },
              { name: 'KEY', valueFrom: { secretKeyRef: { name: 'keys', key: 'key' } } },
              { name: 'NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
              { name: 'ADDRESS', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
              { name: 'CPU', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } },
            ],
            envFrom: [{ prefix: 'ALL_', configMapRef: { name: 'colours' } }],
            resources: { limits: { cpu: '2', memory: '256Mi' } },
          },
        ],
      });
      const lines = (await pod.output()).split('\n');
      for (const line of [
        'A=one',
        'B=one-two',
        'dotted.name=kept as is',
        'SKY=blue',
        'KEY=s3cret',
        'NAME=env',
        'CPU=2',
        'ALL_sky=blue',
        'HOSTNAME=box',
        `ADDRESS=${pod.apiObject?.status?.podIP}`,
      ])
        assert.ok(lines.includes(line), `${line} in ${lines.join(' ')}`);
    },
  },
  {
    name: 'emptyDir: shared by the pod’s containers, kept when they restart, deleted with the pod',
    run: async (node) => {
      const dataMount = { volumeMounts: [{ name: 'data', mountPath: '/data' }], workingDir: '/data' };
      // The first run exits, and the second run publishes the first run's file.
      const writerScript = 'mv draft file && exec sleep 60; echo written >draft';
      const pod = createPod(node, 'empty-dir', {
        volumes: [{ name: 'data', emptyDir: {} }],
        containers: [
          { ...scriptContainer(writerScript, dataMount), name: 'writer' },
          scriptContainer('until [ -s file ]; do sleep 0.05; done; cat file; exec sleep 60', dataMount),
        ],
      });
      await pod.untilLogged('written\n');
      const [sandbox] = (await node.kubelet.runtime.ListPodSandbox()).filter(
        ({ name }) => name === 'empty-dir',
      );
      const directory = sandbox?.directory ?? assert.fail('the pod has no sandbox directory');
      assert.ok(await world.disk.exists(directory), 'the pod directory exists while the pod runs');
      await pod.delete();
      for (let attempt = 0; attempt < 100 && (await world.disk.exists(directory)); attempt += 1)
        await world.timers.sleep(50);
      assert.ok(!(await world.disk.exists(directory)), 'the pod directory is deleted');
    },
  },
  {
    name: 'emptyDir of medium Memory: a tmpfs with the sticky bit, deleted when the pod has ended',
    run: async (node) => {
      const pod = createPod(node, uniqueName('in-memory'), {
        ...neverRestart,
        volumes: [{ name: 'data', emptyDir: { medium: 'Memory' } }],
        containers: [
          scriptContainer('echo kept >file && cat file && stat -f -c %T . && stat -c %a .', {
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
            workingDir: '/data',
          }),
        ],
      });
      assert.equal(await pod.output(), 'kept\ntmpfs\n1777\n');
      const volumeExists = async () =>
        (await world.disk.list('/dev/shm')).includes(`kubelab-uid-${pod.name}`);
      for (let attempt = 0; attempt < 100 && (await volumeExists()); attempt += 1)
        await world.timers.sleep(50);
      assert.ok(!(await volumeExists()), 'a finished pod holds no memory');
    },
  },
  {
    name: 'ConfigMap, Secret, downward API and projected volumes, with their modes',
    run: async (node) => {
      putConfig(node, 'configmaps', 'files', { 'a.conf': 'alpha' });
      putConfig(node, 'secrets', 'hidden', { word: 'hush' });
      const fieldRef = { fieldPath: 'metadata.labels' };
      const pod = createPod(
        node,
        'volumes',
        {
          ...neverRestart,
          volumes: [
            { name: 'config', configMap: { name: 'files' } },
            { name: 'secret', secret: { secretName: 'hidden', defaultMode: 0o400 } },
            {
              name: 'both',
              projected: { sources: [{ configMap: { name: 'files' } }, { secret: { name: 'hidden' } }] },
            },
            { name: 'about', downwardAPI: { items: [{ path: 'labels', fieldRef }] } },
          ],
          containers: [
            {
              name: 'main',
              workingDir: '/secret',
              command: ['sh', '-c', 'cat $0 $1; echo; ls $2; stat -L -c %a word; cat word'],
              args: ['/etc/conf/a.conf', '/about/labels', '/both'],
              volumeMounts: [
                { name: 'config', mountPath: '/etc/conf' },
                { name: 'secret', mountPath: '/secret' },
                { name: 'both', mountPath: '/both' },
                { name: 'about', mountPath: '/about' },
              ],
            },
          ],
        },
        { labels: { app: 'web' } },
      );
      const text = await pod.output();
      assert.match(text, /^alphaapp="web"\n*a\.conf\nword\n400\nhush$/);
    },
  },
  {
    name: 'hostPath / shows the node’s files and its extraMounts, but not the machine’s files',
    unsupportedBy: { process: 'containers use the host’s file system' },
    run: async (node) => {
      await world.disk.makeDirectory(`${node.directory}/shared`);
      await world.disk.writeFileAtomic(`${node.directory}/shared/file`, 'shared\n');
      const script = `cd /host; cat mnt/shared/file; touch mnt/shared/new 2>/dev/null || echo read-only
        ls -A home; ls -A tmp; ls var/log; test -c dev/null && test -e /dev/null && echo devices`;
      const volumeMounts = [
        { name: 'root', mountPath: '/host' },
        { name: 'dev', mountPath: '/dev' },
      ];
      const pod = createPod(node, 'node-root', {
        ...neverRestart,
        volumes: [
          { name: 'root', hostPath: { path: '/' } },
          { name: 'dev', hostPath: { path: '/dev' } },
        ],
        containers: [scriptContainer(script, { volumeMounts })],
      });
      assert.equal(await pod.output(), 'shared\nread-only\ncontainers\npods\ndevices\n');
    },
  },
  {
    name: 'hostPath, and subPath of a volume',
    run: async (node) => {
      const hostDirectory = `${node.directory}/host`;
      await world.disk.makeDirectory(`${hostDirectory}/below/deep`);
      await world.disk.writeFileAtomic(`${hostDirectory}/below/deep/file`, 'from the host');
      const pod = createPod(node, 'host-path', {
        ...neverRestart,
        volumes: [{ name: 'host', hostPath: { path: hostDirectory, type: 'Directory' } }],
        containers: [
          {
            name: 'main',
            command: ['cp', '/deep/file', '/all/answer'],
            volumeMounts: [
              { name: 'host', mountPath: '/deep', subPath: 'below/deep' },
              { name: 'host', mountPath: '/all' },
            ],
          },
        ],
      });
      assert.equal((await pod.untilTerminated()).exitCode, 0);
      assert.equal(
        new TextDecoder().decode(await world.disk.readFile(`${hostDirectory}/answer`)),
        'from the host',
      );
    },
  },
  {
    name: 'a subPath cannot leave its volume through a link',
    run: async (node) => {
      const outsideDirectory = `${node.directory}/not-the-pods`;
      await world.disk.makeDirectory(outsideDirectory);
      const mount = { name: 'data', mountPath: '/data' };
      const pod = createPod(node, 'sub-path-link', {
        volumes: [{ name: 'data', emptyDir: {} }],
        initContainers: [
          { name: 'leaves', command: ['ln', '-s', outsideDirectory, '/data/out'], volumeMounts: [mount] },
          { name: 'stays', command: ['ln', '-s', '.', '/data/in'], volumeMounts: [mount] },
        ],
        containers: [
          scriptContainer('exec sleep 60', {
            volumeMounts: [{ ...mount, mountPath: '/in', subPath: 'in/new' }],
          }),
          {
            ...scriptContainer('exec sleep 60', {
              volumeMounts: [{ ...mount, mountPath: '/out', subPath: 'out/new' }],
            }),
            name: 'out',
          },
        ],
      });
      const waitingState = await pod.until(
        'refused',
        () =>
          pod.containerStatus('out')?.state?.waiting?.message !== undefined &&
          pod.containerStatus('out')?.state?.waiting,
      );
      assert.match(waitingState.message ?? '', /failed to prepare subPath .* points outside the volume/);
      await pod.until('the other container runs', () => pod.containerStatus()?.state?.running);
      assert.deepEqual(await world.disk.list(outsideDirectory), []);
      await pod.delete(0);
    },
  },
  {
    name: 'mounted paths work everywhere, also within scripts and programs',
    unsupportedBy: {
      process: 'only in arguments that begin with a mount path; KUBELAB_MOUNTS lists all mounts',
    },
    run: async (node) => {
      const pod = createPod(node, 'mounted', {
        ...neverRestart,
        volumes: [{ name: 'data', emptyDir: {} }],
        containers: [
          scriptContainer('echo here >/srv/a/b/file; cd /srv/a; cat b/file; cat /srv/a/b/../b/file', {
            volumeMounts: [{ name: 'data', mountPath: '/srv/a/b' }],
          }),
        ],
      });
      assert.equal(await pod.output(), 'here\nhere\n');
    },
  },
  {
    name: 'readOnly mounts cannot be written to',
    ...refusedByProcess(
      'readOnly for the volume "data"',
      { volumeMounts: [{ name: 'data', mountPath: '/data', readOnly: true }] },
      { volumes: [{ name: 'data', emptyDir: {} }] },
    ),
    run: async (node) => {
      const pod = createPod(node, 'read-only', {
        ...neverRestart,
        volumes: [{ name: 'data', emptyDir: {} }],
        containers: [
          scriptContainer('exec 2>&1; echo x >/data/file || echo refused; grep -c " /data " /proc/mounts', {
            volumeMounts: [{ name: 'data', mountPath: '/data', readOnly: true }],
          }),
        ],
      });
      assert.match(await pod.output(), /Read-only file system\nrefused\n1\n/);
    },
  },
  {
    name: 'the log contains all of stdout and stderr, also after the container has ended',
    run: async (node) => {
      const pod = createPod(node, 'logs', {
        ...neverRestart,
        containers: [scriptContainer('for n in 1 2 3; do echo out $n; echo err $n >&2; done; printf last')],
      });
      // stdout and stderr are separate pipes: the order is kept within each, but not between them, as in
      // Kubernetes.
      const linesOfStream = async (stream: string) =>
        (await pod.output()).match(new RegExp(`${stream} \\d`, 'g'))?.join();
      assert.equal(await linesOfStream('out'), 'out 1,out 2,out 3');
      assert.equal(await linesOfStream('err'), 'err 1,err 2,err 3');
      assert.match(await pod.output(), /last/);
      // A container that reopens /dev/stdout must not truncate its log.
      const reopeningPod = createPod(node, 'logs-again', {
        ...neverRestart,
        containers: [
          scriptContainer('echo one; echo two >/dev/stdout; echo three >>/dev/stdout; printf four'),
        ],
      });
      assert.equal(await reopeningPod.output(), 'one\ntwo\nthree\nfour');
    },
  },
  {
    name: 'exec: input, both outputs, exit code, environment, working directory',
    run: async (node) => {
      const pod = createPod(node, 'exec', {
        volumes: [{ name: 'data', emptyDir: {} }],
        containers: [
          scriptContainer('exec sleep 60', {
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
            workingDir: '/data',
            env: [
              { name: 'COLOUR', value: 'green' },
              { name: 'dotted.name', value: 'kept' },
            ],
          }),
        ],
      });
      await pod.untilReady();
      const session = await pod.startExec([
        'sh',
        '-c',
        'read line; echo "$line $COLOUR"; echo bad >&2; touch here; exit 7',
      ]);
      await session.write(new TextEncoder().encode('hello\n'));
      session.endInput();
      const [stdout, stderr] = await Promise.all([readText(session.stdout), readText(session.stderr)]);
      assert.deepEqual([stdout, stderr, await session.exited], ['hello green\n', 'bad\n', 7]);
      assert.equal(await pod.exec('ls', '/data'), 'here\n');
      assert.match(await pod.exec('env'), /^dotted\.name=kept$/m);
      const missingProgramExec = pod.startExec(['nothing-of-this-name']).then(({ exited }) => exited);
      await assert.rejects(missingProgramExec, /executable file not found in \$PATH/);
    },
  },
  {
    name: 'exec at a terminal',
    run: async (node) => {
      const pod = createPod(node, 'exec-tty', { containers: [scriptContainer('exec sleep 60')] });
      await pod.untilReady();
      const session = await pod.startExec(
        [
          'sh',
          '-c',
          'test -t 0 && test -t 1 && until /usr/bin/stty size | grep -v "^0 0"; do sleep 0.05; done; read line && echo "<$line>"; exit 3',
        ],
        true,
      );
      await session.resize({ columns: 101, rows: 33 });
      const output = readText(session.stdout);
      await session.write(new TextEncoder().encode('typed\n'));
      assert.match(await output, /\d+ \d+[\s\S]*<typed>/);
      assert.equal(await session.exited, 3);
      // A command may exit before its terminal is read. Its output must still be complete, and the stream
      // must close.
      for (let round = 0; round < 5; round += 1) {
        const shortSession = await pod.startExec(['echo', 'short'], true);
        assert.match(await readText(shortSession.stdout), /^short\r\n/);
        shortSession.close();
      }
    },
  },
  {
    name: 'attach: the container’s input and output; stdinOnce closes the input after the first client',
    run: async (node) => {
      const pod = createPod(node, 'attach', {
        ...neverRestart,
        containers: [
          scriptContainer('while read line; do echo "<$line>"; done; echo end', {
            stdin: true,
            stdinOnce: true,
          }),
        ],
      });
      await pod.untilReady();
      const containerId = await pod.containerId();
      const observer = await node.kubelet.runtime.Attach(containerId, { stdin: false });
      observer.endInput();
      const observedOutput = readText(observer.stdout);
      await world.timers.sleep(100);
      const streams = await node.kubelet.runtime.Attach(containerId, { stdin: true });
      const output = readText(streams.stdout);
      await streams.write(new TextEncoder().encode('one\ntwo\n'));
      streams.endInput();
      assert.equal(await output, '<one>\n<two>\nend\n');
      assert.equal(await observedOutput, await output, 'a client without stdin does not close the input');
      assert.equal((await pod.untilTerminated()).exitCode, 0);
    },
  },
  {
    name: 'a container at a terminal (tty)',
    run: async (node) => {
      const pod = createPod(node, 'tty', {
        ...neverRestart,
        containers: [
          scriptContainer('test -t 0 && test -t 1 && echo $TERM; exit 6', { tty: true, stdin: true }),
        ],
      });
      assert.match(await pod.output(), /xterm/);
      assert.equal((await pod.untilTerminated()).exitCode, 6);
    },
  },
];
