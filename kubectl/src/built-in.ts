import { columns } from '@kubelab/terminal';
import { Arguments } from './arguments.js';
import { type KubectlContext, KubectlError } from './contract.js';
import { toKubectlError } from './errors.js';
import { resolveTemplate } from './printers.js';
import { commandNameOf, Session, type Verb } from './session.js';
import { verbs as ownVerbs } from './verbs/index.js';

export const commonFlags = [
  '-n, --namespace=NAME',
  '-s, --server=URL',
  '--as=USER',
  '--as-group=GROUP',
  '--request-timeout=TIME',
  '-v, --v=NUMBER',
  '-h, --help',
];

/**
 * Runs one command of kubelab's built-in kubectl, which reproduces kubectl's output and errors for users who
 * have not installed it. Returns the exit code. `extraVerbs` adds subcommands that depend on the caller's
 * environment.
 */
export async function builtInKubectl(
  baseContext: KubectlContext,
  argv: readonly string[],
  extraVerbs: readonly Verb[] = [],
): Promise<number> {
  const context = { ...baseContext, verbs: [...ownVerbs, ...extraVerbs] };
  const errors: KubectlError[] = [];
  await runCommand(context, argv, errors).catch((error: unknown) => errors.push(toKubectlError(error)));
  // kubectl words an error differently (`amongOthers`) when it reports several errors.
  for (const { text, amongOthers } of errors)
    if (text !== '') context.terminal.progress(errors.length > 1 ? amongOthers : text);
  return errors.at(-1)?.exitCode ?? 0;
}

type ContextWithVerbs = KubectlContext & { readonly verbs: readonly Verb[] };

async function runCommand(
  context: ContextWithVerbs,
  argv: readonly string[],
  errors: KubectlError[],
): Promise<void> {
  const { verbs } = context;
  const { words, remainingArgs } = splitLeadingWords(argv);
  const wantsHelp = words[0] === 'help';
  if (wantsHelp) words.shift();
  const verb = verbs.findLast(({ name }) =>
    name.split(' ').every((spellings, index) => spellings.split('|').includes(words[index] ?? '')),
  );
  // Reports `create pod` as an unknown command instead of treating `pod` as an argument.
  const isUnknownSubcommand = words.length > 1 && verbs.some(({ name }) => name.startsWith(`${verb?.name} `));
  if (verb === undefined || isUnknownSubcommand) {
    const isGroup = verbs.some((candidate) => commandNameOf(candidate).startsWith(`${words.join(' ')} `));
    if (words.length === 0 || isGroup)
      return context.terminal.print(formatCommandList(context, words.join(' ')));
    if (words[0] === 'options') return context.terminal.print(['Global flags:', ...commonFlags].join('\n  '));
    throw unknownCommandError(context, words);
  }
  const unknownFlagHint = `'${programName(context)} ${commandNameOf(verb)} --help' lists the flags of the built-in kubectl.\n${stockKubectlHint(context)}`;
  const verbArgs = words.slice(verb.name.split(' ').length);
  const args = new Arguments(
    [...verbArgs, ...remainingArgs],
    [...verb.flags, ...commonFlags],
    unknownFlagHint,
  );
  if (wantsHelp || args.isEnabled('help')) return context.terminal.print(formatVerbHelp(context, verb));
  // Unless the verb's usage has `-- COMMAND`, as in `exec`, the arguments after `--` are ordinary positional
  // arguments.
  if (!/-- [A-Z]/.test(verb.usage)) args.positionals.push(...args.command.splice(0));
  await resolveTemplate(context, args);
  const session = new Session(context, args, verb);
  await verb.run(session).finally(() => errors.push(...session.errors));
}

/**
 * Splits off the leading words, such as `get pods`, up to the first verb-specific flag. Common flags between
 * those words move to `remainingArgs`.
 */
function splitLeadingWords(argv: readonly string[]): { words: string[]; remainingArgs: string[] } {
  const [words, globalFlags, rest]: [string[], string[], string[]] = [[], [], [...argv]];
  for (let word = rest[0]; word !== undefined; word = rest[0]) {
    if (/^(-[nsv]|--v|--request-timeout|--namespace|--server|--as|--as-group)$/.test(word))
      globalFlags.push(...rest.splice(0, 2));
    else if (/^(-[nsv]|--v=|--request-timeout=|--namespace=|--server=|--as=|--as-group=)/.test(word))
      globalFlags.push(...rest.splice(0, 1));
    else if (!word.startsWith('-') || (words.length === 0 && !/^(-h|--help)$/.test(word)))
      words.push(...rest.splice(0, 1));
    else break;
  }
  return { words, remainingArgs: [...globalFlags, ...rest] };
}

function programName({ kubelabCommand }: KubectlContext): string {
  return kubelabCommand === undefined ? 'kubectl' : `${kubelabCommand} kubectl`;
}

function stockKubectlHint({ kubelabCommand }: KubectlContext): string {
  if (kubelabCommand === undefined) return 'Everything else needs stock kubectl and a real cluster.';
  return `For everything else, install kubectl (https://kubernetes.io/docs/tasks/tools/); '${kubelabCommand} env' prints the KUBECONFIG that it needs.`;
}

function unknownCommandError(
  context: ContextWithVerbs,
  [commandName, subcommandName]: readonly string[],
): KubectlError {
  const { verbs } = context;
  const subcommandTitles = verbs.map(commandNameOf).filter((title) => title.startsWith(`${commandName} `));
  const supportedCommands =
    subcommandTitles.length > 0
      ? subcommandTitles
      : new Set(verbs.map((verb) => commandNameOf(verb).split(' ')[0]));
  const typedCommand = subcommandTitles.length > 0 ? `${commandName} ${subcommandName}` : commandName;
  return new KubectlError(
    `unknown command "${typedCommand}" for the built-in kubectl, which supports: ${[...supportedCommands].join(', ')}.\n${stockKubectlHint(context)}`,
  );
}

function formatCommandList(context: ContextWithVerbs, group: string): string {
  const rows = context.verbs
    .filter(({ name }) => name.startsWith(group))
    .map((verb) => [`  ${commandNameOf(verb)}`, verb.usage]);
  return [
    context.kubelabCommand === undefined
      ? 'The built-in kubectl supports these commands:\n'
      : `kubectl is not on your PATH, so '${context.kubelabCommand} kubectl' runs the built-in kubectl. It supports these commands:\n`,
    ...columns(rows).map((line) => line.trimEnd()),
    `\n'${programName(context)} COMMAND --help' lists the flags of a command.`,
    stockKubectlHint(context),
  ].join('\n');
}

function formatVerbHelp(context: ContextWithVerbs, verb: Verb): string {
  const relatedVerbs = context.verbs.filter(
    (candidate) => candidate === verb || candidate.name.startsWith(`${verb.name} `),
  );
  const usages = relatedVerbs.map((candidate) =>
    `  ${programName(context)} ${commandNameOf(candidate)} ${candidate.usage}`.trimEnd(),
  );
  return [
    'Usage:',
    ...usages,
    '\nFlags:',
    ...[...verb.flags, ...commonFlags].map((flag) => `  ${flag}`),
  ].join('\n');
}
