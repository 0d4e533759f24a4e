import { createHash } from 'node:crypto';
import { ApiError, goJson, type KubeObject, parseFirstDocument, parseManifests } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { parseFile } from '../user-files.js';
import {
  type BuildSession,
  type Layer,
  requireKnownKeys,
  requireList,
  runGenerators,
  setMetadata,
  setReplicasAndImages,
} from './layer.js';
import { applyPatches } from './patches.js';
import { type Resource, rename, updateNameReferences } from './transformers.js';

/**
 * The maximum number of kustomizations in one build. The limit also stops cycles of bases that include each
 * other.
 */
const kustomizationsMax = 100;
const supportedFields = [
  'apiVersion kind metadata resources bases namespace namePrefix nameSuffix labels commonLabels commonAnnotations',
  'images replicas patches patchesStrategicMerge configMapGenerator secretGenerator generatorOptions',
].join(' ');
const deprecatedFields = { bases: 'resources', commonLabels: 'labels', patchesStrategicMerge: 'patches' };
/** The order in which kustomize outputs objects. `*` stands for all other kinds. */
const kindOrder = [
  'Namespace ResourceQuota StorageClass CustomResourceDefinition ServiceAccount Role ClusterRole RoleBinding',
  'ClusterRoleBinding ConfigMap Secret Endpoints Service LimitRange PriorityClass PersistentVolume',
  'PersistentVolumeClaim Deployment StatefulSet CronJob PodDisruptionBudget *',
  'MutatingWebhookConfiguration ValidatingWebhookConfiguration',
].flatMap((line) => line.split(' '));

/**
 * Builds the kustomization in `folder`, like `kustomize build`. Throws for any field that is not in
 * `supportedFields`.
 */
export async function buildKustomization(session: BuildSession, folder: string): Promise<KubeObject[]> {
  const resources = await loadResources(session, folder, []);
  for (const resource of resources)
    if (resource.needsHashSuffix)
      rename(resource, `${resource.object.metadata.name}-${hashSuffixOf(resource.object)}`);
  updateNameReferences(resources);
  const objects = resources.map(({ object }) => object).sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
  const keys = objects.map(sortKey);
  const duplicate = objects.find((_, index) => keys[index] === keys[index + 1]);
  if (duplicate !== undefined)
    throw new KubectlError(
      `the kustomization defines ${duplicate.kind} ${duplicate.metadata.name} twice; remove or rename one of them`,
    );
  for (const object of objects) normalizeAnnotations(object);
  return objects;
}

/** kustomize drops an empty map. It also quotes values and obeys its own annotations, which is refused. */
function normalizeAnnotations({ kind, metadata }: KubeObject): void {
  const entries = Object.entries(metadata.annotations ?? {});
  if (entries.length === 0) delete metadata.annotations;
  for (const [key, value] of entries) {
    if (typeof value !== 'string' || /config\.(kubernetes|k8s)\.io\//.test(key))
      throw new UnsupportedUsageError(`the annotation ${key} of ${kind} ${metadata.name}`);
  }
}

async function loadResources(
  session: BuildSession,
  path: string,
  visitedPaths: string[],
): Promise<Resource[]> {
  const [file, otherFile] =
    (await session.context.readFiles(path, /\/(kustomization\.ya?ml|Kustomization)$/)) ?? [];
  if (file?.path === path && visitedPaths.length > 0)
    return parseFile(file, parseManifests).map((object) => ({ object, previousIds: [] }));
  if (file === undefined || file.path === path)
    throw new KubectlError(`unable to find ${path}, or a kustomization.yaml in it`);
  if (otherFile !== undefined) throw new KubectlError(`${path} has several kustomization files`);
  if (visitedPaths.push(path) > kustomizationsMax)
    throw new UnsupportedUsageError(`more than ${kustomizationsMax} kustomizations`);
  const settings = requireKnownKeys(parseFile(file, parseFirstDocument), supportedFields);
  if ((settings.kind ?? 'Kustomization') !== 'Kustomization')
    throw new UnsupportedUsageError(`the kind ${settings.kind} in ${file.path}`);
  for (const [deprecatedField, successor] of Object.entries(deprecatedFields))
    if (deprecatedField in settings)
      session.warn(
        `# Warning: '${deprecatedField}' is deprecated. Please use '${successor}' instead. Run 'kustomize edit fix' to update your Kustomization automatically.`,
      );
  const resolvePath = (name: unknown) => {
    if (/^\/|(^|[\\/])\.\.[\\/]/.test(String(name)))
      throw new KubectlError(`the file ${name} is not in or below ${path}`);
    return `${path}/${name}`;
  };
  // A layer is one kustomization (a base or an overlay) with the objects that it has loaded.
  const layer: Layer = { session, settings, resources: [], resolvePath };
  for (const name of [...requireList(settings.resources), ...requireList(settings.bases)].map(String))
    layer.resources.push(
      ...(await loadResources(
        session,
        /\.(ya?ml|json)$/.test(name) ? resolvePath(name) : `${path}/${name}`,
        visitedPaths,
      )),
    );
  await transform(layer).catch((error: unknown) => {
    const isMistake = error instanceof ApiError || error instanceof KubectlError;
    throw isMistake ? new KubectlError(`${file.path}: ${error.message}`) : error;
  });
  return layer.resources;
}

async function transform(layer: Layer): Promise<void> {
  const { settings } = layer;
  await runGenerators(layer, 'ConfigMap', settings.configMapGenerator);
  await runGenerators(layer, 'Secret', settings.secretGenerator);
  await applyPatches(
    layer,
    requireList(settings.patchesStrategicMerge).map((name) => ({ path: name })),
  );
  await applyPatches(layer, settings.patches);
  setMetadata(layer);
  setReplicasAndImages(layer);
  updateNameReferences(layer.resources);
}

/**
 * Returns the name suffix of a generated ConfigMap or Secret. As in kustomize, characters that could spell
 * words are replaced.
 */
function hashSuffixOf({ kind, data, type }: KubeObject): string {
  const hex = createHash('sha256')
    .update(goJson({ kind, name: '', data, type }))
    .digest('hex');
  return hex.slice(0, 10).replace(/[013ae]/g, (digit) => 'ghkmt'.charAt('013ae'.indexOf(digit)));
}

function sortKey({ apiVersion, kind, metadata: { namespace = '~', name } }: KubeObject): string {
  const [version, group = '~'] = apiVersion.split('/').reverse();
  const rank = kindOrder.indexOf(kindOrder.includes(kind) ? kind : '*');
  return `${String(rank).padStart(2)} ${group}_${version}_${kind} ${namespace}|${name}`;
}
