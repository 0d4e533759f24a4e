import type { Clock } from '@kubelab/world';
import type { UserInfo } from './scope.js';

/**
 * Default of --traced-changes-per-second. `kubectl apply` stays below this rate, even for a folder of
 * manifests.
 */
export const tracedChangesPerSecondDefault = 20;

const writeMethods = ['POST', 'PUT', 'PATCH', 'DELETE'];
/** Paths that are not traced: clients write Leases and Events all the time, and reviews change nothing. */
const untracedPathPattern =
  /^\/apis\/(coordination|events|authorization|authentication)\.k8s\.io\/|^\/api\/v1\/(namespaces\/[^/]+\/)?events(\/|$)/;
const componentUserPattern = /^(system:(?!serviceaccount:)|system:serviceaccount:kube-system:|kubelab:)/;
const componentGroups = ['kubelab:apiservers', 'kubelab:etcd-members', 'kubelab:hollow-nodes'];

/** The parts of a request that are known before its body is read. */
export interface RequestHead {
  readonly method: string;
  readonly path: string;
  readonly query: Readonly<Record<string, readonly string[]>>;
  readonly headers: Readonly<Record<string, string>>;
  /** Absent if the client is not authenticated. */
  readonly user: UserInfo | undefined;
}

/**
 * Selects the requests whose traces are kept regardless of the sampling rate: writes by users, as opposed to
 * cluster components. As a result, `kubelab trace KIND/NAME` can explain each apply, scale and delete.
 * `perSecondMax` limits the cost when clients write a lot.
 */
export class WriteTraceSampler {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #perSecondMax: number;
  #windowStartMs = Number.NEGATIVE_INFINITY;
  #sampledInWindow = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, perSecondMax: number) {
    this.#clock = clock;
    this.#perSecondMax = perSecondMax;
  }

  /** Whether this request is traced regardless of the sampling rate. */
  shouldSample(request: RequestHead): boolean {
    return isUserWrite(request) && this.#isWithinLimit();
  }

  #isWithinLimit(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#windowStartMs >= 1_000) {
      this.#windowStartMs = nowMs;
      this.#sampledInWindow = 0;
    }
    if (this.#sampledInWindow >= this.#perSecondMax) return false;
    this.#sampledInWindow += 1;
    return true;
  }
}

function isUserWrite({ method, path, query, headers, user }: RequestHead): boolean {
  if (user === undefined || !writeMethods.includes(method)) return false;
  if (query.dryRun !== undefined || untracedPathPattern.test(path)) return false;
  // An impersonated write counts as a user's write, because the dashboard impersonates the signed-in user.
  if (headers['impersonate-user'] !== undefined) return true;
  return (
    !componentUserPattern.test(user.name) && !user.groups.some((group) => componentGroups.includes(group))
  );
}
