import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import type { Behaviour } from '../behaviour.js';
import { scriptContainer, TestPod, world } from '../harness.js';
import { refusedByProcess } from '../refusals.js';

const neverRestart = { restartPolicy: 'Never' };
const createPod = TestPod.create;
const withLocalhostProfile = {
  securityContext: { seccompProfile: { type: 'Localhost', localhostProfile: 'strict.json' } },
};

/**
 * Tests of how each container runtime protects the host: user namespaces and seccomp filters. A runtime in
 * `unsupportedBy` skips a test. A runtime in `rejectedBy` must reject the pod with a matching event.
 */
export const confinement: readonly Behaviour[] = [
  {
    name: 'hostUsers: false: root in the pod is an unprivileged host user, and owns its volumes',
    rejectedBy: {
      process: /hostUsers: false requires a user namespace/,
      cri: /hostUsers: false is not supported/,
    },
    createRejectedPod: (node, name) =>
      createPod(node, name, { hostUsers: false, containers: [scriptContainer('true')] }),
    run: async (node) => {
      const checkScript = [
        'set -e; cat /proc/self/uid_map; touch /data/new /etc/new /dev/new; chown 7:8 /data/new',
        'stat -c "%u:%g %n" /usr /data /etc/hosts /data/new',
        'echo complete; exec sleep 300',
      ];
      const createUserNamespacePod = (name: string) =>
        createPod(node, name, {
          hostUsers: false,
          volumes: [{ name: 'data', emptyDir: {} }],
          containers: [
            scriptContainer(checkScript.join('\n'), { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
          ],
        });
      const pods = [createUserNamespacePod('users-1'), createUserNamespacePod('users-2')] as const;
      const hostUidRangeStarts = new Set<string>();
      for (const pod of pods) {
        await pod.until('started or refused', () => pod.events().find((text) => /Started|Failed/.test(text)));
        // Skip the test if an event reports that the host's file system does not support ID mapping.
        if (pod.events().some((text) => /needs (idmapped mounts|overlayfs)/.test(text))) return;
        const text = await pod.untilLogged('complete');
        assert.match(text, /0:0 \/usr\n0:0 \/data\n0:0 \/etc\/hosts\n7:8 \/data\/new\n/);
        const [, rangeStart = ''] = /^ *0 +(\d+) +65536\n/.exec(text) ?? [];
        assert.ok(Number(rangeStart) >= 65_536, text);
        hostUidRangeStarts.add(rangeStart);
        assert.equal((await pod.exec('id', '-u')).trim(), '0');
        const { uid } = await stat(`${node.directory}/node/pods/uid-${pod.name}/volumes/data/new`);
        assert.equal(uid, 7, 'the volume keeps the ids of the pod');
      }
      assert.equal(hostUidRangeStarts.size, 2, 'each pod has its own range');
    },
  },
  {
    name: 'seccompProfile RuntimeDefault: system calls are filtered, and capabilities allow more of them',
    ...refusedByProcess('seccompProfile', {
      securityContext: { seccompProfile: { type: 'RuntimeDefault' } },
    }),
    run: async (node) => {
      const checkScript = 'grep -w Seccomp /proc/self/status; unshare --uts true && echo unshared; true';
      const withSeccomp = (type: string, addedCapabilities: readonly string[]) => ({
        securityContext: { seccompProfile: { type }, capabilities: { add: [...addedCapabilities] } },
      });
      const runCheckScript = (name: string, type: string, addedCapabilities: readonly string[]) =>
        createPod(node, name, {
          ...neverRestart,
          containers: [scriptContainer(checkScript, withSeccomp(type, addedCapabilities))],
        }).output();
      const [filteredOutput, adminOutput, unconfinedOutput] = await Promise.all([
        runCheckScript('filtered', 'RuntimeDefault', []),
        runCheckScript('admin', 'RuntimeDefault', ['SYS_ADMIN']),
        runCheckScript('free', 'Unconfined', ['SYS_ADMIN']),
      ]);
      // In /proc/self/status, seccomp mode 2 means filtered, and 0 means disabled.
      assert.match(filteredOutput, /Seccomp:\s+2/);
      assert.doesNotMatch(filteredOutput, /unshared/);
      assert.match(adminOutput, /Seccomp:\s+2[\s\S]*unshared/);
      const execPod = createPod(node, 'served', {
        containers: [scriptContainer('exec sleep 300', withSeccomp('RuntimeDefault', []))],
      });
      await execPod.untilReady();
      assert.match(await execPod.exec('grep', '-w', 'Seccomp', '/proc/self/status'), /Seccomp:\s+2/);
      assert.match(unconfinedOutput, /Seccomp:\s+0[\s\S]*unshared/);
    },
  },
  {
    name: 'RuntimeDefault returns ENOSYS for unknown system calls, so that programs fall back to older ones',
    ...refusedByProcess('seccompProfile', {
      securityContext: { seccompProfile: { type: 'RuntimeDefault' } },
    }),
    run: async (node) => {
      const securityContext = { seccompProfile: { type: 'RuntimeDefault' } };
      const command = ['perl', '-e', 'syscall(999); print $! + 0'];
      const pod = createPod(node, 'unknown-call', {
        ...neverRestart,
        containers: [{ name: 'main', command, securityContext }],
      });
      // 38 is ENOSYS.
      assert.equal(await pod.output(), '38');
    },
  },
  {
    name: 'a Localhost seccomp profile is loaded from the node’s file',
    rejectedBy: { process: /cannot enforce seccompProfile/ },
    createRejectedPod: (node, name) =>
      createPod(node, name, { containers: [scriptContainer('true', withLocalhostProfile)] }),
    run: async (node) => {
      // Makes mkdir fail with errno 30 (EROFS).
      const denyMkdirRule = { names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO', errnoRet: 30 };
      const profile = { defaultAction: 'SCMP_ACT_ALLOW', syscalls: [denyMkdirRule] };
      await world.disk.makeDirectory(`${node.directory}/node/seccomp`);
      await world.disk.writeFileAtomic(`${node.directory}/node/seccomp/strict.json`, JSON.stringify(profile));
      const mkdirContainer = scriptContainer('mkdir /tmp/new 2>&1; echo "code $?"', withLocalhostProfile);
      const pod = createPod(node, 'strict', { ...neverRestart, containers: [mkdirContainer] });
      assert.match(await pod.output(), /Read-only file system[\s\S]*code 1/);
    },
  },
];
