import {
  ApiError,
  type KindInfo,
  type KubeObject,
  matchesAll,
  namespaceKind,
  parseLabelSelector,
} from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from './contract.js';
import { resolveKinds } from './discovery.js';
import { ignoreNotFound } from './errors.js';
import { fileFlag, forEachManifest, hasManifests } from './manifests.js';
import type { ObjectWithKind, Session } from './session.js';

/**
 * What a kubectl command acts on: one named object or, if `name` is absent, all objects of a kind that match
 * the selectors.
 */
export interface Target {
  readonly kind: KindInfo;
  readonly namespace: string | undefined;
  readonly name?: string | undefined;
  /**
   * The server ignores this selector when it returns a single object, so callers must check named targets
   * with isSelected().
   */
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  readonly manifest?: { readonly object: KubeObject; readonly file: string };
}

interface TargetOptions {
  /** The arguments that name the objects. Default: all positional arguments. */
  readonly objectArgs?: readonly string[];
  /** Whether a type alone stands for all its objects. Otherwise that needs `--all`. */
  readonly allowsBareType?: boolean;
  /** Whether to use the objects and labels in the `-f` files instead of reading them from the server. */
  readonly usesFileContents?: boolean;
  readonly ignoresMissing?: boolean;
  /** Set this option if the verb's `--selector` does not select its targets, as in `kubectl expose`. */
  readonly ignoresSelector?: boolean;
}

export const targetUsage = '(TYPE NAME... | TYPE/NAME... | TYPE -l SELECTOR | -f FILE)';
export const selectorFlags = [fileFlag, '-l, --selector=SELECTOR'];
export const targetFlags = [...selectorFlags, '--all'];
export const listFlags = ['-A, --all-namespaces', '--field-selector=SELECTOR'];

/** Resolves `TYPE[,TYPE] [NAME...]`, `TYPE/NAME...` or the files of `-f`. */
export async function resolveTargets(session: Session, options: TargetOptions = {}): Promise<Target[]> {
  const { args } = session;
  const { objectArgs = args.positionals } = options;
  const [labelSelector, fieldSelector] = ['selector', 'field-selector'].map(
    (flag) => (!options.ignoresSelector && args.text(flag)?.trim()) || undefined,
  );
  const hasSelector = (labelSelector ?? fieldSelector) !== undefined;
  const hasSlash = objectArgs.some((word) => word.includes('/'));
  if (hasManifests(session)) {
    if (objectArgs.length > 0)
      throw new KubectlError(
        hasSlash
          ? 'resource/name arguments cannot be provided when a path is specified'
          : 'when paths, URLs, or stdin is provided as input, you may not specify resource arguments as well',
      );
    if (fieldSelector !== undefined)
      throw new UnsupportedUsageError('--field-selector with -f, where it has no effect');
    return readFileTargets(session, labelSelector, options);
  }
  const namespace = args.isEnabled('all-namespaces') ? undefined : session.namespace;
  const targets: Target[] = [];
  for (const [type, name] of parseTypesAndNames(objectArgs))
    for (const kind of await resolveKinds(session, type))
      if (name !== undefined || !targets.some((target) => target.kind === kind))
        targets.push({ kind, namespace, name, labelSelector, fieldSelector });
  if (!hasSlash && objectArgs.length === 1) {
    if (hasSelector || options.allowsBareType || args.isEnabled('all')) return targets;
    throw new KubectlError('resource(s) were provided, but no name was specified');
  }
  if (hasSelector)
    throw new KubectlError(
      hasSlash
        ? 'selectors and the all flag cannot be used when passing resource/name arguments'
        : 'name cannot be provided when a selector is specified',
    );
  if (args.isEnabled('all')) throw new UnsupportedUsageError('--all together with a name');
  if (namespace === undefined && targets.some(({ kind }) => kind.namespaced))
    throw new KubectlError('a resource cannot be retrieved by name across all namespaces');
  for (const { name } of targets) requireName(name);
  return targets;
}

/**
 * Throws for an unsafe object name. Without a name, or with `.` or `..`, a request would reach all objects of
 * the kind, or their namespace.
 */
export function requireName(name: string | undefined): void {
  if (!name) throw new KubectlError('resource name may not be empty');
  if (/^\.\.?$/.test(name)) throw new KubectlError(`invalid resource name "${name}": [may not be '${name}']`);
}

/** Rejects `--all` combined with a selector, as kubectl does for some verbs. */
export function refuseAllWithSelector({ args }: Session): void {
  const flag = ['selector', 'field-selector'].find((name) => args.text(name) !== undefined);
  if (flag && args.isEnabled('all'))
    throw new KubectlError(`cannot set --all and --${flag} at the same time`);
}

async function readFileTargets(
  session: Session,
  labelSelector: string | undefined,
  { usesFileContents }: TargetOptions,
) {
  try {
    parseLabelSelector(labelSelector ?? '');
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new KubectlError(`the provided selector "${labelSelector}" is not valid: ${error.message}`);
  }
  const targets: Target[] = [];
  await forEachManifest(session, async ({ kind, object }, file) => {
    const { namespace, name } = object.metadata;
    const target = { kind, namespace, name, labelSelector };
    if (usesFileContents && !isSelected(target, object)) return;
    requireName(name);
    targets.push(usesFileContents ? { kind, namespace, name, manifest: { object, file } } : target);
  });
  return targets;
}

export function isSelected({ name, labelSelector }: Target, { metadata }: KubeObject): boolean {
  return name === undefined || matchesAll(parseLabelSelector(labelSelector ?? ''), metadata.labels ?? {});
}

function parseTypesAndNames(words: readonly string[]): (readonly [type: string, name: string | undefined])[] {
  const [types, ...names] = words;
  if (types === undefined)
    throw new KubectlError(
      "you must specify the type of resource, for example pods; 'kubectl api-resources' lists all types",
    );
  if (!words.some((word) => word.includes('/')))
    return [...new Set(types.split(','))].flatMap((type) =>
      (names.length > 0 ? names : [undefined]).map((name) => [type, name] as const),
    );
  return words.map((word) => {
    const [type, name, extraPart] = word.split('/');
    if (name === undefined)
      throw new KubectlError(
        "there is no need to specify a resource type as a separate argument when passing arguments in resource/name form (e.g. 'kubectl get resource/<resource_name>' instead of 'kubectl get resource resource/<resource_name>'",
      );
    if (extraPart !== undefined)
      throw new KubectlError('arguments in resource/name form may not have more than one slash');
    if (type && name && !type.includes(',')) return [type, name];
    throw new KubectlError('arguments in resource/name form must have a single resource and name');
  });
}

/** Returns the object of a response, or the items of a list with their kind. */
export function objectsIn(response: KubeObject): KubeObject[] {
  if (response.metadata.name || !Array.isArray(response.items)) return [response];
  const type = { apiVersion: response.apiVersion, kind: response.kind.replace(/List$/, '') };
  return response.items.map((item) => ({ ...type, ...item }));
}

/** Fetches the target's object or list. With `tableOptions`, the server returns a Table instead. */
export function readTarget(
  session: Session,
  target: Target,
  tableOptions?: { accept: string; includeObject: string },
): Promise<KubeObject> {
  const { kind, namespace, name, labelSelector, fieldSelector } = target;
  const path = session.pathOf(kind, namespace, name);
  const query = { labelSelector, fieldSelector, includeObject: tableOptions?.includeObject };
  return session
    .requestObject({
      method: 'GET',
      path,
      query,
      headers: tableOptions ? { accept: tableOptions.accept } : {},
    })
    .catch(async (error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      // If the namespace does not exist either, report that error instead.
      if (error.code === 404 && name !== undefined && kind.namespaced && namespace !== 'default')
        throw await session.client
          .for(namespaceKind)
          .get(undefined, namespace ?? '')
          .then(
            () => error,
            (cause: unknown) => (cause instanceof ApiError && cause.code === 404 ? cause : error),
          );
      if (error.code !== 400 || (labelSelector ?? fieldSelector) === undefined) throw error;
      const resource = `${kind.group}/${kind.version}, Resource=${kind.resource}`;
      const message = `Unable to find "${resource}" that match label selector "${labelSelector ?? ''}", field selector "${fieldSelector ?? ''}": ${error.message}`;
      throw new ApiError({ ...error.status, message });
    });
}

/** Reads the objects of the targets. Errors go to `session.errors`. */
export async function readObjects(
  session: Session,
  targets: readonly Target[],
  ignoresMissing = false,
): Promise<ObjectWithKind[]> {
  const objects: ObjectWithKind[] = [];
  await session.tryEach(targets, async (target) => {
    const response =
      target.manifest?.object ??
      (await readTarget(session, target).catch(ignoresMissing ? ignoreNotFound : undefined));
    for (const object of response === undefined ? [] : objectsIn(response))
      if (isSelected(target, object)) objects.push({ kind: target.kind, object });
  });
  return objects;
}

/** Returns the objects that the command line names. */
export async function readSelectedObjects(
  session: Session,
  options: TargetOptions = {},
): Promise<ObjectWithKind[]> {
  return readObjects(session, await resolveTargets(session, options), options.ignoresMissing);
}

/** Prints "No resources found", unless an error occurred or --ignore-not-found is set. */
export function reportNoResources(session: Session, isNamespaced = true): void {
  if (session.errors.length > 0 || session.args.isEnabled('ignore-not-found')) return;
  session.warn(
    isNamespaced && !session.args.isEnabled('all-namespaces')
      ? `No resources found in ${session.namespace} namespace.`
      : 'No resources found',
  );
}

/** Separates the words that name objects from the changes after them, such as `KEY=VALUE` and `KEY-`. */
export function splitObjectsAndChanges(
  words: readonly string[],
  changeKind: string,
  changePattern = /^[^=].*(=|-$)/s,
): [objects: string[], changes: string[]] {
  const objects = words.filter((word) => !changePattern.test(word));
  const misplacedArg = objects.find((word, index) => word !== words[index]);
  if (misplacedArg !== undefined)
    throw new KubectlError(`all resources must be specified before ${changeKind} changes: ${misplacedArg}`);
  return [objects, words.slice(objects.length)];
}
