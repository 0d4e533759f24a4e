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
