// Searches for an OCI runtime and a placement with which containers start on this machine. The placement says
// whether the cluster runs in the host network (`machine`), in its own network namespace, or in a user
// namespace.

import type { OciRuntimeName, Placement } from '@kubelab/supervisor/cluster';

export interface RuntimeCandidate {
  readonly placement: Placement;
  readonly ociRuntime: OciRuntimeName;
}

export interface RuntimeFailure {
  readonly ociRuntime: OciRuntimeName;
  readonly reason: string;
}

/**
 * The checks that the search runs on a machine. The `missing...` methods return unmet requirements, each with
 * advice on how to meet it.
 */
export interface MachineChecks {
  /** The runtimes to try, in the order of preference. */
  readonly ociRuntimes: readonly OciRuntimeName[];
  /** Appended to the error message if all runtimes fail. */
  readonly advice: string;
  /** A new cluster of root gets its own network, even if it could use that of the machine. */
  readonly prefersOwnNetwork?: boolean | undefined;
  missingForNetwork(): Promise<readonly string[]>;
  /** Only called after a failure, to explain it. */
  missingPrivileges(placement: Placement): Promise<readonly string[]>;
  /** Starts a container. Returns why that failed, or undefined. */
  selfTest(attempt: RuntimeCandidate): Promise<string | undefined>;
}

export interface WorkingRuntime extends RuntimeCandidate {
  /** The preferred runtimes that failed. */
  readonly failures: readonly RuntimeFailure[];
  /** Unmet requirements that prevent a new cluster started by root from using this machine's own network. */
  readonly missingForMachine: readonly string[];
}

export interface UnmetRequirements {
  readonly missing: readonly string[];
}

/**
 * Returns the first placement and runtime with which a container starts. `fixedPlacement` is the only
 * placement to try. It is undefined when root creates a new cluster, which may use any placement.
 */
export async function findWorkingRuntime(
  checks: MachineChecks,
  fixedPlacement: Placement | undefined,
): Promise<WorkingRuntime | UnmetRequirements> {
  if (fixedPlacement === undefined && checks.prefersOwnNetwork) {
    const result = await searchRuntimes(checks, 'namespaces', []);
    if (!('missing' in result)) return result;
  }
  const missingForNetwork =
    (fixedPlacement ?? 'machine') === 'machine' ? await checks.missingForNetwork() : [];
  if (fixedPlacement !== undefined)
    return missingForNetwork.length > 0
      ? { missing: missingForNetwork }
      : searchRuntimes(checks, fixedPlacement, []);
  const rootResult = await searchRuntimes(
    checks,
    missingForNetwork.length === 0 ? 'machine' : 'namespaces',
    missingForNetwork,
  );
  if (!('missing' in rootResult)) return rootResult;
  const userNamespaceResult = await searchRuntimes(checks, 'user-namespace', rootResult.missing);
  if (!('missing' in userNamespaceResult)) return userNamespaceResult;
  const [firstExtra = '', ...otherExtras] = userNamespaceResult.missing.filter(
    (line) => !rootResult.missing.includes(line),
  );
  return {
    missing:
      firstExtra === ''
        ? rootResult.missing
        : [...rootResult.missing, `or else ${firstExtra}`, ...otherExtras],
  };
}

async function searchRuntimes(
  checks: MachineChecks,
  placement: Placement,
  missingForMachine: readonly string[],
): Promise<WorkingRuntime | UnmetRequirements> {
  const failures: RuntimeFailure[] = [];
  for (const ociRuntime of checks.ociRuntimes) {
    const reason = await checks.selfTest({ placement, ociRuntime });
    if (reason === undefined) return { placement, ociRuntime, failures, missingForMachine };
    // Without the privileges, no other runtime would work.
    const missing = failures.length === 0 ? await checks.missingPrivileges(placement) : [];
    if (missing.length > 0) return { missing };
    failures.push({ ociRuntime, reason });
  }
  return { missing: [`a test container to start, but ${failuresText(failures)}; ${checks.advice}`] };
}

/** For example `crun and runc failed (no space left); built-in failed (exit code 1)`. */
function failuresText(failures: readonly RuntimeFailure[]): string {
  const listFormat = new Intl.ListFormat('en-GB');
  return [...new Set(failures.map(({ reason }) => reason))]
    .map((reason) => {
      const names = failures
        .filter((failure) => failure.reason === reason)
        .map(({ ociRuntime }) => ociRuntime);
      return `${listFormat.format(names)} failed (${reason})`;
    })
    .join('; ');
}
