// Helpers for the tests of server-side apply and managedFields.

import {
  ApiError,
  applyIntent,
  decodeObject,
  type KindInfo,
  type KubeObject,
  type StatusCause,
  trackUpdate,
} from '../../src/index.js';

export const minuteMs = 60_000;
export const startTimeMs = Date.parse('2026-01-01T12:00:00Z');

export function writeContext(kind: KindInfo, manager: string, minutes = 0, subresource = '') {
  return { kind, manager, subresource, nowMs: startTimeMs + minutes * minuteMs };
}

interface ApplyOptions {
  /** The time of the write, in minutes after `startTimeMs`. */
  readonly minutes?: number;
  readonly force?: boolean;
}

/**
 * Simulates a server-side apply of `body`. `live` is the stored object, or undefined if the apply creates it.
 */
export function apply(
  kind: KindInfo,
  manager: string,
  live: KubeObject | undefined,
  body: object,
  { minutes = 0, force = false }: ApplyOptions = {},
): KubeObject {
  const { object } = decodeObject(kind, body);
  return applyIntent({ ...writeContext(kind, manager, minutes), force }, live, object);
}

/** Simulates a create or update, and returns the object with its new managedFields. */
export function update(
  kind: KindInfo,
  manager: string,
  live: KubeObject | undefined,
  body: object,
  minutes = 0,
) {
  const { object } = decodeObject(kind, body);
  if (live !== undefined && object.metadata.managedFields === undefined)
    object.metadata.managedFields = structuredClone(live.metadata.managedFields ?? []);
  trackUpdate(writeContext(kind, manager, minutes), live, object);
  return object;
}

export function fieldsOwnedBy(object: KubeObject, manager: string): unknown {
  return object.metadata.managedFields?.find((entry) => entry.manager === manager)?.fieldsV1;
}

export function managersOf(object: KubeObject): string[] {
  return (object.metadata.managedFields ?? []).map((entry) => `${entry.manager} ${entry.operation}`);
}

export function catchConflict(action: () => unknown): { message: string; causes: StatusCause[] } {
  try {
    action();
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
    return { message: error.message, causes: error.status.details?.causes ?? [] };
  }
  return { message: 'no conflict', causes: [] };
}

export const configMapWith = (data: Record<string, string>, metadata: object = {}) => ({
  metadata: { name: 'c', ...metadata },
  data,
});
export const deployment = (spec: object) => ({ metadata: { name: 'd' }, spec });
export const templateWith = (...containerList: object[]) => ({
  template: { spec: { containers: containerList } },
});
