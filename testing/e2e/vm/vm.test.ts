// Runs kubelab with and without Docker in a virtual machine that has a typical Linux setup: cgroup v2,
// systemd and AppArmor (testing/e2e/README.md).
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { cacheFolder } from '../src/foreign-clients.js';
import { bootGuest, type Shell } from './guest.js';
import { testClusterProfile, testDesktopTerminal, testLingering, testSshSession } from './logins.js';
import { checkAppArmorProfile, checkPods, shellPrelude } from './pod-checks.js';

const scenarios = {
  compose: testRootfulDocker,
  rootless: testRootlessDocker,
  lingering: (t: Test) => testLingering(t, guest),
  ssh: (t: Test) => testSshSession(t, guest),
  desktop: (t: Test) => testDesktopTerminal(t, guest),
  apparmor: (t: Test) => testClusterProfile(t, guest),
};
const selectedScenarios = process.env.KUBELAB_SCENARIOS?.split(' ').filter(Boolean) ?? [];
if (!selectedScenarios.every((name) => Object.hasOwn(scenarios, name))) {
  throw new Error(`the scenarios are ${Object.keys(scenarios).join(', ')}`);
}

mkdirSync(cacheFolder, { recursive: true });
const workDirectory = mkdtempSync(join(cacheFolder, 'vm-run-'));
const guest = await bootGuest({ workDirectory, image: process.env.KUBELAB_IMAGE ?? 'kubelab/kubelab' });
t.teardown(async () => {
  await guest.stop();
  rmSync(workDirectory, { recursive: true, force: true });
});

const rootShell = guest.shell('root');

async function composeUp(t: Test, shell: Shell): Promise<void> {
  await shell('docker load --input image.tar; kubelab compose-file --config small.yaml docker-compose.yml');
  t.teardown(() => shell('docker compose down --volumes --timeout 1'));
  await shell('docker compose up --detach --wait --no-build || { docker compose logs; exit 1; }');
}

/** Rootful Docker, for a user in the docker group. */
async function testRootfulDocker(t: Test): Promise<void> {
  const shell = guest.shell('ann', shellPrelude('./.kubelab'));
  await composeUp(t, shell);
  t.match(await shell('./kubelab kubectl get nodes'), /node-1 +Ready/);
  // The pods below run in a restarted container, which must set up its cgroups again.
  await shell('docker compose restart node-1; until kubelab status; do sleep 1; done');
  t.equal(
    await shell('docker compose exec -T node-1 cat /proc/self/cgroup'),
    '0::/components\n',
    'docker exec and health checks still work',
  );
  await checkPods(t, shell);
  const appArmorProfile = { type: 'Localhost', localhostProfile: 'docker-default' };
  await checkAppArmorProfile(t, shell, 'docker-default', { appArmorProfile });
}

async function testRootlessDocker(t: Test): Promise<void> {
  const exportDockerHost = 'export DOCKER_HOST=unix://$XDG_RUNTIME_DIR/docker.sock';
  const shell = guest.shell('ann', `${exportDockerHost}\n${shellPrelude('./.kubelab-rootless')}`);
  await shell(`systemd-run --user --unit docker -p Delegate=yes -p Type=notify -p NotifyAccess=all \\
    -E PATH=/usr/sbin:/usr/bin /usr/share/docker.io/contrib/dockerd-rootless.sh`);
  t.teardown(() => shell('systemctl --user stop docker'));
  t.match(await shell('docker info --format "{{.SecurityOptions}}"'), 'rootless');
  await composeUp(t, shell);
  await checkPods(t, shell);
}

t.test(
  'the guest has cgroup v2, systemd and AppArmor, and no network device',
  { bail: true, timeout: 0 },
  async (t) => {
    t.equal(
      await rootShell('stat -fc %T /sys/fs/cgroup; cat /proc/1/comm; aa-enabled'),
      'cgroup2fs\nsystemd\nYes\n',
    );
    t.match(await rootShell('cat /sys/kernel/security/apparmor/profiles'), 'pasta (enforce)');
    t.equal(await rootShell('find /sys/class/net -type l ! -lname "*/virtual/*"'), '');
  },
);

for (const [name, scenario] of Object.entries(scenarios)) {
  if (selectedScenarios.length === 0 || selectedScenarios.includes(name))
    t.test(name, { timeout: 0 }, scenario);
}

t.test('AppArmor denied nothing', async (t) => {
  const kernelLog = await rootShell('dmesg');
  t.match(kernelLog, 'apparmor="STATUS"', "the kernel log has AppArmor's messages");
  t.strictSame(kernelLog.match(/apparmor="DENIED".*/g), null);
});
