import { ApiError, findResourceByName, kinds } from '@kubelab/api';
import { completionsAfter } from '@kubelab/cli/in-tab';
import { type ApiTransport, Client } from '@kubelab/client';
import { commandNameOf, commonFlags, verbs as ownVerbs } from '@kubelab/kubectl';
import { imageNames } from '../pods/images/catalogue.js';
import type { Files } from '../pods/system/files.js';
import { Pipe } from '../pods/system/pipe.js';
import { resolvePath } from '../pods/system/task.js';
import { helpTopics } from './help.js';
import { createCliHost } from './kubelab.js';
import type { ShellEnvironment } from './session.js';
import { browserKubectlVerbs } from './verbs/index.js';

/**
 * All kubectl subcommands: those of kubelab's built-in kubectl, and those that are specific to the browser.
 */
const verbs = [...ownVerbs, ...browserKubectlVerbs];
const candidatesMax = 200;
const fileFlags = ['-f', '--filename', '--file', '>', '>>', '<'];
const flagsWithValue = /^(-[nlocs]|--(namespace|selector|output|container|as))$/;
/** The resource type that a kubectl verb implies. For example, `kubectl logs` takes a pod name. */
const impliedTypes = new Map(
  Object.entries({
    logs: 'pods',
    exec: 'pods',
    attach: 'pods',
    debug: 'pods',
    'port-forward': 'pods',
    cordon: 'nodes',
    uncordon: 'nodes',
    drain: 'nodes',
    'top pod': 'pods',
    'top node': 'nodes',
  }),
);

interface CompletionSources {
  readonly context: ShellEnvironment;
  readonly readOnlyApi: ApiTransport;
  readonly programs: readonly string[];
  readonly aliases: ReadonlyMap<string, string>;
  readonly files: Files;
  readonly env: Map<string, string>;
  readonly namespace: string;
}

/** Tab completion for the browser terminal. Returns the words that can replace the last word of the line. */
export async function complete(sources: CompletionSources, line: string): Promise<string[]> {
  const command = line.split(/[|;&(\n]/).at(-1) ?? '';
  const words = command
    .trimStart()
    .replace(/^\S+(?=\s)/, (name) => sources.aliases.get(name) ?? name)
    .split(/\s+/);
  const partialWord = words.pop() ?? '';
  const namespace = /\s(?:-n|--namespace)[= ]([\w-]+)\s/.exec(command)?.[1] ?? sources.namespace;
  const matches = (await findCandidates({ ...sources, namespace }, words, partialWord)).filter(
    (word) => word.startsWith(partialWord) && word.startsWith('-') === partialWord.startsWith('-'),
  );
  // Skips names that would need quoting: the names of files and RBAC roles can contain shell operators.
  return [...new Set(matches)]
    .filter((word) => /^[\w./:=@+-]+$/.test(word))
    .sort()
    .slice(0, candidatesMax);
}

async function findCandidates(
  sources: CompletionSources,
  [program, ...args]: readonly string[],
  partialWord: string,
): Promise<readonly string[]> {
  const previousWord = args.at(-1) ?? '';
  if (program === undefined) return sources.programs;
  if (previousWord === '-n' || previousWord === '--namespace') return listNames(sources, 'namespaces');
  if (fileFlags.includes(previousWord) && !(previousWord === '-f' && args.includes('logs')))
    return fileNames(sources, partialWord);
  if (program === 'kubectl' || program === 'k') return kubectlCandidates(sources, args, partialWord);
  if (program === 'kubelab') return kubelabCandidates(sources, args);
  if (program === 'help') return [...helpTopics.keys()];
  return ['curl', 'wget', 'nslookup'].includes(program)
    ? listNames(sources, 'services')
    : fileNames(sources, partialWord);
}

async function kubectlCandidates(
  sources: CompletionSources,
  args: readonly string[],
  partialWord: string,
): Promise<readonly string[]> {
  if (args.at(-1) === '-o') return ['json', 'name', 'wide', 'yaml'];
  if (partialWord.startsWith('--image=')) return imageNames().map((name) => `--image=${name}`);
  const words = args.filter((word, at) => !word.startsWith('-') && !flagsWithValue.test(args[at - 1] ?? ''));
  const commandPrefix = words.map((word) => `${word} `).join('');
  const verb = verbs.findLast((candidate) => commandPrefix.startsWith(`${commandNameOf(candidate)} `));
  if (partialWord.startsWith('-'))
    return [...(verb?.flags ?? []), ...commonFlags].flatMap((flag) => /--[\w-]+/.exec(flag) ?? []);
  const nextVerbWords = verbs
    .map(commandNameOf)
    .filter((title) => title.startsWith(commandPrefix))
    .flatMap((title) => title.split(' ')[words.length] ?? []);
  if (verb === undefined || nextVerbWords.length > 0) return nextVerbWords;
  const [prefix = '', name] = partialWord.split('/');
  if (name !== undefined)
    return (await listNames(sources, prefix)).map((objectName) => `${prefix}/${objectName}`);
  const type = impliedTypes.get(commandNameOf(verb)) ?? words[verb.name.split(' ').length];
  return type === undefined ? kinds.map(({ resource }) => resource) : listNames(sources, type);
}

async function kubelabCandidates(
  sources: CompletionSources,
  args: readonly string[],
): Promise<readonly string[]> {
  const { context, env } = sources;
  const silentTask = {
    env,
    stdin: Pipe.of(''),
    stdout: () => {},
    stderr: () => {},
    signal: AbortSignal.abort(),
  };
  const words = completionsAfter(createCliHost(context, context.wire.world, silentTask), args);
  const [command = ''] = args;
  if (
    words.some((word) => !word.startsWith('-')) ||
    ['exercise', 'scenario', 'verdict', 'status', 'incidents'].includes(command)
  )
    return words;
  return [
    ...words,
    ...(command === 'why'
      ? await listNames(sources, 'pods')
      : ['leader', ...Object.keys(context.components)]),
  ];
}

function fileNames(sources: CompletionSources, partialWord: string): string[] {
  const { files } = sources;
  const folder = partialWord.slice(0, partialWord.lastIndexOf('/') + 1);
  const paths = (files.list(resolvePath(sources, folder)) ?? []).map((name) => folder + name);
  return paths.map((path) => (files.read(resolvePath(sources, path)) === undefined ? `${path}/` : path));
}

async function listNames({ readOnlyApi, namespace }: CompletionSources, type: string): Promise<string[]> {
  const kind = findResourceByName(type);
  if (kind === undefined) return [];
  try {
    const { items } = await new Client(readOnlyApi)
      .for(kind)
      .list({ namespace: kind.namespaced ? namespace : undefined });
    return items.map(({ metadata }) => metadata.name);
  } catch (error) {
    // While the API is down, there is nothing to offer.
    if (error instanceof ApiError) return [];
    throw error;
  }
}
