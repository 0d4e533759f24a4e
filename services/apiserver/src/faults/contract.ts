// The in-process interface for injecting faults into an apiserver, and for observing one client's requests.

import type { KubeObject } from '@kubelab/api';
import type { ApiFault, FaultActivity } from '@kubelab/chaos';

/** An authorized request for a resource. Fields that do not apply are empty strings. */
export interface ObservedRequest {
  readonly verb: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  /**
   * The object's name, taken from the path, the body of a create request, or a field selector for
   * `metadata.name`.
   */
  readonly name: string;
  /** Taken from the body of a create request. */
  readonly generateName: string;
  /** The query parameter `resourceVersion`. */
  readonly resourceVersion: string;
  /** A list or watch that a `staleList` fault may serve from an earlier revision. */
  readonly allowsStale: boolean;
  readonly dryRun: boolean;
}

export interface ObservedResponse {
  readonly code: number;
  /** The object in the response to a successful write. Undefined if the response is a Status or a list. */
  readonly object: KubeObject | undefined;
}

/** A change that a watch reports. The initial state and bookmarks do not count as changes. */
export interface ObservedEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  /** Shared with the server's cache: it must not be changed. */
  readonly object: KubeObject;
  readonly revision: number;
}

/**
 * Observes one user's requests. All calls about a request get the same ObservedRequest. The methods must not
 * throw.
 */
export interface ClientObserver {
  /** Called before faults are chosen, so a fault that is added here can hit this request. */
  onRequest?(request: ObservedRequest): void;
  /**
   * Called after the request was applied or has failed. The response is delayed until this method finishes,
   * and is dropped if it returns 'lose'.
   */
  onResponse?(
    request: ObservedRequest,
    response: ObservedResponse,
  ): Promise<'lose' | undefined> | 'lose' | undefined;
  /** Called before faults act on the event, so a fault that is added here can withhold the event. */
  onEvent?(watch: ObservedRequest, event: ObservedEvent): void;
  /** Called when the event has passed all faults and is queued for the client. */
  onDelivered?(watch: ObservedRequest, event: ObservedEvent): void;
}

/**
 * A handle to an injected fault. Its `hits` (the number of affected requests) and `warnings` update as
 * requests arrive.
 */
export interface ApiFaultHandle extends FaultActivity {
  /** Removes the fault. Calling it again has no effect. */
  heal(): void;
}

/** The faults of one apiserver, for code in its process. All changes take effect immediately. */
export interface ApiFaultControl {
  /** The fault must be valid. `durationMs` is ignored: the caller must heal the fault. */
  add(id: string, fault: ApiFault): ApiFaultHandle;
  /** Observes the user's requests and watches until the returned function is called. */
  observe(user: string, observer: ClientObserver): () => void;
}
