import { createHash } from 'node:crypto';
import { goJson, type KubeObject, parseManifests, parseYaml } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { parseFile } from '../user-files.js';
import {
  applyPatches,
  type BuildSession,
  type Layer,
  requireKnownKeys,
  requireList,
  runGenerators,
  setMetadata,
  setReplicasAndImages,
} from './layer.js';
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
  if (new Set(objects.map(sortKey)).size < objects.length)
    throw new KubectlError('the kustomization defines an object twice');
  return objects;
}

async function loadResources(
  session: BuildSession,
  path: string,
  visitedPaths: string[],
): Promise<Resource[]> {
  const [file] = (await session.context.readFiles(path, /\/(kustomization\.ya?ml|Kustomization)$/)) ?? [];
  if (file?.path === path && visitedPaths.length > 0)
    return parseFile(file, parseManifests).map((object) => ({ object, previousNames: [] }));
  if (file === undefined || file.path === path)
    throw new KubectlError(`unable to find ${path}, or a kustomization.yaml in it`);
  if (visitedPaths.push(path) > kustomizationsMax)
    throw new UnsupportedUsageError(`more than ${kustomizationsMax} kustomizations`);
  const settings = requireKnownKeys(
    parseFile(file, (text) => parseYaml(text)),
    supportedFields,
  );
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
  return layer.resources;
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
