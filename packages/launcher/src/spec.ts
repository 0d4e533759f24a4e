/**
 * The part of an OCI bundle's `config.json` that kubelab uses (runtime-spec 1.0.2, config.md and
 * config-linux.md).
 */
export interface Spec {
  readonly ociVersion: string;
  /** `path` is relative to the bundle, like the sources of bind mounts. */
  readonly root: { readonly path: string; readonly readonly: boolean };
  readonly process: Process;
  readonly mounts: readonly Mount[];
  readonly annotations: Readonly<Record<string, string>>;
  readonly linux: {
    readonly namespaces: readonly Namespace[];
    readonly uidMappings?: readonly IdMapping[];
    readonly gidMappings?: readonly IdMapping[];
    readonly rootfsPropagation: 'rslave';
    readonly maskedPaths: readonly string[];
    readonly readonlyPaths: readonly string[];
    readonly seccomp?: SeccompProfile;
    readonly cgroupsPath?: string;
    readonly resources?: {
      readonly devices: readonly { readonly allow: boolean; readonly access: string }[];
    };
  };
}

export interface Process {
  readonly terminal: boolean;
  readonly user: {
    readonly uid: number;
    readonly gid: number;
    readonly additionalGids: readonly number[];
  };
  readonly args: readonly string[];
  /** Entries of the form `NAME=value`. */
  readonly env: readonly string[];
  readonly cwd: string;
  /** Names such as `CAP_CHOWN`. */
  readonly capabilities: Readonly<Record<'bounding' | 'effective' | 'permitted', readonly string[]>>;
  readonly noNewPrivileges: boolean;
  readonly apparmorProfile?: string;
}

export interface Mount {
  readonly destination: string;
  /** `bind`, or the name of a file system. */
  readonly type: string;
  readonly source: string;
  readonly options: readonly string[];
}

/** Without `path`, the container gets a new namespace. */
export interface Namespace {
  readonly type: 'pid' | 'network' | 'mount' | 'ipc' | 'uts' | 'user' | 'cgroup';
  readonly path?: string;
}

export interface IdMapping {
  readonly containerID: number;
  readonly hostID: number;
  readonly size: number;
}

/** The `linux.seccomp` section, which is also the format of Kubernetes' localhost profiles. */
export interface SeccompProfile {
  readonly defaultAction: string;
  readonly defaultErrnoRet?: number;
  readonly architectures?: readonly string[];
  readonly flags?: readonly string[];
  readonly syscalls?: readonly SyscallRule[];
}

export interface SyscallRule {
  readonly names: readonly string[];
  readonly action: string;
  readonly errnoRet?: number;
  /** Conditions on the system call's arguments, all of which must match. */
  readonly args?: readonly ArgumentRule[];
}

export interface ArgumentRule {
  readonly index: number;
  /** SCMP_CMP_MASKED_EQ compares `argument & value` with `valueTwo`. */
  readonly value: number;
  readonly valueTwo?: number;
  readonly op: string;
}

/** A bundle that no runtime can run, for example because a string contains a NUL byte. */
export class InvalidBundleError extends Error {
  override readonly name = 'InvalidBundleError';
}

/** A feature that crun and runc have, but the built-in runtime lacks. The message names the feature. */
export class UnsupportedFeatureError extends Error {
  override readonly name = 'UnsupportedFeatureError';
}
