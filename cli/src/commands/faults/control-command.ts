import type { ControlAction } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import type { Command } from 'commander';
import { examples } from '../../command-line/help.js';
import type { ActionHost } from '../../in-tab/action-host.js';

export function addWhich(program: Command, host: ActionHost, data: () => string): void {
  program
    .command('which')
    .description('print the name of the component that has a role')
    .argument('<target...>', 'leader, active scheduler, active controller-manager, or a kind')
    .addHelpText('after', examples('kubelab which leader', 'docker compose kill "$(kubelab which leader)"'))
    .action(async (words: string[]) => {
      const { which } = host.actions ?? (await import('./which.js'));
      await which(host, data(), targetsIn(words));
    });
}

/** Each word is a target, except that `active` belongs to the next one. */
function targetsIn(words: readonly string[]): string[] {
  return [...new Set(words.join(' ').match(/(active )?\S+/g) ?? words)];
}

const controls: readonly (readonly [ControlAction, string])[] = [
  ['kill', 'kill -9 a component; the supervisor starts it again'],
  ['pause', 'suspend a component (SIGSTOP): its connections stay open, but it does not answer'],
  ['resume', 'continue a paused component'],
  ['restart', 'stop a component and start it again'],
  ['stop', 'stop a component until you start it'],
  ['start', 'start a stopped component'],
  ['renew', 'give a component a new certificate, and restart it'],
];

export function addControl(program: Command, host: ActionHost, data: () => string): void {
  for (const [action, description] of controls) {
    const command = program
      .command(action)
      .description(description)
      .argument(
        '[component...]',
        'an instance (etcd-raft-0, node-1), a kind (apiserver), leader, or active scheduler',
      )
      .option(
        '--whole-node',
        'the whole machine of node-N: kubelet, kube-proxy and pods; kill and stop leave it down',
        false,
      )
      .addHelpText('after', examples(`kubelab ${action} leader`, `kubelab ${action} node-2 --whole-node`))
      .action(async (words: string[], options: { wholeNode: boolean; wait?: boolean }) => {
        if (words.length === 0) throw new UsageError(withoutComponent(action), 2);
        const { control } = host.actions ?? (await import('./control.js'));
        await control(host, data(), { action, names: targetsIn(words), ...options });
      });
    if (action === 'kill')
      command.option('--no-wait', 'return at once, without a report of how the cluster recovered');
  }
}

/**
 * Explains the missing argument. Users often type `kubelab stop` when they want to stop the whole cluster.
 */
function withoutComponent(action: string): string {
  const whole = { stop: 'down', kill: 'down', start: 'up' }[action];
  const hint = whole === undefined ? '' : `; for the whole cluster: kubelab ${whole}`;
  return `${action} needs the name of a component, for example: kubelab ${action} apiserver-0${hint}`;
}
