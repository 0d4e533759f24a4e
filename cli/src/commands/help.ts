import type { Command, Help } from 'commander';
import { examples } from '../flags/help.js';
import type { CommandHost } from '../host/command-host.js';

type Row = readonly [usage: string, description: string];

interface Section {
  readonly title: string;
  readonly rows: readonly Row[];
}

/**
 * Returns the main commands for the short help. The Docker wrapper scripts (`./kubelab` and kubelab.cmd)
 * cannot start a cluster, so their list omits the commands that do.
 */
function overviewSections(isWrapper: boolean): Section[] {
  const lifecycleRows: Row[] = [
    ['up', 'start the cluster'],
    ['down', 'stop the cluster and keep its state'],
  ];
  const [testAppUsage, testFileUsage] = isWrapper
    ? ['scenario run --app PATH', 'scenario run FILE']
    : ['test --app PATH', 'test --scenario FILE'];
  return [
    {
      title: isWrapper ? "Run a cluster (start it with 'docker compose up')" : 'Run a cluster',
      rows: [
        ...(isWrapper ? [] : lifecycleRows),
        ['status', 'show the status of all components'],
        ['kubectl ARGS', 'run kubectl against the cluster'],
        ['services', 'list the URLs of Services, or probe one'],
        ['dashboard', 'print a sign-in link for the dashboard'],
      ],
    },
    {
      title: 'Break and observe it',
      rows: [
        ['which ROLE', 'print the component that has a role, such as leader'],
        ['kill COMPONENT', 'kill a component, such as leader or node-1'],
        ['chaos', 'inject and heal pod, node, network and disk faults'],
        ['incidents', 'explain each failure, from its cause to the recovery'],
        ['why KIND/NAME', 'explain why an object is not working'],
        ['trace', 'show the messages between components'],
        ['logs', 'print or search pod and component logs'],
      ],
    },
    {
      title: 'Test an application',
      rows: [
        [testAppUsage, 'test the failover of your manifests or Helm chart'],
        [testFileUsage, 'test with your own client, faults and limits'],
      ],
    },
  ];
}

/**
 * Adds `kubelab help`, and replaces the program's help with an overview of at most 40 lines. Call this
 * function last, because later commands would inherit the overview.
 */
export function addHelpCommand(program: Command, host: CommandHost, allCommands: readonly Section[]): void {
  const setHelpSections = (sections: readonly Section[]): Command =>
    program.configureHelp({
      ...program.configureHelp(),
      formatHelp: (_, help) => formatHelp(program, help, sections),
    });
  program
    .command('help')
    .description('show the main commands, all commands, or the help of one command')
    .argument('[command...]', 'a command, such as chaos inject')
    .option('--all', 'list all commands')
    .addHelpText('after', examples('kubelab help --all', 'kubelab help chaos inject'))
    .action((commandPath: string[], options: { all?: boolean }) => {
      if (options.all) setHelpSections(allCommands);
      commandPath.reduce(findSubcommand, program).outputHelp();
    });
  // This variable is set when the command runs in a container, through a Docker wrapper script.
  setHelpSections(overviewSections(host.env.KUBELAB_SHARED_DIRECTORY !== undefined));
}

function findSubcommand(parent: Command, name: string): Command {
  const found = parent.commands.find((command) => [command.name(), ...command.aliases()].includes(name));
  return found ?? parent.error(`error: unknown command '${name}'`);
}

function formatHelp(program: Command, help: Help, sections: readonly Section[]): string {
  const formatSection = ({ title, rows }: Section, width: number): string =>
    [`${title}:`, ...rows.map(([usage, text]) => help.formatItem(usage, width, text, help))].join('\n');
  const optionRows = help.visibleOptions(program).map((option): Row => [option.flags, option.description]);
  const usageWidth = Math.max(...sections.flatMap(({ rows }) => rows.map(([usage]) => usage.length)));
  return [
    `Usage: ${help.commandUsage(program)}`,
    help.boxWrap(program.description(), help.helpWidth ?? 80),
    ...sections.map((section) => formatSection(section, usageWidth)),
    formatSection({ title: 'Options', rows: optionRows }, help.longestOptionTermLength(program, help)),
    "'kubelab help --all' lists all commands, including labs and operator tests.\n" +
      "'kubelab help COMMAND' shows a command's flags and examples.\n",
  ].join('\n\n');
}
