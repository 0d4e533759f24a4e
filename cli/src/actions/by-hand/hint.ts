import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { adaptQuotedCommands } from '../../cluster/data-directory.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Prints a hint. Quoted commands in it, such as 'kubelab status', get the --name or --data flag that they
 * need to target this cluster.
 */
export function printHint(host: CommandHost, { dataDirectory }: ClusterOptions, line: string): void {
  host.terminal.print(adaptQuotedCommands(host, dataDirectory, line));
}
