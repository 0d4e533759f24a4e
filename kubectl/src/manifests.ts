import { findKind, type KindInfo, type KubeObject, parseManifests } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError, type UserFile } from './contract.js';
import { fetchServedKinds } from './discovery.js';
import { buildKustomization } from './kustomize/build.js';
import type { ObjectWithKind, Session } from './session.js';
import { parseFile } from './user-files.js';

export const fileFlag = '-f, --filename=FILE';
/** Flags that read manifests from a directory tree or a kustomization. */
export const directoryFlags = ['-R, --recursive', '-k, --kustomize=DIRECTORY'];

export const hasManifests = ({ args }: Session): boolean =>
  args.list('filename').length > 0 || args.text('kustomize') !== undefined;

/**
 * Visits each object in the `-f` files. Each object's kind is resolved just before the visit, because an
 * earlier object may be its CRD. Resolves to the number of objects.
 */
export async function forEachManifest(
  session: Session,
  visit: (manifest: ObjectWithKind, file: string) => Promise<unknown>,
): Promise<number> {
  const paths = session.args.list('filename');
  const kustomizeFolder = session.args.text('kustomize');
  if (!hasManifests(session)) throw new KubectlError('must specify one of -f and -k');
  if (kustomizeFolder !== undefined && (paths.length > 0 || session.args.isEnabled('recursive')))
    throw new UnsupportedUsageError('-k together with -f or -R');
  const manifests =
    kustomizeFolder === undefined
      ? []
      : (await buildKustomization(session, kustomizeFolder)).map((object) => ({
          object,
          file: kustomizeFolder,
        }));
  for (const path of paths)
    for (const file of await readManifestFiles(session, path))
      manifests.push(...parseFile(file, parseManifests).map((object) => ({ object, file: file.path })));
  await session.tryEach(manifests, async ({ object, file }) => {
    const kind = await resolveManifestKind(session, object, file);
    await visit({ kind, object: withNamespace(session, { kind, object }) }, file);
  });
  return manifests.length;
}

/** Throws if a verb that takes only `-f` has arguments, as in `apply -f *.yaml`. */
export function requireOnlyFiles(session: Session): void {
  const { positionals } = session.args;
  if (positionals.length > 0) throw session.usageError(`Unexpected args: [${positionals.join(' ')}]`);
}

async function readManifestFiles({ args, context }: Session, path: string): Promise<UserFile[]> {
  if (path === '-') return [{ path: 'STDIN', bytes: await context.readStdin() }];
  if (/^https?:\/\//.test(path)) {
    if (context.readUrl !== undefined) return [{ path, bytes: context.readUrl(path) }];
    throw new KubectlError(
      'the built-in kubectl cannot read URLs: download the file and pipe it in with -f -',
    );
  }
  const files =
    path === '' ? undefined : await context.readFiles(path, /\.(ya?ml|json)$/, args.isEnabled('recursive'));
  if (files === undefined) throw new KubectlError(`the path "${path}" does not exist`);
  if (files.length === 0)
    throw new KubectlError(`error reading [${path}]: recognized file extensions are [.json .yaml .yml]`);
  return files;
}

async function resolveManifestKind(
  session: Session,
  { apiVersion, kind, metadata }: KubeObject,
  file: string,
) {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const matches = (candidate: KindInfo) =>
    candidate.group === group && candidate.version === version && candidate.kind === kind;
  const kindInfo = findKind({ group, version, kind }) ?? (await fetchServedKinds(session)).find(matches);
  if (kindInfo !== undefined) return kindInfo;
  throw new KubectlError(
    `resource mapping not found for name: "${metadata.name ?? ''}" namespace: "${metadata.namespace ?? ''}" from "${file}": no matches for kind "${kind}" in version "${apiVersion}"\nensure CRDs are installed first`,
  );
}

function withNamespace(session: Session, { kind, object }: ObjectWithKind): KubeObject {
  const { namespace: declaredNamespace, ...metadata } = object.metadata;
  if (!kind.namespaced) return { ...object, metadata };
  if (session.args.isEnabled('all-namespaces')) {
    if (declaredNamespace) return object;
    throw new UnsupportedUsageError(
      `--all-namespaces for ${kind.kind} "${metadata.name}", whose manifest has no namespace`,
    );
  }
  const namespace = declaredNamespace || session.namespace;
  if (session.args.text('namespace') && namespace !== session.namespace)
    throw new KubectlError(
      `the namespace from the provided object "${namespace}" does not match the namespace "${session.namespace}". You must pass '--namespace=${namespace}' to perform this operation.`,
    );
  return { ...object, metadata: { ...object.metadata, namespace } };
}
