import { ApiError, goJson, type KubeObject, objectPath, withoutNullFields } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { ignoreNotFound, rethrowWithFile } from '../errors.js';
import { applyManager, lastAppliedAnnotation, lastAppliedOf, withLastApplied } from '../last-applied.js';
import { directoryFlags, fileFlag, forEachManifest, requireOnlyFiles } from '../manifests.js';
import { type ObjectWithKind, type Session, type Verb, writeFlags } from '../session.js';
import { isSelected, readTarget, requireName, resolveTargets, selectorFlags } from '../targets.js';
import { threeWayPatch } from '../three-way-patch.js';
import { yamlOutput } from '../yaml-output.js';

/**
 * `kubectl apply`. The default, client-side apply, patches the live object with the manifest's changes since
 * the last apply.
 */
export const apply: Verb = {
  name: 'apply',
  usage: '-f (FILE | DIRECTORY | -)',
  flags: [
    ...selectorFlags,
    ...directoryFlags,
    '--record',
    '--validate[=strict|warn|ignore]',
    '--server-side',
    '--force-conflicts',
    ...writeFlags,
  ],
  fieldManager: applyManager,
  async run(session) {
    const { args } = session;
    requireOnlyFiles(session);
    if (args.isEnabled('force-conflicts') && !args.isEnabled('server-side'))
      throw new KubectlError('--force-conflicts only works with --server-side');
    if (session.dryRun === 'client' && args.isEnabled('server-side'))
      throw new KubectlError(
        "--dry-run=client doesn't work with --server-side (did you mean --dry-run=server instead?)",
      );
    const printer = args.text('output') === 'name' ? undefined : session.printer;
    const items: KubeObject[] = [];
    let selectedCount = 0;
    await forEachManifest(session, async ({ kind, object }, file) => {
      const { namespace, name = '', generateName } = object.metadata;
      if (!isSelected({ kind, namespace, name, labelSelector: args.text('selector') }, object)) return;
      selectedCount += 1;
      const manifest = { kind, object: session.withChangeCause(object) };
      if (!name && generateName)
        throw new KubectlError(`from ${generateName}: cannot use generate name with apply`);
      requireName(name);
      const [result, outcome] = await (args.isEnabled('server-side')
        ? applyOnServer(session, manifest)
        : applyOnClient(session, manifest, file));
      if (result.object.metadata.deletionTimestamp !== undefined && session.dryRun !== 'client')
        session.warn(`Warning: Detected changes to resource ${name} which is currently being deleted.`);
      if (printer === undefined) session.report(result, outcome);
      else items.push(result.object);
    });
    if (selectedCount + session.errors.length === 0) throw new KubectlError('no objects passed to apply');
    if (items[0] !== undefined && session.errors.length === 0)
      printer?.(items.length === 1 ? items[0] : { apiVersion: 'v1', kind: 'List', metadata: {}, items });
  },
};

export const viewLastApplied: Verb = {
  name: 'apply view-last-applied',
  usage: '(TYPE NAME | -f FILE)',
  flags: [fileFlag],
  async run(session) {
    // Read all objects before printing, so that an error produces no partial output, as in kubectl.
    const lastAppliedManifests: unknown[] = [];
    for (const target of await resolveTargets(session)) {
      const object = await readTarget(session, target);
      if (!object.metadata.annotations?.[lastAppliedAnnotation])
        throw new UnsupportedUsageError(
          `${target.kind.resource}/${target.name}, which has no record of an apply`,
        );
      lastAppliedManifests.push(lastAppliedOf({ kind: target.kind, object }));
    }
    for (const manifest of lastAppliedManifests) session.print(yamlOutput(manifest));
  },
};

/**
 * Implements --server-side. It is needed for objects that are too large for the last-applied annotation, such
 * as some CustomResourceDefinitions.
 */
async function applyOnServer(
  session: Session,
  { kind, object }: ObjectWithKind,
): Promise<[ObjectWithKind, outcome: string]> {
  const { namespace, name } = object.metadata;
  const path = objectPath(kind, namespace, name);
  const live = await session.requestObject({ method: 'GET', path }).catch(ignoreNotFound);
  // Stock kubectl would migrate field ownership from client-side to server-side apply. The built-in kubectl
  // does not support that.
  if (live?.metadata.managedFields?.some(({ manager }) => manager === applyManager))
    throw new UnsupportedUsageError(
      `--server-side for ${kind.resource}/${name}, which was applied without it`,
    );
  const appliedObject = await session
    .requestObject({
      method: 'PATCH',
      path,
      query: {
        fieldManager: 'kubectl',
        force: String(session.args.isEnabled('force-conflicts')),
        fieldValidation: session.fieldValidation,
      },
      headers: { 'content-type': 'application/apply-patch+yaml' },
      body: new TextEncoder().encode(goJson(object)),
    })
    .catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.code !== 409) throw error;
      throw new KubectlError(
        `${error.message}\nPlease review the fields above: --force-conflicts takes them over.`,
      );
    });
  return [{ kind, object: appliedObject }, 'serverside-applied'];
}

async function applyOnClient(
  session: Session,
  { kind, object }: ObjectWithKind,
  file: string,
): Promise<[ObjectWithKind, outcome: string]> {
  const { namespace, name } = object.metadata;
  const groupVersion = `${kind.group}/${kind.version}`;
  const resourceDescription = `Resource: "${groupVersion}, Resource=${kind.resource}", GroupVersionKind: "${groupVersion}, Kind=${kind.kind}"\nName: "${name}", Namespace: "${namespace ?? ''}"`;
  const desired = withLastApplied(object);
  const live = await session
    .requestObject({ method: 'GET', path: objectPath(kind, namespace, name) })
    .catch(ignoreNotFound)
    .catch(
      rethrowWithFile(`retrieving current configuration of:\n${resourceDescription}\nfrom server for:`, file),
    );
  if (live === undefined)
    return [
      await session
        .write('POST', { kind, object: withoutNullFields(desired) })
        .catch(rethrowWithFile('creating', file)),
      'created',
    ];
  const liveTarget = { kind, object: live };
  if (session.dryRun === 'client') return [liveTarget, 'configured'];
  const lastApplied = lastAppliedOf(liveTarget);
  if (lastApplied === undefined)
    session.warn(
      `Warning: resource ${kind.resource}/${name} is missing the ${lastAppliedAnnotation} annotation which is required by kubectl apply. kubectl apply should only be used on resources created declaratively by either kubectl create --save-config or kubectl apply. The missing annotation will be patched automatically.`,
    );
  const { type, patch } = threeWayPatch(kind, { original: lastApplied ?? {}, desired, live }) ?? {};
  if (type === undefined) return [liveTarget, 'unchanged'];
  const action = `applying patch:\n${goJson(patch)}\nto:\n${resourceDescription}\nfor: "${file}": error when patching`;
  return [
    await session
      .patch(liveTarget, type, patch, session.fieldValidation)
      .catch(rethrowWithFile(action, file)),
    'configured',
  ];
}
