import type { ComponentKind } from '../topology.js';

/**
 * The size in MiB of V8's semi-spaces (half of the young generation). V8's default is 16, and a component
 * that is always busy never releases that memory. The scheduler, the controllers and the hollow kubelet keep
 * the default: their heap shrinks when they are idle.
 */
const semiSpaceMiB: Partial<Record<ComponentKind, number>> = {
  'etcd-raft': 4,
  apiserver: 4,
  endpoint: 1,
  kubelet: 2,
  // A smaller one is full before connections end. Their objects are then copied, which costs
  // a quarter more processor time.
  'kube-proxy': 4,
  'cloud-controller-manager': 1,
  dns: 1,
};

/**
 * Settings for glibc's malloc. By default it keeps freed memory in up to eight arenas per processor and
 * raises its thresholds up to 32 MiB. After many large objects, apiservers and members of the store then held
 * twice the memory that they used. With these settings the memory returns to the system.
 */
export const allocatorSettings = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: '65536',
  MALLOC_TRIM_THRESHOLD_: '65536',
};

const allocatorSettingsByKind: Partial<Record<ComponentKind, Readonly<Record<string, string>>>> = {
  // glibc puts large blocks into the free top of its heap if they fit, whatever the threshold. The store
  // keeps them for long, so its heap would grow with each. A smaller top costs a few per cent of its time.
  'etcd-raft': { MALLOC_TOP_PAD_: '16384' },
  // V8's compiler needs much memory for a short time. In the arena of the main thread, it would leave gaps.
  apiserver: { MALLOC_ARENA_MAX: '8' },
};

/** Further settings of one kind, which take precedence over `allocatorSettings`. */
export function ownAllocatorSettings(kind: ComponentKind): Readonly<Record<string, string>> {
  return allocatorSettingsByKind[kind] ?? {};
}

/** The arguments for Node.js that limit a component's memory. They come before the program's name. */
export function memoryFlags(kind: ComponentKind): readonly string[] {
  const semiSpace = semiSpaceMiB[kind];
  return semiSpace === undefined ? [] : [`--max-semi-space-size=${semiSpace}`];
}

/** These connect to servers outside of the cluster: webhooks and registries. */
const trustingKinds: readonly ComponentKind[] = ['apiserver', 'kubelet'];

/**
 * A component's environment. OpenSSL reads all certificate authorities of `SSL_CERT_FILE` before the first
 * connection, which takes 35 ms. Components that only connect to the cluster do without them.
 */
export function environmentOf(
  kind: ComponentKind,
  given: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const env: Record<string, string> = { ...allocatorSettings, ...ownAllocatorSettings(kind), ...given };
  const exportsSpans = (given.OTEL_EXPORTER_OTLP_ENDPOINT ?? '') !== '';
  if (exportsSpans || trustingKinds.includes(kind)) return env;
  const { SSL_CERT_FILE: _, ...others } = env;
  return others;
}

/** The arguments of a supervisor in the background, and of the process outside of a rootless cluster. */
export const supervisorFlags: readonly string[] = ['--max-semi-space-size=1'];
