import { type ComponentKind, descriptionOf } from '@kubelab/topology';

/**
 * Settings for glibc's malloc. By default it keeps freed memory in up to eight arenas per CPU and
 * raises its thresholds up to 32 MiB. After many large objects, apiservers and etcd members then hold
 * twice the memory that they use. With these settings the memory returns to the system.
 */
export const allocatorSettings = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: '65536',
  MALLOC_TRIM_THRESHOLD_: '65536',
};

/** Returns the malloc settings of a component kind, which take precedence over `allocatorSettings`. */
export function allocatorOverrides(kind: ComponentKind): Readonly<Record<string, string>> {
  return descriptionOf(kind).process?.allocator ?? {};
}

/** The arguments for Node.js that limit a component's memory. They come before the program's name. */
export function memoryFlags(kind: ComponentKind): readonly string[] {
  const { semiSpaceMiB, heapGrowthPercent } = descriptionOf(kind).process ?? {};
  return [
    ...(semiSpaceMiB === undefined ? [] : [`--max-semi-space-size=${semiSpaceMiB}`]),
    ...(heapGrowthPercent === undefined ? [] : [`--heap-growing-percent=${heapGrowthPercent}`]),
  ];
}

/**
 * The arguments for Node.js in a short-lived cluster. V8's memory reducer runs up to three full garbage
 * collections whenever a process becomes quiet, which it does after each burst of pod changes.
 */
export function shortLivedFlags(env: Readonly<Record<string, string>>): readonly string[] {
  return env.KUBELAB_SHORT_LIVED ? ['--no-memory-reducer'] : [];
}

/**
 * A component's environment. OpenSSL reads all certificate authorities of `SSL_CERT_FILE` before the first
 * connection, which takes 35 ms. The variable is therefore removed for components that only connect within
 * the cluster.
 */
export function environmentOf(
  kind: ComponentKind,
  baseEnv: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  // Returning memory costs page faults, and a temporary cluster saves CPU time instead.
  const allocator = baseEnv.KUBELAB_SHORT_LIVED ? {} : { ...allocatorSettings, ...allocatorOverrides(kind) };
  const env: Record<string, string> = { ...allocator, ...baseEnv };
  const exportsSpans = baseEnv.OTEL_EXPORTER_OTLP_ENDPOINT || baseEnv.OTEL_EXPORTER_OTLP_TRACES_ENDPOINT;
  if (exportsSpans || descriptionOf(kind).process?.needsPublicCas) return env;
  const { SSL_CERT_FILE: _, ...envWithoutCertFile } = env;
  return envWithoutCertFile;
}

/** Arguments for Node.js with which benchmarks observe a process (testing/bench/README.md). */
export function benchmarkFlags(env: Readonly<Record<string, string>>): readonly string[] {
  return (env.KUBELAB_BENCH_NODE_FLAGS ?? '').split(' ').filter((flag) => flag !== '');
}

/**
 * Returns the Node.js flags for a background supervisor, and for the process that stays outside a rootless
 * cluster's namespaces.
 */
export function supervisorFlags(env: Readonly<Record<string, string>>): readonly string[] {
  return ['--max-semi-space-size=1', ...shortLivedFlags(env), ...benchmarkFlags(env)];
}
