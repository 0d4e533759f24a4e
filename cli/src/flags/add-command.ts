import type { Command } from 'commander';
import type { CommandHost } from '../host/command-host.js';

/**
 * Registers a subcommand of `kubelab`. `dataDirectory` returns the selected cluster's data directory.
 * `setExitCode` awaits the command's work, and uses the result as the exit code.
 */
export type AddCommand<Host = CommandHost> = (
  program: Command,
  host: Host,
  dataDirectory: () => string,
  setExitCode: (work: Promise<number>) => Promise<void>,
) => void;
