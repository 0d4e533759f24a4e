import { type Command, Help, Option } from 'commander';

/** Formats example command lines for the end of a command's help. */
export function examples(...lines: readonly string[]): string {
  return `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`;
}

/** Returns the option `-o`: text or a table for people, or JSON. */
export function outputOption<T extends 'text' | 'table'>(defaultFormat: T): Option {
  return new Option('-o, --output <format>', 'output format')
    .choices([defaultFormat, 'json'])
    .default(defaultFormat);
}

/** Removes the default value `false` of boolean flags from the help texts. */
export function withPlainHelp(program: Command): Command {
  const help = new Help();
  return program.configureHelp({
    optionDescription: (option) => help.optionDescription(option).replace(/ \(default: false\)$/, ''),
  });
}

/** After a usage error, points to the help of the command that the user meant. */
export function pointToHelp(command: Command, path: string): void {
  command.showHelpAfterError(`(see '${path} --help')`);
  for (const subcommand of command.commands) pointToHelp(subcommand, `${path} ${subcommand.name()}`);
}

/** Lists a command's flags under headings. The flags that no group names come last, under `otherTitle`. */
export function groupOptions(
  command: Command,
  groups: Readonly<Record<string, readonly string[]>>,
  otherTitle: string,
): Command {
  const formatHelp = (_: Command, help: Help): string => {
    const titleOf = (option: Option): string =>
      Object.keys(groups).find((title) => groups[title]?.includes(option.attributeName())) ?? otherTitle;
    const width = help.padWidth(command, help);
    const sections = [...Object.keys(groups), otherTitle].map((title) => {
      const items = help
        .visibleOptions(command)
        .filter((option) => titleOf(option) === title)
        .map((option) =>
          help.formatItem(help.optionTerm(option), width, help.optionDescription(option), help),
        );
      return [`${title}:`, ...items].join('\n');
    });
    return Help.prototype.formatHelp
      .call(help, command, help)
      .replace(/^Options:(\n.+)+/m, () => sections.join('\n\n'));
  };
  return command.configureHelp({ ...command.configureHelp(), formatHelp });
}
