import { UsageError } from '@kubelab/terminal';
import type { ActionHost } from '../actions/action-host.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';
import { parseTargets } from '../flags/targets.js';

const descriptions = {
  kill: 'kill a component with SIGKILL; it is restarted automatically',
  pause: 'pause a component with SIGSTOP: its connections stay open, but it stops responding',
  resume: 'resume a paused component',
  restart: 'stop a component and start it again',
  stop: 'stop a component until you start it',
  start: 'start a stopped component',
  renew: "renew a component's certificate and restart the component",
};

export const addKillCommand = defineControlCommand('kill');

/** The other commands that control a component's process. They take the same arguments as `kubelab kill`. */
export const otherControlCommands = (['pause', 'resume', 'restart', 'stop', 'start', 'renew'] as const).map(
  defineControlCommand,
);

function defineControlCommand(action: keyof typeof descriptions): AddCommand<ActionHost> {
  return (program, host, getDataDirectory) => {
    const command = program
      .command(action)
      .description(descriptions[action])
      .argument(
        '[component...]',
        "a component's name (node-1) or kind (apiserver), 'leader' (of etcd), or 'active scheduler'",
      )
      .option(
        '--whole-node',
        'apply to the whole node: its kubelet, kube-proxy and pods; after kill or stop, the node stays down',
        false,
      )
      .addHelpText('after', examples(`kubelab ${action} leader`, `kubelab ${action} node-2 --whole-node`))
      .action(async (targetArgs: string[], options: { wholeNode: boolean; wait?: boolean }) => {
        if (targetArgs.length === 0) throw new UsageError(missingComponentMessage(action), 2);
        const { control } = host.preloadedActions ?? (await import('../actions/faults/control.js'));
        await control(host, getDataDirectory(), { action, names: parseTargets(targetArgs), ...options });
      });
    if (action === 'kill')
      command.option('--no-wait', 'return immediately, without reporting how the cluster recovered');
  };
}

/**
 * Explains the missing argument. Users often type `kubelab stop` when they want to stop the whole cluster.
 */
function missingComponentMessage(action: string): string {
  const clusterCommand = { stop: 'down', kill: 'down', start: 'up' }[action];
  const hint = clusterCommand === undefined ? '' : `; for the whole cluster: kubelab ${clusterCommand}`;
  return `${action} needs the name of a component, for example: kubelab ${action} apiserver-0${hint}`;
}
