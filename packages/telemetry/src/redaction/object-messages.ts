import { isRecord, valueAt } from '@kubelab/world/helpers';
import { redactText } from './credentials.js';
import type { OutputSource } from './pod-secrets.js';
import { redactOutput } from './program-output.js';

/**
 * Reasons of waiting containers and of Events whose message may contain a program's output or an expanded
 * environment variable.
 */
const programOutputReasons = /^(Unhealthy|ProbeWarning|RunContainerError|StartError|\w*Hook(Error)?)$/;
/**
 * With these reasons, the message may contain the container runtime's output, unless it matches
 * `podSpecErrors`.
 */
const containerCreationReasons = /^(Failed|CreateContainer(Config)?Error)$/;
/** The kubelet's messages about a problem in the pod spec, such as a missing Secret or image. */
const podSpecErrors =
  /^(Error: )?((configmap|secret) "[^"]*" not found|couldn't find key |couldn't parse env file|environment variable key |missing value for |container('s| has) runAs|failed to mount image volume|Failed to pull image|\w*Image\w*$)/;

/**
 * Returns a copy of a Pod, or of an Event about that pod, with credentials masked in its `message` fields.
 * `source` has the pod and its known Secret values.
 */
export function redactMessages<T extends object>(object: T, source: OutputSource): T {
  if ('status' in object) return { ...object, status: redactNested(object.status, 'status', source) };
  const message = valueAt(object, 'message');
  if (typeof message !== 'string') return object;
  return { ...object, message: redactMessage(message, valueAt(object, 'reason'), source) };
}

function redactNested(value: unknown, parentField: string, source: OutputSource): unknown {
  if (Array.isArray(value)) return value.map((item) => redactNested(item, parentField, source));
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).map(([name, fieldValue]) => {
    if (name !== 'message' || typeof fieldValue !== 'string')
      return [name, redactNested(fieldValue, name, source)];
    // A termination message is written by the container, so it is always treated as program output.
    return [
      name,
      parentField === 'terminated'
        ? redactOutput(fieldValue, source)
        : redactMessage(fieldValue, value.reason, source),
    ];
  });
  return Object.fromEntries(entries);
}

/** Redacts the message of a waiting container or an Event. The kubelet's own messages stay readable. */
export function redactMessage(message: string, reason: unknown, source: OutputSource): string {
  return mayContainOutput(message, reason) ? redactOutput(message, source) : redactText(message);
}

/** Whether the message of a waiting container or an Event may quote a program or its command line. */
export function mayContainOutput(message: string, reason: unknown): boolean {
  return (
    programOutputReasons.test(String(reason)) ||
    (containerCreationReasons.test(String(reason)) && !podSpecErrors.test(message))
  );
}
