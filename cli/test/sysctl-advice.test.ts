import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { lowPortsCommand } from '@kubelab/world/helpers';
import { missingPrograms } from '@kubelab/world/needs';
import t from 'tap';

const preflightScript = fileURLToPath(
  new URL('../../../services/kubelet/assets/preflight.sh', import.meta.url),
);

t.test('the advised settings apply at once, and again after a boot', async (t) => {
  const skipReason = missingPrograms('sysctl', 'ip');
  if (skipReason !== undefined) return void t.pass(t.name, { skip: skipReason });
  const folder = t.testdir();
  /**
   * Simulates a reboot: runs a script in a new network namespace, after loading the settings from a private
   * /etc/sysctl.d.
   */
  const runAfterBoot = (script: string) => {
    const bootScript = `PATH=$PATH:/usr/sbin:/sbin
      sudo() { "$@"; }
      mount --bind "$1" /etc/sysctl.d
      sysctl -qw net.ipv4.ip_forward=0
      find /etc/sysctl.d -name '*.conf' -exec sysctl -qp {} +`;
    const command = ['sh', '-ec', `${bootScript}\n${script}`, preflightScript, folder];
    return spawnSync('unshare', ['--map-root-user', '--net', '--mount', ...command], { encoding: 'utf8' });
  };
  if (runAfterBoot('').status !== 0) return void t.pass(t.name, { skip: 'needs user namespaces' });
  const checkScript = 'sh "$0" machine-network; sysctl -n net.ipv4.ip_unprivileged_port_start';
  const [, advisedCommand] =
    /^forwarding between pods \((.*); docker/.exec(runAfterBoot(checkScript).stdout) ?? [];
  t.equal(runAfterBoot(`{ ${advisedCommand}; ${lowPortsCommand(80)}; } >&2; ${checkScript}`).stdout, '80\n');
  t.equal(runAfterBoot(checkScript).stdout, '80\n');
});
