// Checks of pod networking, resource limits and AppArmor, which vm.test.ts runs inside a virtual machine.

import type { Test } from 'tap';
import type { Shell } from './guest.js';

/** Defines the shell functions that the checks use. `launcher` is a command prefix for kubelab. */
export const shellPrelude = (dataDirectory: string, launcher = '') => `export KUBELAB_DATA=${dataDirectory}
kubelab() {
  [ "$1" = test ] || set -- --data ${dataDirectory} "$@"
  ${launcher} node dist/kubelab.mjs "$@"
}
kubectl() { kubelab kubectl "$@"; }
wait_for() { kubectl wait --timeout=90s "$@" || { kubectl get pods,events; exit 1; }; }`;

function buildPod(
  name: string,
  script: string,
  containerOverrides: object = {},
  volumes: object[] = [],
): object {
  const containers = [
    { name: 'main', image: 'tools:1', command: ['sh', '-c', script], ...containerOverrides },
  ];
  const spec = { containers, volumes, restartPolicy: 'Never', terminationGracePeriodSeconds: 0 };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: name } }, spec };
}

const kubectlCreateScript = (...items: object[]) =>
  `kubectl create -f - <<'END'\n${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}\nEND`;
const waitForPhaseScript = (phase: string, name: string) =>
  `wait_for '--for=jsonpath={.status.phase}=${phase}' pod/${name}`;

const webService = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 8080, nodePort: 30080 }] },
};
const fetchWebScript = `node -e "fetch('http://127.0.0.1:30080/').then((r) => r.text()).then(console.log)"`;

/** Starts pods from an image, and checks their network, privileges, limits and CPU shares. */
export async function checkPods(t: Test, shell: Shell): Promise<void> {
  const resourceFields = (cpu: string) => ({
    resources: { requests: { cpu: '10m' }, limits: { cpu, memory: '64Mi' } },
  });
  await shell('kubelab image load pod-image');
  await shell(
    kubectlCreateScript(
      webService,
      buildPod('web', 'httpd -f -p 8080 -h /www', resourceFields('500m')),
      buildPod('greedy', 'tail /dev/zero', resourceFields('1')),
      buildPod('privileged', 'true', { securityContext: { privileged: true } }),
    ),
  );
  await shell(
    `${waitForPhaseScript('Succeeded', 'privileged')}; ${waitForPhaseScript('Failed', 'greedy')}; ${waitForPhaseScript('Running', 'web')}`,
  );
  t.match(await shell('kubectl get pod greedy'), 'OOMKilled');
  t.equal(await shell(fetchWebScript), 'hello\n\n', 'the NodePort responds');
  const cgroupValues = await shell(
    'kubectl exec web -- cat /proc/self/cgroup /sys/fs/cgroup/{memory,cpu}.max',
  );
  t.equal(cgroupValues, `0::/\n${64 * 2 ** 20}\n50000 100000\n`, 'a pod reads its own limits');
  await checkCpu(t, shell);
}

/**
 * Checks CPU limits and requests with pods that compete for the VM's single CPU. CPU time is the sum of utime
 * and stime in proc_pid_stat(5).
 */
async function checkCpu(t: Test, shell: Shell): Promise<void> {
  // The pod sleeps until SIGUSR1, and then spins. The no-op `: NAME` lets pgrep find its process.
  const buildBusyPod = (name: string, resources: object) =>
    buildPod(name, `: ${name}; trap 'while :; do :; done' USR1; sleep 3600 & wait`, { resources });
  await shell(
    kubectlCreateScript(
      buildBusyPod('small', { requests: { cpu: '100m' } }),
      buildBusyPod('large', { requests: { cpu: '800m' } }),
      buildBusyPod('capped', { requests: { cpu: '10m' }, limits: { cpu: '100m' } }),
    ),
  );
  await shell('wait_for --for=condition=Ready pod/small pod/large pod/capped');
  const measureCpuMs = async (...names: string[]) => {
    const output = await shell(`pids=$(for name in ${names.join(' ')}; do pgrep -of "^sh -c : $name;"; done)
      sample() { for pid in $pids; do awk '{ print ($14 + $15) * 10 }' /proc/$pid/stat; done; }
      for name in ${names.join(' ')}; do kubectl exec $name -- sh -c 'kill -USR1 1'; done
      sample; sleep 3; sample
      kubectl delete pod ${names.join(' ')} >/dev/null`);
    const samples = output.split('\n');
    return names.map((_, index) => Number(samples[index + names.length]) - Number(samples[index]));
  };
  const [cappedCpuMs = 0] = await measureCpuMs('capped');
  t.ok(cappedCpuMs > 150 && cappedCpuMs < 450, `a limit of 100m gives ${cappedCpuMs} ms in 3 s`);
  const [smallCpuMs = 0, largeCpuMs = 0] = await measureCpuMs('small', 'large');
  t.ok(
    largeCpuMs > 5 * smallCpuMs && largeCpuMs < 12 * smallCpuMs,
    `requests of 100m and 800m give ${smallCpuMs} and ${largeCpuMs} ms`,
  );
}

/** Checks that only a privileged pod can open `device`, a file in /dev that the cluster's user can open. */
export async function checkHostDevice(t: Test, shell: Shell, device: string): Promise<void> {
  const volumes = [
    { name: 'folder', hostPath: { path: '/dev' } },
    { name: 'file', hostPath: { path: `/dev/${device}` } },
  ];
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
  const script = `for path in /file /folder/${device}; do (true <$path && echo opened) 2>&1; done; true`;
  const buildReader = (name: string, privileged: boolean) =>
    buildPod(name, script, { volumeMounts, securityContext: { privileged } }, volumes);
  await shell(kubectlCreateScript(buildReader('allowed', true), buildReader('denied', false)));
  const readLogs = (name: string) => shell(`${waitForPhaseScript('Succeeded', name)}; kubectl logs ${name}`);
  t.match(await readLogs('allowed'), /^opened\nopened$/m, 'a privileged pod opens the device');
  t.match(await readLogs('denied'), /(.*Permission denied\n){2}$/, 'an unprivileged pod cannot');
}

/**
 * Checks a workaround in docs/tasks/troubleshooting.md for a program whose path matches one of the host's
 * AppArmor profiles. The program must run under `profile` instead.
 */
export async function checkAppArmorProfile(
  t: Test,
  shell: Shell,
  profile: string,
  securityContext: object = {},
): Promise<void> {
  const script =
    'mkdir -p /usr/bin; cp /bin/busybox /usr/bin/passt; exec -a cat /usr/bin/passt /proc/self/attr/current';
  await shell(kubectlCreateScript(buildPod('confined', script, { securityContext })));
  await shell(waitForPhaseScript('Succeeded', 'confined'));
  t.equal(await shell('kubectl logs confined'), `${profile} (enforce)\n`);
}
