/**
 * Generates a scenario file (the "plan") from the application given with `--app`. The test then reads that
 * text like any other scenario.
 */
import { dirname, relative } from 'node:path';
import type { KubeObject } from '@kubelab/api';
import { readableYaml } from '@kubelab/api/readable-yaml';
import { UsageError } from '@kubelab/terminal';
import { UserFileError } from '@kubelab/world';
import { exitCodes } from '../contract.js';
import { entriesMax } from '../file/format.js';
import { builtInKind, type ManifestContext, readManifests } from '../file/manifests.js';
import type { ManifestSource } from '../install/manifest-source.js';
import { rejectMistakes } from '../install/mistakes.js';
import { isWorkload, titleOf, withDefaultNamespace } from '../install/objects.js';
import { objectsWithoutCrd } from '../install/unknown-kinds.js';
import { ambiguousSourceError, requireNoConflicts, type Source } from './conflicts.js';
import { findOperatedBackends, possiblePodOwners, rejectCustomWorkloads } from './custom-workloads.js';
import { chooseEntries, listEntryPoints } from './entry.js';
import { buildProbe, buildProbePolicies } from './probe.js';
import { findSources } from './sources.js';
import { findBackends, orderWorkloads, runningWorkloads } from './topology.js';

export interface PlanRequest {
  readonly app: string;
  readonly upgradeFrom?: string | undefined;
  /** Further paths, from `--manifests`. */
  readonly manifests: readonly string[];
  /** The Helm values files. */
  readonly values: readonly string[];
  /** Helm values, as with `helm --set`. */
  readonly set: readonly string[];
  /** Image archives or OCI layouts. */
  readonly images: readonly string[];
  /** The values of `--entry`, which select the Services or Ingresses that the probe calls. */
  readonly entries: readonly string[];
  readonly rate?: number | undefined;
  readonly namespace?: string | undefined;
  readonly allowDowntime?: readonly string[] | undefined;
  /** Paths in the plan are relative to `planFolder`, and those in messages to `workingDirectory`. */
  readonly planFolder: string;
  readonly workingDirectory: string;
}

/** Rejects with UsageError, UserFileError or DiskError. */
export async function derivePlan(context: ManifestContext, request: PlanRequest): Promise<string> {
  const { selectedSources, manifests, omittedPaths } = await readApplication(
    { ...context, namespace: request.namespace },
    request,
  );
  for (const file of request.images)
    if (!(await context.disk.exists(file)))
      throw new UserFileError({ file }, 'there is no such image archive');
  const manifestObjects = manifests.map(({ object }) => object);
  const namespace = request.namespace ?? chooseNamespace(manifestObjects, selectedSources);
  const objects = manifestObjects.map((object) => withDefaultNamespace(object, namespace));
  const ownBackends = findBackends(objects);
  const backends = [...ownBackends, ...findOperatedBackends(objects, ownBackends, { ...request, namespace })];
  const podOwners = possiblePodOwners(objects);
  if (backends.length === 0) rejectCustomWorkloads(manifests);
  const entries = chooseEntries(objects, backends, request.entries);
  const probes = entries.map((entry) => buildProbe(entry, namespace, entries.length === 1));
  const [firstProbe, ...also] = probes.slice(0, entriesMax);
  const omittedProbes = probes.slice(entriesMax).map(({ http, tcp }) => String(http ?? tcp));
  const workloads = orderWorkloads(entries, backends);
  const unknownObjects = objectsWithoutCrd(objects);
  const toPlanPath = (path: string): string =>
    path === '-' ? path : relative(request.planFolder, path) || '.';
  const chartSettings = {
    ...(request.values.length > 0 && { values: request.values.map(toPlanPath) }),
    ...(request.set.length > 0 && { set: request.set }),
  };
  const redirectTargets = listEntryPoints(objects, backends)
    .filter(({ route }) => route !== undefined)
    .flatMap((target) => entries.map(({ usesIngress }) => ({ ...target, usesIngress })));
  const policies = buildProbePolicies([...entries, ...redirectTargets], objects, namespace);
  const listManifests = (sources: readonly Source[]) => [
    ...sources.map(({ type, path }) =>
      type === 'chart' ? { chart: toPlanPath(path), ...chartSettings } : toPlanPath(path),
    ),
    ...request.manifests.map(toPlanPath),
    ...policies,
  ];
  const previous =
    request.upgradeFrom &&
    (await readApplication({ ...context, namespace }, { ...request, app: request.upgradeFrom }));
  const plan = {
    title: entries[0]?.service.metadata.name,
    strict: true,
    ...(namespace !== 'default' && { namespace }),
    manifests: listManifests(selectedSources),
    ...(previous && { upgradeFrom: listManifests(previous.selectedSources) }),
    ...(request.images.length > 0 && { images: request.images.map(toPlanPath) }),
    ...(unknownObjects.length > 0 && { skipUnknownKinds: true }),
    workload: unique([...workloads, ...podOwners].map((workload) => formatWorkload(workload, namespace))),
    ...(podOwners.length > 0 && { skipPodlessWorkloads: true }),
    ...(request.allowDowntime?.length && { allowDowntime: unique(request.allowDowntime) }),
    client: {
      ...firstProbe,
      rate: request.rate ?? 'auto',
      timeout: 'auto',
      ...(also.length > 0 && { also }),
    },
  };
  const untestedWorkloads = runningWorkloads(objects).filter((workload) => !workloads.includes(workload));
  return [
    readableYaml(plan, { isOneLine: (key, value) => key !== '' && JSON.stringify(value).length < 90 }),
    formatComment(`Not requested, because a probe has at most ${entriesMax} entry points`, omittedProbes),
    formatComment(
      'Not targeted, because no Service for clients selects them',
      untestedWorkloads.map(titleOf),
    ),
    formatComment('Skipped unless the cluster has their CRDs', unknownObjects.map(titleOf)),
    formatComment('Not installed, because they are patches or variants', omittedPaths.map(toPlanPath)),
    formatComment('Added so that the probe can connect', policies.map(titleOf)),
  ].join('');
}

async function readApplication(context: ManifestContext, request: PlanRequest) {
  const { sources: foundSources, patches, alternatives } = await findSources(context.disk, request.app);
  const overlays = alternatives.map((path) => [path]);
  if (overlays.length > 0) throw ambiguousSourceError('the folder has several overlays', overlays, request);
  const sources = await readSources(context, foundSources, request);
  const selectedSources = sources.filter((source) => !isVariant(source, sources, request.app));
  requireNoConflicts(selectedSources, request);
  const manifests = selectedSources.flatMap((source) => source.manifests);
  for (const path of request.manifests) manifests.push(...(await readManifests(context, path)));
  rejectMistakes(manifests);
  const variants = sources.filter((source) => !selectedSources.includes(source)).map(({ path }) => path);
  return { selectedSources, manifests, omittedPaths: [...patches, ...variants] };
}

async function readSources(
  context: ManifestContext,
  selectedSources: readonly ManifestSource[],
  request: PlanRequest,
): Promise<Source[]> {
  if (selectedSources.length === 0)
    throw new UserFileError(
      { file: request.app },
      'there is no manifest, kustomization or chart in this folder',
    );
  if (request.values.length + request.set.length > 0 && !selectedSources.some(({ type }) => type === 'chart'))
    throw new UsageError('--values and --set need a Helm chart', exitCodes.invalid);
  const { values, set } = request;
  const sources: Source[] = [];
  for (const source of selectedSources)
    sources.push({ ...source, manifests: await readManifests(context, source.path, { values, set }) });
  return sources;
}

/**
 * Whether the source is in a subfolder and redefines a workload of the top folder. Such a source is treated
 * as an alternative version of the application.
 */
function isVariant(source: Source, sources: readonly Source[], app: string): boolean {
  const isTopLevel = ({ type, path }: Source): boolean =>
    path === app || (type === 'file' && dirname(path) === app);
  const workloadNames = ({ manifests }: Source): string[] =>
    manifests
      .map(({ object }) => object)
      .filter((object) => isWorkload(object) || object.kind.startsWith('Replica'))
      .map(({ metadata }) => metadata.name);
  const topLevelNames = sources.filter(isTopLevel).flatMap(workloadNames);
  return !isTopLevel(source) && workloadNames(source).some((name) => topLevelNames.includes(name));
}

function formatWorkload({ kind, metadata }: KubeObject, namespace: string): string {
  const prefix = metadata.namespace === namespace ? '' : `${metadata.namespace}/`;
  return `${kind.toLowerCase()}/${prefix}${metadata.name}`;
}

function unique(texts: readonly string[]): string[] {
  return [...new Set(texts)];
}

/**
 * Chooses the test's namespace: that of the first workload, or `default` if there is a chart or a namespaced
 * object without an explicit namespace.
 */
function chooseNamespace(objects: readonly KubeObject[], selectedSources: readonly ManifestSource[]): string {
  const dependsOnDefault =
    selectedSources.some(({ type }) => type === 'chart') ||
    objects.some((object) => builtInKind(object)?.namespaced && !object.metadata.namespace);
  return (!dependsOnDefault && objects.find(isWorkload)?.metadata.namespace) || 'default';
}

function formatComment(label: string, items: readonly string[]): string {
  return items.length === 0 ? '' : `# ${label}: ${items.join(', ').replace(/[\s\p{Cc}]/gu, ' ')}\n`;
}
