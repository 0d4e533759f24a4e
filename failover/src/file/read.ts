import { basename, dirname } from 'node:path';
import type { YamlMap } from '@kubelab/api';
import {
  errorAt,
  failoverFields,
  fieldOf,
  parseRootMap,
  readScenarioFile,
  rejectUnknownFields,
  scenarioFields,
} from '@kubelab/chaos-engine/scenario';
import { type Disk, withFileName } from '@kubelab/world';
import type { FailoverTest } from '../contract.js';
import { isVersionFault } from '../contract.js';
import { rejectMistakes } from '../install/mistakes.js';
import { indexOrigins, type Manifest } from '../install/origins.js';
import { isExtendedFault, rowTypeOf } from '../row-table.js';
import { buildStepsCase, buildSuiteCases } from './cases.js';
import { readClient } from './client.js';
import { clusterOf, readStorage } from './cluster.js';
import { chooseFaults, type ExtendedFlags, readVersions } from './extended.js';
import { imageFormat, testFormat } from './format.js';
import {
  type ManifestContext,
  type Renderer,
  readChartSettings,
  readManifestItem,
  readManifests,
} from './manifests.js';
import { existingPath, fieldError, type TestFolder } from './values.js';
import { readWorkloads, requireWorkload } from './workloads.js';

/** With the client's start and stop, a client that never works ends the test within a minute. */
const firstHealthMs = 45_000;

export interface ReadOptions extends ExtendedFlags {
  /** The paths of `--manifests`. */
  readonly manifests?: readonly string[];
  readonly renderer?: Renderer;
  /** In a new cluster, the workload can only come from the manifests. */
  readonly isNewCluster?: boolean;
  /** Set by `--strict`. */
  readonly isStrict?: boolean | undefined;
}

export interface TestSource {
  readonly path: string;
  readonly text: string;
  /**
   * Whether the text was generated from the application given with `--app`, rather than written by the user.
   */
  readonly isDerived?: boolean;
}

/**
 * Whether a scenario file has failover test fields, which the cluster's chaos service (chaos-0) cannot run
 * without the CLI. Rejects with UserFileError.
 */
export function isFailoverTest(source: TestSource): Promise<boolean> {
  // A file with a `symptom` field is a troubleshooting exercise.
  return withDocument(
    source,
    async ({ fields }) => !fields.has('symptom') && failoverFields.some((name) => fields.has(name)),
  );
}

/**
 * Parses a failover test file, and reads the manifests and other files that it refers to. Rejects with
 * DiskError or UserFileError.
 */
export function readFailoverTest(
  disk: Disk,
  source: TestSource,
  options: ReadOptions = {},
): Promise<FailoverTest> {
  const { path, text } = source;
  return withDocument(source, async (root) => {
    rejectUnknownFields(root, [...failoverFields, ...scenarioFields], 'a scenario');
    const folder = { disk, path: dirname(path) };
    const { faults, ...setup } = await readSetup(folder, root, path, options);
    const client = root.fields.has('client')
      ? await readClient(folder, testFormat.read(root, 'client'), setup)
      : undefined;
    const test = {
      ...setup,
      client,
      isDerived: source.isDerived,
      title: testFormat.read(root, 'title') ?? basename(path),
    };
    if (root.fields.has('steps')) {
      const file = await readScenarioFile(disk, path, { isFailoverTest: true }, text);
      return { ...test, cases: [buildStepsCase(root, file, test)] };
    }
    if (client === undefined || test.workload === undefined)
      throw errorAt(root, 'a test needs steps, or a workload and a client for the standard suite');
    return { ...test, cases: buildSuiteCases(root, test, faults) };
  });
}

async function withDocument<T>({ path, text }: TestSource, read: (root: YamlMap) => Promise<T>): Promise<T> {
  try {
    return await read(parseRootMap(text));
  } catch (error) {
    throw withFileName(path, error);
  }
}

async function readSetup(folder: TestFolder, root: YamlMap, file: string, options: ReadOptions) {
  const namespace = testFormat.read(root, 'namespace');
  if (!/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace))
    throw fieldError(root, 'namespace', "namespace must consist of lowercase letters, digits and '-'");
  const version = fieldOf(testFormat.read(root, 'cluster'), 'kubernetesVersion');
  const kubernetesVersion = version?.is === 'scalar' ? String(version.value) : undefined;
  const context = { ...folder, namespace, kubernetesVersion, renderer: options.renderer };
  const readList = async (field: 'manifests' | 'upgradeFrom', operation?: ManifestContext['operation']) => {
    const list = await readManifestList({ ...context, operation }, root, field, options);
    const manifests = list.map((manifest) => ({ ...manifest, file: manifest.file || file }));
    if (options.isNewCluster) rejectMistakes(manifests);
    return manifests;
  };
  testFormat.read(root, 'probeTiers');
  const faults = chooseFaults(root, options);
  const isExtended = faults.some(isExtendedFault);
  const manifests = await readList('manifests');
  const objects = manifests.map(({ object }) => object);
  const workloads = readWorkloads(root, { namespace, objects });
  for (const workload of options.isNewCluster ? workloads : []) requireWorkload(root, workload, objects);
  const isStrict =
    testFormat.read(root, 'strict') ||
    options.isStrict === true ||
    faults.some((name) => rowTypeOf(name).group !== 'standard');
  return {
    faults,
    isExtended,
    ...(faults.some(isVersionFault) && (await readVersions(manifests, namespace, readList))),
    isStrict,
    cluster: clusterOf(root, folder.path, isStrict),
    storage: readStorage(root),
    images: await readImages(folder, root),
    timeoutMs: testFormat.read(root, 'timeout'),
    hasDefaultTimeout: !root.fields.has('timeout'),
    firstHealthMs:
      testFormat.read(root, 'setupTimeout') ?? (root.fields.has('timeout') ? undefined : firstHealthMs),
    setupTimeoutMs: testFormat.read(root, 'setupTimeout'),
    skipsUnknownKinds: testFormat.read(root, 'skipUnknownKinds'),
    skipsPodlessWorkloads: testFormat.read(root, 'skipPodlessWorkloads'),
    namespace,
    objects,
    origins: indexOrigins(manifests, {
      namespace,
      folder: options.renderer?.workingDirectory ?? folder.path,
    }),
    workloads,
    workload: workloads[0],
  };
}

/** `--upgrade-from` replaces the field `upgradeFrom`, and `--manifests` adds to both versions. */
async function readManifestList(
  context: TestFolder & ManifestContext,
  root: YamlMap,
  field: 'manifests' | 'upgradeFrom',
  options: ReadOptions,
): Promise<Manifest[]> {
  const manifests: Manifest[] = [];
  if (field === 'upgradeFrom' && options.upgradeFrom !== undefined) {
    const [chart, otherChart] = testFormat
      .read(root, 'manifests')
      .filter((item) => item.is === 'map' && item.fields.has('chart'));
    const settings =
      chart?.is === 'map' && otherChart === undefined ? await readChartSettings(context, chart) : {};
    manifests.push(...(await readManifests(context, options.upgradeFrom, settings)));
  } else
    for (const item of testFormat.read(root, field))
      manifests.push(...(await readManifestItem(context, item)));
  for (const path of options.manifests ?? []) manifests.push(...(await readManifests(context, path)));
  return manifests;
}

function readImages(folder: TestFolder, root: YamlMap): Promise<FailoverTest['images']> {
  return Promise.all(
    testFormat.read(root, 'images').map(async (item) => {
      if (item.is !== 'map') return { path: await existingPath(folder, item), name: undefined };
      rejectUnknownFields(item, imageFormat.names, 'an image');
      const file = imageFormat.read(item, 'file');
      if (file === undefined)
        throw errorAt(
          item,
          "an item of images needs the field 'file', with the path of an image archive or OCI layout",
        );
      return { path: await existingPath(folder, file), name: imageFormat.read(item, 'name') };
    }),
  );
}
