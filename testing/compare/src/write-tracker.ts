import { isKubeObject, type KubeObject } from '@kubelab/api';
import { pathOf } from '@kubelab/e2e/connection';
import type { ApiResult, Request } from './contract.js';
import type { Api } from './plane/api.js';
import { findDifferences } from './transcript/differences.js';

/**
 * These kinds are not tracked, because controllers change them unpredictably. They are compared only when a
 * scenario calls `session.snapshot`.
 */
const volatileKinds = ['Pod', 'Node', 'Event', 'Lease'];

/**
 * Tracks the writes of a comparison scenario: whether a write changed resourceVersion or generation, and
 * whether the stored object still equals the write's response when the scenario finishes.
 */
export class WriteTracker {
  readonly #api: Api;
  /** The response to the last write of each object, by its kind, namespace and name. */
  readonly #lastWriteByKey = new Map<string, KubeObject>();

  constructor(api: Api) {
    this.#api = api;
  }

  /**
   * Sends any request. After an update or patch, the result also lists which of resourceVersion and
   * generation changed.
   */
  async send(
    request: Request,
  ): Promise<{ readonly response: ApiResult; readonly changedCounters?: string[] }> {
    const { method = 'GET', path } = request;
    if (method === 'GET' || path.includes('dryRun=')) return { response: await this.#api.send(request) };
    const isUpdate = method === 'PUT' || method === 'PATCH';
    const oldObject = isUpdate ? (await this.#api.send({ path: path.replace(/\?.*/, '') })).body : undefined;
    const response = await this.#api.send(request);
    const { body: newObject } = response;
    if (!isStored(newObject)) return { response };
    if (!volatileKinds.includes(newObject.kind))
      this.#lastWriteByKey.set(
        `${newObject.kind} ${newObject.metadata.namespace ?? ''}/${newObject.metadata.name}`,
        newObject,
      );
    if (!isStored(oldObject)) return { response };
    const counters = ['resourceVersion', 'generation'] as const;
    return {
      response,
      changedCounters: counters.filter((name) => oldObject.metadata[name] !== newObject.metadata[name]),
    };
  }

  /**
   * Reads each written object again, in the preferred version if the written API version is no longer served.
   * Returns the fields that differ from the response to its last write, or an error code.
   */
  async rereadObjects(): Promise<Map<string, unknown>> {
    const resources = await this.#api.discover();
    const changesByKey = new Map<string, unknown>();
    for (const [key, writtenObject] of this.#lastWriteByKey) {
      const { apiVersion, kind, metadata } = writtenObject;
      const group = apiVersion.replace(/\/?[^/]*$/, '');
      const versions = resources.filter((resource) => resource.kind === kind && resource.group === group);
      const resource = versions.find((version) => version.apiVersion === apiVersion) ?? versions[0];
      if (resource === undefined) continue;
      const path = pathOf(resource, metadata.namespace, metadata.name);
      const { code, body } = await this.#api.send({ path });
      if (isStored(body) && body.metadata.deletionTimestamp === undefined)
        changesByKey.set(key, findChangedFields(writtenObject, body));
      else if (code !== 200 && code !== 404) changesByKey.set(key, code);
    }
    return changesByKey;
  }
}

function isStored(body: unknown): body is KubeObject {
  return isKubeObject(body) && body.metadata.uid !== undefined;
}

/** Ignores metadata and status, which controllers also write. Snapshots compare those fields. */
function findChangedFields(oldObject: KubeObject, newObject: KubeObject): object {
  const omitMetadataAndStatus = ({ metadata: _metadata, status: _status, ...rest }: KubeObject) => rest;
  return findDifferences(omitMetadataAndStatus(oldObject), omitMetadataAndStatus(newObject))
    .map(({ path, actual }) => ({ path: path.join('.'), [path.at(-1) ?? '']: actual ?? null }))
    .sort((a, b) => String(a.path).localeCompare(String(b.path)));
}
