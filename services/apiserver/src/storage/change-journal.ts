import {
  configMapKind,
  deepEqual,
  isObject,
  type KubeObject,
  leaseKind,
  nodeKind,
  secretKind,
} from '@kubelab/api';
import type { Change, ChangeRecord } from '@kubelab/history/changes';
import type { Telemetry } from '@kubelab/telemetry';
import { redactSetting, withoutCredentials } from '@kubelab/telemetry/redaction';
import { listOf, valueAt } from '@kubelab/world/helpers';
import type { AcceptedWrite, RequestScope } from '../request/scope.js';
import { storedText } from './stored-object.js';

/** Estimated size in memory of a record without its object. */
const recordOverheadBytes = 400;
const changedKeysMax = 100;
const writesPerRequestMax = 10;
const kindsWithRollouts = ['Deployment', 'StatefulSet', 'DaemonSet'];
/** The verbs of the server's own writes, which have no request. */
const verbByChangeType = { created: 'create', updated: 'update', deleted: 'delete' } as const;

export interface Write extends AcceptedWrite {
  readonly scope: RequestScope;
  readonly timeMs: number;
}

type FindPod = (namespace: string, name: string) => KubeObject | undefined;

/**
 * Records this apiserver's writes under `changes` in the telemetry journal, from which the history service
 * (history-0) builds the change history of objects.
 */
export class ChangeJournal {
  readonly #telemetry: Telemetry;
  readonly #findPod: FindPod | undefined;

  constructor(telemetry: Telemetry, findPod?: FindPod) {
    this.#findPod = findPod;
    this.#telemetry = telemetry;
  }

  nowMs(): number {
    return this.#telemetry.tracer.nowMs();
  }

  /** Defers encoding until history-0 reads the record. */
  add(write: Write): void {
    const { journal, instance } = this.#telemetry;
    const { writes } = write.scope;
    if (writes !== undefined && writes.length < writesPerRequestMax) writes.push(write);
    if (!journal.isEnabled) return;
    const isHeartbeatWrite = isHeartbeat(write);
    if (isHeartbeatWrite && write.kind === leaseKind) return;
    const change = changeOf(write, instance);
    if (isHeartbeatWrite) {
      // A Node's heartbeat is recorded without the object. The next change names this revision as `previous`,
      // and would otherwise seem to follow a lost write.
      const record: ChangeRecord = { heartbeats: 1, ...change };
      journal.addLazy('changes', () => JSON.stringify(record), recordOverheadBytes);
      return;
    }
    const value = write.value ?? storedText(write.kind, write.object);
    journal.addLazy(
      'changes',
      lazyJournalLine(change, value, this.#findInvolvedPod(write.object)),
      recordOverheadBytes + value.length,
    );
  }

  /**
   * Returns the pod that a Warning Event refers to. How much of the Event's message is redacted depends on
   * whether that pod uses Secrets.
   */
  #findInvolvedPod({ type, involvedObject, regarding }: KubeObject): KubeObject | undefined {
    const reference = involvedObject ?? regarding;
    if (type !== 'Warning' || !isObject(reference) || reference.kind !== 'Pod') return undefined;
    const pod = this.#findPod?.(String(reference.namespace), String(reference.name));
    return pod?.metadata.uid === reference.uid ? pod : undefined;
  }
}

function lazyJournalLine(
  change: Change,
  value: Buffer | string,
  involvedPod: KubeObject | undefined,
): () => string {
  return () =>
    `${JSON.stringify(change).slice(0, -1)},"object":${withoutCredentials(change, value.toString().trimEnd(), involvedPod)}}`;
}

function changeOf(write: Write, instance: string): Change {
  const { kind, scope, before, object } = write;
  const type = write.value === undefined ? 'deleted' : before === undefined ? 'created' : 'updated';
  const startsRollout = isRollout(write);
  return {
    revision: write.revision,
    previous: kind === leaseKind ? undefined : Number(before?.metadata.resourceVersion ?? 0),
    timeMs: Math.round(write.timeMs * 100) / 100,
    type,
    group: (kind.storedAs ?? kind).group,
    resource: kind.resource,
    namespace: object.metadata.namespace ?? '',
    name: object.metadata.name,
    kind: kind.kind,
    uid: object.metadata.uid ?? '',
    user: scope.user.name,
    manager: scope.fieldManager,
    verb: scope.request?.verb ?? verbByChangeType[type],
    subresource: scope.request?.subresource ?? '',
    instance,
    trace: scope.trace,
    changedKeys: type === 'updated' ? redactedChangedKeys(write) : undefined,
    changedFields: startsRollout && type === 'updated' ? redactedChangedFields(write) : undefined,
    isRollout: startsRollout ? true : undefined,
  };
}

/** The keys whose change cannot be seen in the redacted object. */
function redactedChangedKeys({ kind, before, object }: Write): string[] | undefined {
  if (kind === secretKind) return changedKeys(before?.data, object.data);
  if (kind !== configMapKind) return undefined;
  const redactedValue = (state: KubeObject | undefined, key: string) =>
    redactSetting(key, String(valueAt(state, 'data', key)));
  const keys = changedKeys(before?.data, object.data).filter(
    (key) => redactedValue(before, key) === redactedValue(object, key),
  );
  return keys.length > 0 ? keys : undefined;
}

/** The variables and arguments whose change cannot be seen in the redacted workload. */
function redactedChangedFields({ kind, before, object }: Write): string[] | undefined {
  const [oldValues, newValues] = [programSettingsOf(before), programSettingsOf(object)];
  const changed = changedKeys(oldValues, newValues);
  if (changed.length === 0) return undefined;
  const [oldRedacted, newRedacted] = [before, object].map((state) =>
    programSettingsOf(JSON.parse(withoutCredentials(kind, JSON.stringify({ spec: state?.spec })))),
  );
  const fields = changed.filter((field) => oldRedacted?.[field] === newRedacted?.[field]);
  return fields.length > 0 ? fields : undefined;
}

/** Returns the values of a workload's variables and arguments, by field. */
function programSettingsOf(workload: unknown): Record<string, unknown> {
  const entries = ['containers', 'initContainers'].flatMap((list) =>
    listOf(valueAt(workload, 'spec', 'template', 'spec', list)).flatMap((container) => {
      const prefix = `spec.template.spec.${list}[${valueAt(container, 'name')}]`;
      return [
        ...listOf(valueAt(container, 'env')).map((variable) => [
          `${prefix}.env[${valueAt(variable, 'name')}].value`,
          valueAt(variable, 'value'),
        ]),
        ...['command', 'args'].flatMap((field) =>
          listOf(valueAt(container, field)).map((item, index) => [`${prefix}.${field}[${index}]`, item]),
        ),
      ];
    }),
  );
  return Object.fromEntries(entries);
}

function changedKeys(before: unknown, after: unknown): string[] {
  if (!isObject(before) || !isObject(after)) return [];
  const keys = Object.keys(after).filter((key) => Object.hasOwn(before, key) && before[key] !== after[key]);
  return keys.slice(0, changedKeysMax);
}

function isRollout({ kind, before, object }: Write): boolean {
  if (kind.group !== 'apps' || !kindsWithRollouts.includes(kind.kind)) return false;
  const templateOf = (workload?: KubeObject) =>
    isObject(workload?.spec) ? workload.spec.template : undefined;
  return !deepEqual(templateOf(before), templateOf(object));
}

/** Reports whether the write only renews a Lease, or the times in the conditions of a Node. */
function isHeartbeat({ kind, before, object, value }: Write): boolean {
  if (before === undefined || value === undefined) return false;
  if (kind !== leaseKind && kind !== nodeKind) return false;
  if (!isEqualExcept(before.metadata, object.metadata, ['managedFields', 'resourceVersion'])) return false;
  if (kind === leaseKind) return isEqualExcept(before.spec, object.spec, ['renewTime']);
  const [oldConditions, newConditions] = [conditionsOf(before), conditionsOf(object)];
  return (
    deepEqual(before.spec, object.spec) &&
    isEqualExcept(before.status, object.status, ['conditions']) &&
    oldConditions.length === newConditions.length &&
    oldConditions.every((condition, at) => isEqualExcept(condition, newConditions[at], ['lastHeartbeatTime']))
  );
}

function conditionsOf({ status }: KubeObject): readonly unknown[] {
  return isObject(status) && Array.isArray(status.conditions) ? status.conditions : [];
}

function isEqualExcept(a: unknown, b: unknown, ignoredKeys: readonly string[]): boolean {
  if (!isObject(a) || !isObject(b)) return a === b;
  const isEqual = (key: string) => ignoredKeys.includes(key) || deepEqual(a[key], b[key]);
  return Object.keys(a).every(isEqual) && Object.keys(b).every((key) => key in a || isEqual(key));
}
