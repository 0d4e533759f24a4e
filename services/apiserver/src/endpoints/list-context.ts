import type { KindInfo, Versioned } from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import type { EventLoop } from '../storage/time-slice.js';
import type { AcceptedForm } from './negotiate.js';

/** Longer lists are streamed in chunks of this size. The apiserver serves other requests between chunks. */
export const listChunkBytes = 128 * 1024;

/** The inputs for encoding a list response (list-body.ts, protobuf-list.ts). */
export interface ListContext extends EventLoop {
  readonly call: ApiCall;
  readonly kind: KindInfo;
  /** The response format that was negotiated from the Accept header. */
  readonly form: AcceptedForm;
  /** The list's metadata, such as `resourceVersion` and `continue`. */
  readonly metadata: object;
  /** The current time, for the Age columns of tables. */
  readonly nowMs: number;
  readonly kubernetesVersion?: Versioned['kubernetesVersion'];
}
