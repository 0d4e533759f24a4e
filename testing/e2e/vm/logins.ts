// Runs rootless clusters without Docker, for each way in which a user can be logged in to a systemd machine.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { root } from '../src/cluster.js';
import type { Guest, Shell } from './guest.js';
import { checkAppArmorProfile, checkHostDevice, checkPods, shellPrelude } from './pod-checks.js';

const dataDirectory = './.kubelab-login';
const failoverApplication = `apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: kubelab/app
          env: [{ name: SHUTDOWN_SECONDS, value: "3" }]
          resources: { limits: { cpu: 500m, memory: 256Mi } }
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 1, timeoutSeconds: 2 }`;
const failoverScenario = `strict: true
manifests: [web.yaml]
workload: deployment/web
client: { http: "http://web:8080/", timeout: 2s }
suite: { faults: [pod-deletion], replicas: 1 }`;

/** Prints the user's cgroups with their controllers. Session numbers change with each login. */
const listCgroupsScript = `sleep 1; cd /sys/fs/cgroup/user.slice/user-$UID.slice
  find . -type d | while read -r group; do echo "$group: $(<"$group/cgroup.subtree_control")"; done |
    sed -E 's/session-[0-9]+/session/' | sort --unique`;

/** Tests `doctor`, a cluster and a failover row. `checkCluster` runs while the cluster is up. */
async function testLogin(
  t: Test,
  shell: Shell,
  { ociRuntime, checkCluster }: { ociRuntime: string; checkCluster?: () => Promise<void> },
): Promise<void> {
  t.teardown(() => shell(`[ ! -e ${dataDirectory} ] || kubelab down --wipe`));
  const cgroupsBefore = await shell(listCgroupsScript);
  const findings = await shell('kubelab doctor');
  t.match(findings, /^ok +OCI runtimes +working: crun, runc, built-in$/m);
  t.match(findings, /^ok +limits/m);

  await shell(`kubelab up --detach --config small.yaml --oci-runtime ${ociRuntime} --timings kubernetes`);
  t.equal(
    await shell(`parent=$(find /sys/fs/cgroup -name 'kubelab-*' -prune -printf '%h\\n')
      systemctl --user show --property Description,Delegate "$(basename "$parent")" | sort`),
    'Delegate=yes\nDescription=kubelab\n',
    "the cluster's cgroup is in a delegated scope",
  );
  await checkPods(t, shell);
  await checkHostDevice(t, shell, 'fuse');
  await checkCluster?.();
  await shell('kubelab down --wipe');

  const report = await shell(`echo '${failoverApplication}' >web.yaml; echo '${failoverScenario}' >row.yaml
    kubelab test --scenario row.yaml`);
  t.match(report, /^pod-deletion .* passed$/m);
  t.notMatch(report, /CPU limits/, 'the temporary cluster enforces limits');
  t.equal(await shell(listCgroupsScript), cgroupsBefore, "systemd's cgroups are as they were");
}

export async function testLingering(t: Test, guest: Guest): Promise<void> {
  await guest.shell('root')('loginctl enable-linger ann');
  t.match(await runDoctorAsService(guest), /^ok +limits/m, 'a service gets limits');
  await testLogin(t, guest.shell('ann', shellPrelude(dataDirectory)), { ociRuntime: 'built-in' });
}

export async function testSshSession(t: Test, guest: Guest): Promise<void> {
  const rootShell = guest.shell('root');
  const shell = guest.shell('ann', shellPrelude(dataDirectory));
  await rootShell('loginctl disable-linger ann');
  t.match(await runDoctorAsService(guest), /^no +limits.*\n.*enable-linger/m, 'a service needs lingering');
  const checkLogout = async () => {
    // logind stops a user's manager 10 s after the last session.
    const state = await rootShell(`ssh -q -O exit -o ControlPath=/run/ssh-ann localhost; sleep 12
      loginctl show-user ann --property State`);
    t.equal(state, 'State=closing\n', 'the user has logged out');
    t.equal(await shell('kubectl exec web -- cat /www/index.html'), 'hello\n', 'the cluster still runs');
  };
  await testLogin(t, shell, { ociRuntime: 'crun', checkCluster: checkLogout });
}

/** A desktop starts each terminal in a scope of the user's app.slice, whose folder the user owns. */
export async function testDesktopTerminal(t: Test, guest: Guest): Promise<void> {
  await guest.shell('root')('loginctl disable-linger ann');
  const terminal = 'systemd-run --user --scope --quiet --slice app.slice --expand-environment=no';
  await testLogin(t, guest.shell('ann', shellPrelude(dataDirectory, terminal)), { ociRuntime: 'runc' });
}

/** Runs the manual's commands that keep the host's AppArmor profiles away from pods. */
export async function testClusterProfile(t: Test, guest: Guest): Promise<void> {
  const manual = readFileSync(join(root, 'docs/tasks/runtimes.md'), 'utf8');
  const [, commands = ''] = /### If AppArmor confines.*?```sh\n(.*?)```/s.exec(manual) ?? [];
  const rootShell = guest.shell('root', 'sudo() { "$@"; }');
  const shell = guest.shell('ann', shellPrelude(dataDirectory));
  await rootShell(commands);
  t.teardown(() => rootShell('rm -r /usr/local/lib/kubelab'));
  await shell('kubelab up --detach --config small.yaml --timings kubernetes; kubelab image load pod-image');
  t.teardown(() => shell('kubelab down --wipe'));
  await checkAppArmorProfile(t, shell, 'kubelab');
}

/** A system service, such as a CI runner, runs outside of the user's sessions. */
function runDoctorAsService(guest: Guest): Promise<string> {
  const service = 'systemd-run --uid ann --same-dir --pipe --quiet';
  return guest.shell('root', shellPrelude(dataDirectory, service))('kubelab doctor');
}
