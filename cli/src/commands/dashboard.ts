import type { DashboardOptions } from '../actions/access/dashboard.js';
import type { AddCommand } from '../flags/add-command.js';
import { parseWholeNumber } from '../host/option-values.js';

export const addDashboardCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('dashboard')
    .description('print a one-time sign-in link for the dashboard')
    .option('--open', 'open the link in your browser', false)
    .option('--kubeconfig <file>', 'kubeconfig of a remote cluster')
    .option(
      '--port <port>',
      "HTTPS port of the remote cluster's dashboard; HTTP uses this port + 1",
      parseWholeNumber,
    )
    .action(async (options: DashboardOptions) => {
      const { printDashboardLink } = await import('../actions/access/dashboard.js');
      await printDashboardLink(host, getDataDirectory(), options);
    });
};
