import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { Behaviour } from './behaviour.js';
import { scriptContainer, TestPod, uniqueName, world } from './harness.js';

const neverRestart = { restartPolicy: 'Never' };
const createTestPod = TestPod.create;

/**
 * Runtime suite cases (`unsupportedBy` lists the runtimes that skip a case) for the features that the node
 * provides to a pod: memory-backed volumes, hostnames, pod logs under /var/log, and a view of another
 * container's processes.
 */
export const nodeFacilities: readonly Behaviour[] = [
  {
    name: 'a Memory emptyDir has the size of its sizeLimit, or of the pod’s memory limit',
    unsupportedBy: {
      process: 'only if the kubelet may mount; otherwise a pod that exceeds sizeLimit is evicted',
    },
    run: async (node) => {
      const prefix = uniqueName('sized');
      const runWithMemoryVolume = (name: string, emptyDir: object, limits: Record<string, string>) =>
        createTestPod(node, `${prefix}-${name}`, {
          ...neverRestart,
          securityContext: { runAsUser: 1000, fsGroup: 2000 },
          volumes: [{ name: 'data', emptyDir: { medium: 'Memory', ...emptyDir } }],
          containers: [
            scriptContainer(
              'touch /data/x; stat -c %g /data/x; echo $(($(stat -f -c "%b * %S" /data) >> 20))',
              {
                volumeMounts: [{ name: 'data', mountPath: '/data' }],
                resources: { limits },
              },
            ),
          ],
        }).output();
      const outputs = await Promise.all([
        runWithMemoryVolume('volume', { sizeLimit: '100Mi' }, {}),
        runWithMemoryVolume('pod', {}, { memory: '64Mi' }),
      ]);
      // Each pod prints the group of a new file, and the volume size in MiB.
      assert.deepEqual(outputs, ['2000\n100\n', '2000\n64\n']);
      await node.deletePods();
      const isMounted = async () =>
        (await readFile('/proc/self/mountinfo', 'utf8')).includes(`uid-${prefix}-`);
      await eventually(async () => !(await isMounted()));
    },
  },
  {
    name: 'setHostnameAsFQDN and hostnameOverride set the host name',
    unsupportedBy: { process: 'only the HOSTNAME variable is set' },
    run: async (node) => {
      const createHostnamePod = (name: string, spec: object) =>
        createTestPod(node, name, {
          ...neverRestart,
          subdomain: 'db',
          containers: [scriptContainer('uname -n; tail -n 1 /etc/hosts | cut -f 2-')],
          ...spec,
        });
      const fqdnPod = createHostnamePod('fqdn', { setHostnameAsFQDN: true });
      const overridePod = createHostnamePod('overridden', { hostnameOverride: 'a.example' });
      const tooLongPod = createHostnamePod('long-fqdn', {
        setHostnameAsFQDN: true,
        hostname: 'x'.repeat(40),
      });
      const name = 'fqdn.db.default.svc.cluster.local';
      assert.equal(await fqdnPod.output(), `${name}\n${name}\tfqdn\n`);
      assert.equal(await overridePod.output(), 'a.example\na.example\n');
      await tooLongPod.until('refused', () =>
        tooLongPod.events().some((text) => /SandBox .* is too long/.test(text)),
      );
    },
  },
  {
    name: 'hostPath /var/log, /var/log/pods and /var/log/containers show the logs of the node’s pods',
    unsupportedBy: { process: 'only in arguments that begin with the mount path' },
    run: async (node) => {
      const loggingPod = createTestPod(node, 'talker', {
        containers: [scriptContainer('echo collect me; exec sleep 300')],
      });
      const volumeMounts = [{ name: 'logs', mountPath: '/var/log' }];
      const earlyReader = createTestPod(node, 'early', {
        restartPolicy: 'Never',
        volumes: [{ name: 'logs', hostPath: { path: '/var/log' } }],
        containers: [scriptContainer('ls /var/log/pods/default_early_*/main', { volumeMounts })],
      });
      assert.equal(await earlyReader.output(), '0.log\n', 'a container finds its own log when it starts');
      const logFiles = [
        '/host/pods/default_talker_uid-talker/main/0.log',
        '/var/log/pods/default_talker_*/main/0.log',
        '/containers/talker_default_main-*.log',
      ];
      const hostPathsByMount = {
        '/host': '/var/log/',
        '/var/log/pods': '/var/log/pods',
        '/containers': '/var/log/containers',
      };
      const mounts = Object.entries(hostPathsByMount).map(([mountPath, path], index) => ({
        name: `v${index}`,
        mountPath,
        path,
      }));
      const collector = createTestPod(node, 'collector', {
        volumes: mounts.map(({ name, path }) => ({ name, hostPath: { path, type: 'Directory' } })),
        containers: [
          scriptContainer('exec sleep 300', {
            volumeMounts: mounts.map(({ name, mountPath }) => ({ name, mountPath, readOnly: true })),
          }),
        ],
      });
      await collector.untilReady();
      const readLogs = () => collector.exec('sh', '-c', `cat ${logFiles.join(' ')}`);
      await eventually(async () => /^(\S+ stdout F collect me\n){3}$/.test(await readLogs()));
      assert.equal((await collector.exec('ls', '-A', '/host')).trim(), 'containers\npods');
      await loggingPod.delete(0);
      await eventually(
        async () => !(await collector.exec('ls', '/containers', '/host/pods')).includes('talker'),
      );
    },
  },
  {
    name: 'an ephemeral container sees the processes of its targetContainerName',
    run: async (node) => {
      const pod = createTestPod(node, 'debugged', {
        containers: [scriptContainer('echo up; exec sleep 7654')],
      });
      await pod.untilLogged('up');
      // A minimal Debian has no ps.
      const listProcessesScript = String.raw`ps -eo args || cat /proc/[0-9]*/cmdline | tr '\0' '\n'`;
      const debugContainer = scriptContainer(`${listProcessesScript}; echo; echo end`, {
        name: 'debug',
        image: 'busybox',
      });
      const ephemeralContainers = [{ ...debugContainer, targetContainerName: 'main' }];
      node.api.changePod(pod.name, (currentPod) => ({
        ...currentPod,
        spec: { containers: [], ...currentPod.spec, ephemeralContainers },
      }));
      assert.match(await pod.untilLogged(/^end$/m, 'debug'), /^sleep\s7654$/m);
    },
  },
];

async function eventually(condition: () => Promise<boolean>): Promise<void> {
  const deadlineMs = world.clock.monotonicMs() + 30_000;
  while (!(await condition())) {
    assert.ok(world.clock.monotonicMs() < deadlineMs, `never: ${condition}`);
    await world.timers.sleep(100);
  }
}
