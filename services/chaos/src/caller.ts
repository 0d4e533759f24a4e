// For programs that call chaos-0: the CLI and failover tests.
import { isObject } from '@kubelab/api';
import { type ExerciseCaller, type Fault, faultTypeOf, type ScenarioEvent } from '@kubelab/chaos';
import type { ApiTransport } from '@kubelab/client';
import { noBytes, type WireClient } from '@kubelab/wire';

const deadlineMs = 60_000;

/** Reports whether the fault lasts until it is healed. */
export function lastsUntilHealed(fault: Fault): boolean {
  return faultTypeOf(fault.kind).isInstant !== true || (fault.kind === 'kill' && fault.wholeNode === true);
}

export async function callChaos<T>(client: WireClient, method: string, head: object): Promise<T> {
  return (await client.request(method, { head, payload: noBytes }, { deadlineMs })).head as T;
}

/**
 * During a scenario or exercise, chaos-0 can ask the CLI to patch an object with the user's credentials.
 * Returns the function that sends such a patch to the apiserver.
 */
export function createPatcher(api: ApiTransport): ExerciseCaller['patch'] {
  return async ({ path, query, contentType, body }) => {
    const headers = { 'content-type': contentType };
    const response = await api.request({
      method: 'PATCH',
      path,
      query,
      headers,
      body: new TextEncoder().encode(body),
    });
    if (response.code < 300) return;
    const status: unknown = JSON.parse(new TextDecoder().decode(response.body));
    throw new Error(isObject(status) ? String(status.message) : `status ${response.code}`);
  };
}

/**
 * Validates one progress event that chaos-0 streams while it runs a scenario. `head` is the JSON part of the
 * wire message.
 */
export function parseScenarioEvent(head: unknown): ScenarioEvent {
  if (isEvent(head)) return head;
  throw new Error('chaos-0 sent a malformed scenario step');
}

function isEvent(head: unknown): head is ScenarioEvent {
  return typeof head === 'object' && head !== null && ('done' in head || 'step' in head);
}
