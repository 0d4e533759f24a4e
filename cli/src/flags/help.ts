import { type Command, Help, Option } from 'commander';

/** Returns the examples below a command's help. Users can copy each line. */
export function examples(...lines: readonly string[]): string {
  return `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`;
}

/** Returns the option `-o`: text or a table for people, or JSON. */
export function outputOption<T extends 'text' | 'table'>(forPeople: T): Option {
  return new Option('-o, --output <format>', 'output format').choices([forPeople, 'json']).default(forPeople);
}

/** Removes the default value `false` of switches from the help texts. */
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

interface Section {
  readonly title: string;
  readonly commands: readonly Command[];
}

/** Lists the commands below titles. Call it after adding them, because later commands would inherit it. */
export function listInSections(program: Command, sections: readonly Section[]): void {
  const formatHelp = (_: Command, help: Help) => {
    const width = Math.max(...help.visibleCommands(program).map((command) => command.name().length));
    const row = (command: Command) => help.formatItem(command.name(), width, command.description(), help);
    const lists = sections.map(({ title, commands }) => [`${title}:`, ...commands.map(row), ''].join('\n'));
    const head = Object.assign(new Help(), { helpWidth: help.helpWidth, visibleCommands: () => [] });
    return [head.formatHelp(program, head), ...lists].join('\n');
  };
  program.configureHelp({ ...program.configureHelp(), formatHelp });
}
