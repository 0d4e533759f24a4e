import { InvalidArgumentError } from 'commander';
import type { JoinOptions } from '../actions/join/join-command.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

function parseTtlMs(text: string): number {
  const [, count, unit] = /^([1-9]\d{0,3})([mh])$/.exec(text) ?? [];
  if (count === undefined)
    throw new InvalidArgumentError('expected a duration from 1m to 9999h, such as 30m or 24h.');
  return Number(count) * (unit === 'h' ? hourMs : minuteMs);
}

export const addJoinCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('join-command')
    .description('create a bootstrap token and print the `kubeadm join` command for a real Kubernetes node')
    .addOption(
      program
        .createOption('--ttl <time>', 'how long the token is valid')
        .argParser(parseTtlMs)
        .default(24 * hourMs, '24h'),
    )
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      "\nWithout Docker Compose, start the cluster with 'kubelab up --advertise-address IP'. See docs/tasks/upstream-kubelet.md.",
    )
    .addHelpText('after', examples('kubelab join-command', 'kubelab join-command --ttl 15m -o json'))
    .action(async (options: JoinOptions) => {
      const { printJoinCommand } = await import('../actions/join/join-command.js');
      await printJoinCommand(host, getDataDirectory(), options);
    });
};
