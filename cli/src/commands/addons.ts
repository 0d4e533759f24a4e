import { Argument, Option } from 'commander';
import {
  type AddonName,
  addonNames,
  type DisableOptions,
  type EnableOptions,
} from '../features/addons/contract.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';
import { parseDurationMs } from '../host/option-values.js';

const nameArgument = () => new Argument('<name>', 'the add-on').choices(addonNames);
const timeoutOption = () =>
  new Option('--timeout <time>', 'how long to wait, for example 90s or 10m')
    .argParser(parseDurationMs)
    .default(300_000, '5m');

export const addAddonsCommand: AddCommand = (program, host, getDataDirectory) => {
  const addons = program
    .command('addons')
    .description('run Prometheus, Grafana, a log collector or Traefik as pods in kube-system');
  addons
    .command('list')
    .description('list the add-ons, their state, and whether each has been tested with kubelab')
    .addOption(outputOption('table'))
    .addHelpText('after', examples('kubelab addons list', 'kubelab addons list -o json'))
    .action(async ({ output }: { readonly output: 'table' | 'json' }) => {
      const { listAddons } = await import('../actions/addons/list.js');
      await listAddons(host, getDataDirectory(), output);
    });
  addons
    .command('enable')
    .description('install an add-on, wait until it is ready, and print how to reach it')
    .addArgument(nameArgument())
    .option(
      '--definitions <file>',
      'for traefik: read the Gateway API CRDs from this file instead of downloading them',
    )
    .option('--no-wait', 'do not wait for the add-on to become ready')
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      examples(
        'kubelab addons enable prometheus',
        'kubelab addons enable traefik --definitions standard-install.yaml',
      ),
    )
    .action(async (name: AddonName, options: EnableOptions) => {
      const { enable } = await import('../actions/addons/enable.js');
      await enable(host, getDataDirectory(), name, options);
    });
  addons
    .command('disable')
    .description('uninstall an add-on and delete the metrics or logs that it stored')
    .addArgument(nameArgument())
    .option('--delete-routes', 'for traefik: also delete your Gateways, your routes and their CRDs', false)
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      examples('kubelab addons disable logs', 'kubelab addons disable traefik --delete-routes'),
    )
    .action(async (name: AddonName, options: DisableOptions) => {
      const { disable } = await import('../actions/addons/disable.js');
      await disable(host, getDataDirectory(), name, options);
    });
};
