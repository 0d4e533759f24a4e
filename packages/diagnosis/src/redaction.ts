import { ApiError, type Event, type Pod, type Secret, secretKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { type OutputSource, redactMessages, redactOutput, secretNames } from '@kubelab/telemetry/redaction';
import type { Evidence, ObjectsByKind, Selection } from './contract.js';

const deadlineMs = 10_000;

type RawEvidence = Omit<Evidence, 'redactOutput'>;

/**
 * Redacts the messages of Pods and Events in a diagnosis's input (`Evidence`), so that its findings can quote
 * them. With `secretClient`, only the values of a pod's Secrets are masked. Without it, all output of a pod
 * that uses Secrets is hidden.
 */
export function redactEvidence(rawEvidence: RawEvidence, secretClient: Client | undefined): Evidence {
  const secretCache = new Map<string, Promise<KnownSecret | undefined>>();
  /** By the unredacted list. */
  const listCache = new WeakMap<object, Promise<readonly unknown[]>>();

  const loadRedactionContext = async (pod: Pod | undefined): Promise<OutputSource> => {
    if (pod === undefined || secretClient === undefined) return { pod };
    const { namespace = '', creationTimestamp } = pod.metadata;
    const secretValues: string[] = [];
    for (const name of secretNames(pod)) {
      const key = `${namespace}/${name}`;
      if (!secretCache.has(key))
        secretCache.set(key, readSecret(rawEvidence, secretClient, { namespace, name }));
      const secret = await secretCache.get(key);
      // If the Secret changed after the pod was created, the pod may print the previous value, which is
      // unknown and cannot be masked.
      if (secret === undefined || secret.changedAtSeconds > epochSeconds(creationTimestamp)) return { pod };
      secretValues.push(...secret.values);
    }
    return { pod, secretValues };
  };
  const redactPods = async (namespace: string | undefined, needed: Selection | undefined): Promise<Pod[]> => {
    const pods = await rawEvidence.list('Pod', namespace, needed);
    const hasMessage = ({ status = {} }: Pod) => JSON.stringify(status).includes('"message"');
    return Promise.all(
      pods.map(async (pod) => (hasMessage(pod) ? redactMessages(pod, await loadRedactionContext(pod)) : pod)),
    );
  };
  const redactEvents = async (namespace: string | undefined): Promise<Event[]> => {
    const events = await rawEvidence.list('Event', namespace);
    const pods = new Map((await rawEvidence.list('Pod', namespace)).map((pod) => [pod.metadata.uid, pod]));
    return Promise.all(
      events.map(async (event) =>
        redactMessages(event, await loadRedactionContext(pods.get(event.involvedObject.uid))),
      ),
    );
  };

  return {
    ...rawEvidence,
    list: <Kind extends keyof ObjectsByKind>(kind: Kind, namespace?: string, needed?: Selection) => {
      const rawList = rawEvidence.list(kind, namespace, needed);
      if (kind !== 'Pod' && kind !== 'Event') return rawList;
      if (!listCache.has(rawList))
        listCache.set(rawList, kind === 'Pod' ? redactPods(namespace, needed) : redactEvents(namespace));
      return listCache.get(rawList) as Promise<readonly ObjectsByKind[Kind][]>;
    },
    redactOutput: async (pod, text) => redactOutput(text, await loadRedactionContext(pod)),
  };
}

interface KnownSecret {
  readonly values: readonly string[];
  /** The time of the last change, with the resolution of API timestamps. */
  readonly changedAtSeconds: number;
}

/** Returns undefined if the Secret cannot be read. The caller then hides all output. */
async function readSecret(
  evidence: RawEvidence,
  client: Client,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): Promise<KnownSecret | undefined> {
  try {
    const { metadata, data = {} } = await client.for<Secret>(secretKind).get(namespace, name, { deadlineMs });
    const times = [metadata.creationTimestamp, ...(metadata.managedFields ?? []).map(({ time }) => time)];
    // Removing a key leaves no time in managedFields.
    const edits = await evidence.edits({ kind: 'Secret', namespace, name });
    const updatedAtMs = edits.findLast(({ change }) => change.type === 'updated')?.change.timeMs ?? 0;
    return {
      values: Object.values(data).map((value) => Buffer.from(value, 'base64').toString()),
      changedAtSeconds: Math.max(Math.floor(updatedAtMs / 1_000), ...times.map(epochSeconds)),
    };
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

function epochSeconds(timestamp: string | null | undefined): number {
  return timestamp ? Date.parse(timestamp) / 1_000 : 0;
}
