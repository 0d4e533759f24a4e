/** The runtimes that a user can choose (docs/tasks/runtimes.md). */
export const runtimeChoices = ['process', 'namespace'] as const;
/**
 * The ways in which a node runs pods. `restricted` applies if there are no containers and the user has not
 * chosen `process`. It runs only the built-in images' own programs, as host processes.
 */
export const runtimeNames = [...runtimeChoices, 'restricted'] as const;
export type RuntimeName = (typeof runtimeNames)[number];

/** The programs that can run a container's OCI bundle, in the order of preference. */
export const ociRuntimeNames = ['crun', 'runc', 'built-in'] as const;
export type OciRuntimeName = (typeof ociRuntimeNames)[number];
