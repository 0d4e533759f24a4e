import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { mustRun } from '../run.js';
import { type Facts, importFrom } from './facts.js';
import { collectScenarioFacts } from './scenarios.js';
import { collectSettingFacts } from './settings.js';

/** The properties of a commander argument or option that affect backward compatibility. */
interface Parameter {
  readonly required: boolean;
  readonly variadic: boolean;
  readonly defaultValue?: unknown;
  readonly argChoices?: readonly string[];
}

interface Flag extends Parameter {
  readonly long?: string;
  readonly short?: string;
  readonly optional: boolean;
  readonly mandatory: boolean;
}

interface Command {
  name(): string;
  aliases(): string[];
  readonly commands: readonly Command[];
  readonly options: readonly Flag[];
  readonly registeredArguments: readonly Parameter[];
}

const componentNames = [
  'apiserver',
  'chaos',
  'cloud-controller-manager',
  'controller-manager',
  'dashboard',
  'dns',
  'endpoint',
  'etcd-raft',
  'etcd-raft-restore',
  'history',
  'hollow-kubelet',
  'kube-proxy',
  'kubelet',
  'load-balancer',
  'scheduler',
];

/**
 * Lists the public interface of a built checkout (commands, flags, defaults and exports) without starting a
 * cluster. The result consists of facts: short statements such as "--output is -o". Compatibility tests
 * compare them with the facts of earlier releases.
 */
export async function collectDeclaredFacts(checkout: string): Promise<Facts> {
  const { createProgram } = await importFrom(checkout, 'cli/dist/src/program.js');
  const host = {
    version: '0',
    dataDirectory: '.',
    platform: 'linux',
    env: {},
    terminal: {},
    example: String,
  };
  const viewsSource = readFileSync(join(checkout, 'services/dashboard/page/src/views.ts'), 'utf8');
  const facts: Facts = {
    ...commandFacts(createProgram(host, () => undefined).program, 'kubelab'),
    'dashboard views': viewsSource.match(/(?<=path: ')[^']+/g) ?? [],
    'library exports': Object.keys(await importFrom(checkout, 'dist/library.mjs')),
    ...(await collectSettingFacts(checkout)),
    ...(await collectScenarioFacts(checkout)),
  };
  for (const component of componentNames) {
    const helpText = await mustRun(process.execPath, [join(checkout, `dist/${component}.mjs`), '--help']);
    facts[`dist/${component}.mjs`] = [
      ...(helpText.match(/(?<=^ {2})--[\w-]+/gm) ?? []),
      ...Array.from(
        helpText.matchAll(/^ {2}(--[\w-]+) .*\(default ([^\s/]+)\)$/gm),
        ([, flag, value]) => `${flag} defaults to ${value}`,
      ),
    ];
  }
  return facts;
}

function commandFacts(command: Command, commandPath: string): Facts {
  const positionals = command.registeredArguments;
  const requiredCount =
    positionals.filter(({ required }) => required).length +
    command.options.filter(({ mandatory }) => mandatory).length;
  const facts = [
    // Record upper bounds, so that a later version that requires fewer arguments still has all of these
    // facts.
    ...[0, 1, 2].filter((count) => requiredCount <= count).map((count) => `needs at most ${count} arguments`),
    ...command.aliases().map((alias) => `alias ${alias}`),
    ...positionals.flatMap((argument, index) => [
      `argument ${index + 1}`,
      ...parameterFacts(`argument ${index + 1}`, argument),
    ]),
    ...command.options.flatMap(flagFacts),
  ];
  const subcommandFacts = command.commands.map((child) =>
    commandFacts(child, `${commandPath} ${child.name()}`),
  );
  return Object.assign({ [commandPath]: facts }, ...subcommandFacts);
}

function flagFacts(flag: Flag): string[] {
  const name = flag.long ?? flag.short ?? '';
  return [
    ...(flag.required ? [] : [name]),
    ...(flag.required || flag.optional ? [`${name} VALUE`] : []),
    ...(flag.short === undefined ? [] : [`${name} is ${flag.short}`]),
    ...parameterFacts(name, flag),
  ];
}

function parameterFacts(name: string, { variadic, defaultValue, argChoices = [] }: Parameter): string[] {
  return [
    ...(variadic ? [`${name} repeats`] : []),
    ...(defaultValue ? [`${name} defaults to ${JSON.stringify(defaultValue)}`] : []),
    ...argChoices.map((choice) => `${name} accepts ${choice}`),
  ];
}
