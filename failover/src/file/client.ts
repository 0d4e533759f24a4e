import { basename } from 'node:path';
import type { Container, Job, KubeObject, PodTemplateSpec, YamlMap } from '@kubelab/api';
import { errorAt, rejectUnknownFields } from '@kubelab/chaos-engine/scenario';
import { readUserFile } from '@kubelab/world';
import type { ClientSpec } from '../contract.js';
import { clientFields, clientFormat, clientKinds } from './format.js';
import { readManifestItem } from './manifests.js';
import { type Application, readProbe } from './probe.js';
import { existingPath, fieldError, type TestFolder } from './values.js';

/** The client's files are stored in a ConfigMap, which has this size limit. */
const filesBytesMax = 2 ** 20;

/**
 * Parses the `client` section of a failover test file. The client generates traffic during faults, and is a
 * built-in HTTP or TCP probe, or the user's image or Job.
 */
export async function readClient(
  folder: TestFolder,
  map: YamlMap,
  application: Application,
): Promise<ClientSpec> {
  const [kind, secondKind] = clientKinds.filter((name) => map.fields.has(name));
  if (kind === undefined || secondKind !== undefined)
    throw errorAt(map, `client needs exactly one of ${clientKinds.join(', ')}`);
  rejectUnknownFields(map, Object.keys(clientFields[kind]), `a client with '${kind}'`);
  const commonFields = {
    files: await readFiles(folder, map),
    printsOperations: clientFormat.read(map, 'operations'),
    runsForMs: clientFormat.read(map, 'runsFor'),
    node: clientFormat.read(map, 'node'),
    service: clientFormat.read(map, 'service'),
  };
  if (kind === 'job') return { ...commonFields, template: await readJobTemplate(folder, map) };
  if (kind === 'image')
    return { ...commonFields, template: { spec: { containers: [readImageContainer(map)] } } };
  return { ...commonFields, ...readProbe(map, application) };
}

function readImageContainer(map: YamlMap): Container {
  return {
    name: 'client',
    image: clientFormat.read(map, 'image'),
    command: clientFormat.read(map, 'command'),
    args: clientFormat.read(map, 'args'),
    env: clientFormat.read(map, 'env').map(([name, value]) => ({ name, value })),
  };
}

async function readJobTemplate(folder: TestFolder, map: YamlMap): Promise<PodTemplateSpec> {
  const isJob = (object: KubeObject): object is Job => object.kind === 'Job';
  const manifests = await readManifestItem(folder, clientFormat.read(map, 'job') ?? map);
  const [job, extraObject] = manifests.map(({ object }) => object);
  if (job === undefined || extraObject !== undefined || !isJob(job))
    throw fieldError(map, 'job', 'job must be a single Job; list other objects under manifests');
  const template = job.spec?.template;
  if (template?.spec?.containers?.length !== 1)
    throw fieldError(
      map,
      'job',
      'the Job needs exactly one container; declare sidecars under initContainers',
    );
  return template;
}

async function readFiles(folder: TestFolder, map: YamlMap): Promise<Record<string, string>> {
  const files = new Map<string, string>();
  let totalBytes = 0;
  for (const item of clientFormat.read(map, 'files')) {
    const path = await existingPath(folder, item);
    const name = basename(path);
    if (files.has(name) || !/^[-.\w]+$/.test(name))
      throw errorAt(item, "files need distinct names of letters, digits, '-', '_' and '.'");
    // A shell cannot run a script that was saved with CRLF.
    const text = (await readUserFile(folder.disk, path)).replaceAll('\r\n', '\n');
    totalBytes += Buffer.byteLength(text);
    if (totalBytes > filesBytesMax)
      throw errorAt(item, 'files may have 1 MiB in total; put larger ones in the image');
    files.set(name, text);
  }
  return Object.fromEntries(files);
}
