import type { KindInfo } from '@kubelab/api';
import { KubectlError } from './contract.js';
import { kindsCalled } from './discovery.js';
import { ifMissing } from './errors.js';
import { eachManifest, fileFlag } from './manifests.js';
import type { Found, Session } from './session.js';

/** One object, or without a name all objects of a kind that match the selectors. */
export interface Target {
  readonly kind: KindInfo;
  readonly namespace: string | undefined;
  readonly name?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
}

export const targetUsage = '(TYPE NAME... | TYPE/NAME... | TYPE -l SELECTOR | -f FILE)';
export const targetFlags = [fileFlag, '-l, --selector=SELECTOR', '--all'];
export const listFlags = ['-A, --all-namespaces', '--field-selector=SELECTOR'];

/** Resolves `TYPE[,TYPE] [NAME...]`, `TYPE/NAME...` or the files of `-f`. */
export async function targetsOf(session: Session, words = session.args.words): Promise<Target[]> {
  const { args } = session;
  const targets: Target[] = [];
  if (args.text('filename') !== undefined) {
    if (words.length > 0)
      throw new KubectlError(
        'when paths or stdin are provided as input, you may not specify resource arguments as well',
      );
    await eachManifest(session, async ({ kind, object: { metadata } }) =>
      targets.push({ kind, namespace: metadata.namespace, name: metadata.name ?? '' }),
    );
  } else {
    const selectors = { labelSelector: args.text('selector'), fieldSelector: args.text('field-selector') };
    const namespace = args.has('all-namespaces') ? undefined : session.namespace;
    for (const [type, name] of typesAndNames(words))
      for (const kind of await kindsCalled(session, type))
        targets.push({ kind, namespace, name, ...selectors });
  }
  for (const { kind, namespace, name, labelSelector } of targets.filter(
    (target) => target.name !== undefined,
  )) {
    // A request without the name would reach all objects of the kind.
    if (name === '') throw new KubectlError('resource name may not be empty');
    if (labelSelector !== undefined || args.has('all'))
      throw new KubectlError('name cannot be provided when a selector is specified');
    if (kind.namespaced && namespace === undefined)
      throw new KubectlError('a resource cannot be retrieved by name across all namespaces');
  }
  return targets;
}

function typesAndNames(words: readonly string[]): (readonly [type: string, name: string | undefined])[] {
  const [types, ...names] = words;
  if (types === undefined)
    throw new KubectlError(
      "you must specify the type of resource, for example pods; 'kubectl api-resources' lists all",
    );
  if (!words.some((word) => word.includes('/')))
    return types
      .split(',')
      .flatMap((type) => (names.length > 0 ? names : [undefined]).map((name) => [type, name] as const));
  return words.map((word) => {
    const [type = '', name, more] = word.split('/');
    if (name !== undefined && more === undefined) return [type, name];
    throw new KubectlError('arguments in resource/name form must have a single resource and name');
  });
}

/** Reads the objects of the targets. NotFound goes to `session.errors`, unless `missing` is `ignore`. */
export async function readObjects(
  session: Session,
  targets: readonly Target[],
  missing: 'report' | 'ignore' = session.args.has('ignore-not-found') ? 'ignore' : 'report',
): Promise<Found[]> {
  const found: Found[] = [];
  await session.each(targets, async ({ kind, name, ...options }) => {
    const client = session.client.for(kind);
    const objects =
      name === undefined
        ? client.list(options).then(({ items }) => items)
        : client.get(options.namespace, name).then((object) => [object]);
    for (const object of (await (missing === 'ignore' ? objects.catch(ifMissing) : objects)) ?? [])
      found.push({ kind, object });
  });
  return found;
}

/** Reads the objects for a verb that acts on them. All objects of a kind need `--all` or a selector. */
export async function chosenObjects(
  session: Session,
  words = session.args.words,
  missing?: 'report' | 'ignore',
): Promise<Found[]> {
  const targets = await targetsOf(session, words);
  const isNarrowed = (target: Target) => target.name || target.labelSelector || target.fieldSelector;
  if (!session.args.has('all') && !targets.every(isNarrowed))
    throw new KubectlError('resource(s) were provided, but no name was specified');
  return readObjects(session, targets, missing);
}

/** Says that nothing matched, unless an error explains it. */
export function reportNothing(session: Session, targets: readonly Target[]): void {
  if (session.errors.length > 0 || session.args.has('ignore-not-found')) return;
  const isInNamespace = targets.some(({ kind, namespace }) => kind.namespaced && namespace !== undefined);
  session.warn(
    isInNamespace ? `No resources found in ${session.namespace} namespace.` : 'No resources found',
  );
}

/** Separates the words that name objects from changes such as `KEY=VALUE` and `KEY-`. */
export function objectsAndChanges(words: readonly string[]): [objects: string[], changes: string[]] {
  const isChange = (word: string) => word.includes('=') || word.endsWith('-');
  return [words.filter((word) => !isChange(word)), words.filter(isChange)];
}
