import type { Command } from 'commander';

export function addFailoverOptions(command: Command): Command {
  return command
    .option('--only <faults>', 'run only these faults of a failover test, such as drain,power-off')
    .option(
      '--report <dir>',
      "save a failover test's report as HTML, JSON and JUnit XML, with the client's logs",
    );
}
