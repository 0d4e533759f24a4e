import { ApiError, findResourceByName, type KindInfo, type Secret, secretKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import type { Edit, ObjectLocation } from '@kubelab/history/changes';
import type { Evidence, ObjectsByKind, Selection } from './contract.js';
import { redactEvidence } from './redaction.js';

const deadlineMs = 10_000;
/** After this many selections from one list, reading the whole list is cheaper than more requests. */
const selectionsMax = 4;

/**
 * The inputs of a diagnosis that do not come from listing current API objects: past edits, traffic, sockets
 * and logs.
 */
export interface RecordedEvidence
  extends Pick<Evidence, 'traffic' | 'sockets' | 'failedConnections' | 'lastLogLine'> {
  edits(
    location: Omit<ObjectLocation, 'name'> & { readonly name: string | undefined },
  ): Promise<readonly Edit[]>;
}

export const noRecordedEvidence = {
  edits: async () => [],
  traffic: async () => ({}),
  sockets: async () => [],
  failedConnections: async () => [],
  lastLogLine: async () => undefined,
} satisfies RecordedEvidence;

export function lookUpKind(name: string): KindInfo {
  const kind = findResourceByName(name.toLowerCase());
  if (kind === undefined) throw new Error(`${name} is not a built-in kind`);
  return kind;
}

/** The kinds that the history service is authorized to list. */
export const listedKinds: readonly KindInfo[] = (
  [
    'CronJob',
    'DaemonSet',
    'Deployment',
    'EndpointSlice',
    'Event',
    'HorizontalPodAutoscaler',
    'Ingress',
    'IngressClass',
    'Job',
    'Namespace',
    'NetworkPolicy',
    'Node',
    'PersistentVolume',
    'PersistentVolumeClaim',
    'Pod',
    'ReplicaSet',
    'ReplicationController',
    'ResourceQuota',
    'Service',
    'StatefulSet',
    'StorageClass',
    'VolumeAttachment',
  ] satisfies (keyof ObjectsByKind)[]
).map(lookUpKind);

/**
 * Creates the `Evidence` that a diagnosis reads. Lists, edits and traffic data are fetched on first use and
 * then cached. Lists reject with ApiError.
 */
export function gatherEvidence(
  client: Client,
  recordedEvidence: RecordedEvidence,
  nowMs: number,
  options: {
    readonly readsSecrets?: boolean;
    /** For a diagnosis of one object: requests only what it needs from each list. */
    readonly selects?: boolean;
  } = {},
): Evidence {
  const responses = new Map<string, Promise<unknown>>();
  const fetchOnce = <T>(key: string, fetch: () => Promise<T>): Promise<T> => {
    if (!responses.has(key)) responses.set(key, fetch());
    return responses.get(key) as Promise<T>;
  };
  const chooseSelectors = (listKey: string, needed: Selection | undefined) => {
    const selectors = options.selects && needed ? toSelectors(needed) : undefined;
    const key = `${listKey} ${JSON.stringify(selectors)}`;
    const selectionCount = [...responses.keys()].filter((other) => other.startsWith(`${listKey} {`)).length;
    const isWorthwhile = responses.has(key) || (!responses.has(listKey) && selectionCount < selectionsMax);
    return selectors && isWorthwhile ? { key, selectors } : { key: listKey };
  };
  const unredactedEvidence: Omit<Evidence, 'redactOutput'> = {
    nowMs,
    list: <Kind extends keyof ObjectsByKind>(kind: Kind, namespace = '', needed?: Selection) => {
      const { key, selectors } = chooseSelectors(
        `list ${kind} ${namespace}`,
        kind === 'Event' ? undefined : needed,
      );
      return fetchOnce(key, async () => {
        const options = {
          namespace: namespace || undefined,
          fieldSelector: kind === 'Event' ? 'type=Warning' : undefined,
          ...selectors,
        };
        const { items } = await client
          .for<ObjectsByKind[Kind]>(lookUpKind(kind))
          .list(options, { deadlineMs });
        return items;
      });
    },
    edits: ({ kind, namespace, name }) => {
      const { group, resource } = lookUpKind(kind);
      return fetchOnce(`edits ${kind} ${namespace} ${name}`, () =>
        recordedEvidence.edits({ group, resource, namespace, name }),
      );
    },
    traffic: (service) => fetchOnce(`traffic ${service}`, () => recordedEvidence.traffic(service)),
    sockets: (namespace) => fetchOnce(`sockets ${namespace}`, () => recordedEvidence.sockets(namespace)),
    failedConnections: () => fetchOnce('failedConnections', recordedEvidence.failedConnections),
    lastLogLine: recordedEvidence.lastLogLine,
    secretType: async ({ namespace, name }) => {
      if (!options.readsSecrets) return undefined;
      try {
        const { type = 'Opaque' } = await client.for<Secret>(secretKind).get(namespace, name, { deadlineMs });
        return { type };
      } catch (error) {
        // A result without a type means that the Secret does not exist.
        if (error instanceof ApiError && error.code === 404) return {};
        throw error;
      }
    },
  };
  return redactEvidence(unredactedEvidence, options.readsSecrets ? client : undefined);
}

/** Returns undefined for a name that a selector cannot express, such as a mistyped one. */
function toSelectors(needed: Selection): { fieldSelector: string } | { labelSelector: string } | undefined {
  if ('name' in needed)
    return /^[\w.-]+$/.test(needed.name) ? { fieldSelector: `metadata.name=${needed.name}` } : undefined;
  const terms = Object.entries(needed.labels ?? {}).map(([key, value]) => `${key}=${value}`);
  return terms.length === 0 ? undefined : { labelSelector: terms.join() };
}
