import type { Command, Help, Option } from 'commander';

const introduction = `# Commands

<!-- Written by \`npm run generate\`. To change a text, edit the command in cli/src. -->

This page lists all commands of \`kubelab\` with their arguments and flags. \`kubelab COMMAND --help\` prints the same information.
In a checkout, run [\`./kubelab\`](wrapper.md).
\`npm start -- FLAGS\` runs \`kubelab up FLAGS\`.
See also [which command answers which question](../start/choosing-a-command.md), and the [exit codes](exit-codes.md).
The components have [their own flags](../architecture.md#components).`;

/**
 * If a command shares at least this many flags with an earlier command, its section links there instead of
 * repeating the flags.
 */
const sharedFlagsMin = 4;

/** The rows of the flag tables that are already on the page, by command, such as `kubelab test`. */
type FlagTables = Map<string, readonly string[][]>;

/**
 * Returns docs/reference/commands.md. The program is unusable afterwards, because its output is redirected.
 */
export function renderCommandsPage(program: Command): string {
  const help = program.createHelp();
  const commandLinks = subcommandsOf(help, program).map(
    (command) => `[\`${command.name()}\`](#kubelab-${command.name()})`,
  );
  const tables: FlagTables = new Map();
  const blocks = [
    introduction,
    commandLinks.join(',\n'),
    '## Global flags',
    ...renderTable(['flag', 'meaning'], flagRows(help, program)),
    ...subcommandsOf(help, program).flatMap((command) =>
      renderSection(help, command, [program.name()], tables),
    ),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/** Returns the Markdown blocks of a command, followed by those of its subcommands. */
function renderSection(
  help: Help,
  command: Command,
  parents: readonly string[],
  tables: FlagTables,
): string[] {
  const path = [...parents, command.name()];
  const argumentRows = help
    .visibleArguments(command)
    .map((argument) => [`\`${argument.name()}\``, toMarkdown(help.argumentDescription(argument))]);
  const description = command.description();
  const notes = textAfterHelp(command);
  return [
    `${'#'.repeat(path.length)} ${path.join(' ')}`,
    `${toMarkdown(description.charAt(0).toUpperCase() + description.slice(1))}.`,
    codeBlock([help.commandUsage(command), notes].join('\n\n').trimEnd()),
    ...renderTable(['argument', 'meaning'], argumentRows),
    ...flagBlocks(path.join(' '), flagRows(help, command), tables),
    ...subcommandsOf(help, command).flatMap((subcommand) => renderSection(help, subcommand, path, tables)),
  ];
}

/** Describes a command's flags, or links to an earlier table for a shared group. Adds to `tables`. */
function flagBlocks(command: string, rows: readonly string[][], tables: FlagTables): string[] {
  const references: string[] = [];
  let remainingRows = rows;
  for (const [earlierCommand, earlierRows] of tables) {
    const sharedRows = remainingRows.filter((row) =>
      earlierRows.some((other) => other.join() === row.join()),
    );
    if (sharedRows.length < sharedFlagsMin) continue;
    remainingRows = remainingRows.filter((row) => !sharedRows.includes(row));
    const link = `[\`${earlierCommand}\`](#${earlierCommand.replaceAll(' ', '-')})`;
    references.push(`These flags work as for ${link}: ${sharedRows.map(([flag]) => flag).join(', ')}.`);
  }
  tables.set(command, remainingRows);
  return [...renderTable(['flag', 'meaning'], remainingRows), ...references];
}

function subcommandsOf(help: Help, command: Command): Command[] {
  // Omits the `help` subcommand that commander adds automatically.
  return help.visibleCommands(command).filter((subcommand) => command.commands.includes(subcommand));
}

function flagRows(help: Help, command: Command): string[][] {
  const row = (option: Option) => [`\`${option.flags}\``, toMarkdown(help.optionDescription(option))];
  return help
    .visibleOptions(command)
    .filter(({ long }) => long !== '--help')
    .map(row);
}

/** Returns the notes and examples of `addHelpText`. Commander has no getter for them; it only prints them. */
function textAfterHelp(command: Command): string {
  let text = '';
  command.configureHelp({ formatHelp: () => '' });
  command.configureOutput({
    writeOut: (part) => {
      text += part;
    },
  });
  command.outputHelp();
  return text.trim();
}

/** Returns one block, or none if there are no rows. */
function renderTable(headings: readonly string[], rows: readonly (readonly string[])[]): string[] {
  if (rows.length === 0) return [];
  const formatRow = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replace(/\s*\n\s*/g, ' ')).join(' | ')} |`;
  return [[headings, headings.map(() => '---'), ...rows].map(formatRow).join('\n')];
}

function codeBlock(text: string): string {
  return `\`\`\`\n${text}\n\`\`\``;
}

/** Escapes a help text outside of its code spans, and links the pages of docs/ that it names. */
function toMarkdown(text: string): string {
  const escapeProse = (part: string) =>
    part.replace(/[\\<*]/g, '\\$&').replace(/\bdocs\/([\w/-]+\.md)\b/g, '[$1](../$1)');
  return text
    .split(/(`[^`]*`)/)
    .map((part, index) => (index % 2 === 0 ? escapeProse(part) : part))
    .join('');
}
