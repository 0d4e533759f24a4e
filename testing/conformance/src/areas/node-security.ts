// Conformance checks for security contexts, sysctls and /etc/hosts. Each check receives a `Lab`: an API
// client with a separate namespace.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { expect } from '../match.js';
import { createUnscheduledPod, runInPod } from '../pods.js';

const check = checkFactoryFor('node');
/** These checks need a runtime that gives each container its own user, root file system and /etc. */
const needsIsolation = { needs: ['nodes', 'isolated containers'] as const };

/** Runs `id` with a security context. */
async function expectUser(
  lab: Lab,
  contextLevel: 'container' | 'spec',
  securityContext: object,
  expectedOutput: RegExp,
): Promise<void> {
  expect(await runInPod(lab, ['id'], { [contextLevel]: { securityContext } }), expectedOutput);
}

const checkIsolated = (title: string, run: (lab: Lab) => Promise<void>) => check(title, run, needsIsolation);

export const securityChecks: readonly ConformanceCheck[] = [
  checkIsolated('a container runs as user 65534', (lab) =>
    expectUser(lab, 'container', { runAsUser: 65_534 }, /uid=65534/),
  ),
  checkIsolated('a container has a user and a group', (lab) =>
    expectUser(lab, 'container', { runAsUser: 1_001, runAsGroup: 2_002 }, /uid=1001.* gid=2002/),
  ),
  checkIsolated('a pod has a user and a group', (lab) =>
    expectUser(lab, 'spec', { runAsUser: 1_001, runAsGroup: 2_002 }, /uid=1001.* gid=2002/),
  ),
  checkIsolated('an unprivileged container adds no network device', async (lab) => {
    const securityContext = { privileged: false };
    const text = await runInPod(lab, ['sh', '-c', 'ip link add lab type dummy 2>&1 || true'], {
      container: { securityContext },
    });
    expect(text, /not permitted/);
  }),
  checkIsolated('a container cannot gain privileges', async (lab) => {
    const securityContext = { runAsUser: 1_000, allowPrivilegeEscalation: false };
    const text = await runInPod(lab, ['grep', 'NoNewPrivs', '/proc/self/status'], {
      container: { securityContext },
    });
    expect(text, /NoNewPrivs:\s+1/);
  }),
  ...[true, false].map((readOnlyRootFilesystem) =>
    checkIsolated(
      `a container ${readOnlyRootFilesystem ? 'cannot' : 'can'} write to its root`,
      async (lab) => {
        const container = { securityContext: { readOnlyRootFilesystem } };
        const text = await runInPod(lab, ['sh', '-c', 'touch /lab-file && echo written || echo refused'], {
          container,
        });
        expect(text, readOnlyRootFilesystem ? /refused/ : /written/);
      },
    ),
  ),
  checkIsolated('a pod has its own kernel settings', async (lab) => {
    const securityContext = { sysctls: [{ name: 'kernel.shm_rmid_forced', value: '1' }] };
    expect(
      await runInPod(lab, ['cat', '/proc/sys/kernel/shm_rmid_forced'], { spec: { securityContext } }),
      '1\n',
    );
  }),
  check('bad names of kernel settings are refused', async (lab) => {
    const sysctls = ['foo-', 'kernel.shmmax', 'bar..'].map((name) => ({ name, value: '1' }));
    const { message } = await lab.expectRejected(
      422,
      /foo-.*bar\.\./s,
      createUnscheduledPod(lab, { spec: { securityContext: { sysctls } } }),
    );
    expect(message.includes('kernel.shmmax'), false, 'whether the good one is named');
  }),
  checkIsolated('/etc/hosts has aliases', async (lab) => {
    const hostAliases = [{ ip: '123.45.67.89', hostnames: ['foo', 'bar'] }];
    expect(
      await runInPod(lab, ['cat', '/etc/hosts'], { spec: { hostAliases } }),
      /123\.45\.67\.89\s+foo\s+bar/,
    );
  }),
  checkIsolated('/etc/hosts is written by the kubelet', async (lab) => {
    expect(await runInPod(lab, ['cat', '/etc/hosts']), /^# Kubernetes-managed hosts file/);
    const hostsFile = await runInPod(lab, ['cat', '/etc/hosts'], {
      name: 'host',
      spec: { hostNetwork: true },
    });
    expect(hostsFile.startsWith('# Kubernetes-managed hosts file.'), false, 'with hostNetwork');
  }),
];
