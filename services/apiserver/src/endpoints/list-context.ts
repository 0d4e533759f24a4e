import type { KindInfo, Versioned } from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import type { EventLoop } from '../storage/pace.js';
import type { AcceptedForm } from './negotiate.js';

/** Longer lists are streamed in pieces of this size. Other requests are served between two pieces. */
export const pieceBytes = 128 * 1024;

export interface ListContext extends EventLoop {
  readonly call: ApiCall;
  readonly kind: KindInfo;
  readonly form: AcceptedForm;
  readonly metadata: object;
  readonly nowMs: number;
  readonly kubernetesVersion?: Versioned['kubernetesVersion'];
}
