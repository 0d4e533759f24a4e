import { InvalidArgumentError } from 'commander';
import type { ActionHost } from '../actions/action-host.js';
import type { IncidentsOptions } from '../actions/incidents/incidents.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples, outputOption } from '../flags/help.js';

export const addIncidentsCommand: AddCommand<ActionHost> = (program, host, getDataDirectory) => {
  program
    .command('incidents')
    .description("list incidents (failures that kubelab detected), or show one incident's timeline and cause")
    .argument('[id]', "incident number, or 'last'", parseIncidentId)
    .option(
      '--all',
      'show the whole summary and every timeline entry; without an ID, also list overload episodes',
      false,
    )
    .option(
      '-f, --follow',
      'print new timeline entries until the cluster recovers; without an ID, wait for the next incident',
      false,
    )
    .option('--save <file>', 'save the incident report as a standalone HTML file')
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab incidents',
        'kubelab incidents last',
        'kubelab incidents --follow',
        'kubelab incidents 3 --save failover.html',
      ),
    )
    .action(async (id: IncidentsOptions['id'], options: Omit<IncidentsOptions, 'id'>) => {
      const { incidents } = host.preloadedActions ?? (await import('../actions/incidents/incidents.js'));
      await incidents(host, getDataDirectory(), { ...options, id });
    });
};

function parseIncidentId(text: string): number | 'last' {
  if (text === 'last') return text;
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("expected an incident number or 'last'.");
}
