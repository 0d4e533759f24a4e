// Determines whether and how this machine can run pods as containers. A "self-test" starts one test
// container. The "placement" is where the cluster runs: in the host network (`machine`), in its own network
// namespace, or in a user namespace.

import { dirname } from 'node:path';
import { findOciRuntimes, missingPrograms, ociRuntimeAdvice, unmetRequirements } from '@kubelab/kubelet';
import { type ClusterOptions, type OciRuntimeName, placementOf } from '@kubelab/supervisor/cluster';
import type { CommandHost } from '../../host/command-host.js';
import type { ContainerSupport } from '../settings/runtime-choice.js';
import { computeFingerprint } from './fingerprint.adapter.js';
import {
  findWorkingRuntime,
  type MachineChecks,
  type UnmetRequirements,
  type WorkingRuntime,
} from './runtime-search.js';
import { selfTest } from './self-test.adapter.js';
import { readOutcomes, writeOutcomes } from './self-test-cache.js';

export interface ContainerRequirements {
  /** The options of the cluster's last start. */
  readonly previousOptions: ClusterOptions | undefined;
  /** The OCI runtime that the user requested, if any. */
  readonly ociRuntime: OciRuntimeName | undefined;
  readonly ipv6: boolean;
  readonly prefersOwnNetwork?: MachineChecks['prefersOwnNetwork'];
}

/**
 * Finds out how this machine runs containers, by calling `selfTest` for each combination of network placement
 * and OCI runtime.
 */
export async function detectContainerSupport(
  host: CommandHost,
  { previousOptions, ociRuntime, ipv6, prefersOwnNetwork }: ContainerRequirements,
  selfTest: MachineChecks['selfTest'],
): Promise<WorkingRuntime | UnmetRequirements> {
  const { world } = host;
  const absentPrograms = await missingPrograms(world);
  if (absentPrograms.length > 0) return { missing: absentPrograms };
  const installedRuntimes = (await findOciRuntimes(world)).map(({ name }) => name);
  if (ociRuntime !== undefined && !installedRuntimes.includes(ociRuntime))
    return { missing: [`the program ${ociRuntime}: ${ociRuntimeAdvice}`] };
  const checks: MachineChecks = {
    ociRuntimes: ociRuntime === undefined ? installedRuntimes : [ociRuntime],
    advice: adviceFor(ociRuntime, installedRuntimes),
    missingForNetwork: () =>
      unmetRequirements(world, ipv6 ? ['machine-network', 'machine-ipv6'] : ['machine-network']),
    missingPrivileges: (placement) =>
      unmetRequirements(world, [placement === 'user-namespace' ? placement : 'rights']),
    selfTest,
    prefersOwnNetwork,
  };
  const mayChoosePlacement = host.uid === 0 && previousOptions?.runtime !== 'namespace';
  return findWorkingRuntime(
    checks,
    mayChoosePlacement ? undefined : placementOf(host, { ...previousOptions, runtime: 'namespace' }),
  );
}

function adviceFor(
  requestedRuntime: OciRuntimeName | undefined,
  installedRuntimes: readonly OciRuntimeName[],
): string {
  if (requestedRuntime !== undefined) return 'omit --oci-runtime to try the other runtimes';
  const diskAdvice = 'try a directory on another disk with --data DIR';
  return installedRuntimes.length === 1
    ? `${ociRuntimeAdvice}, or ${diskAdvice}`
    : `${diskAdvice}, or update crun and runc`;
}

/**
 * `path` is a file of cached self-test results. The results are valid for the file system that contains
 * `directory`.
 */
export type SelfTestCacheFile = Readonly<Record<'path' | 'directory', string>>;

export function selfTestCacheFileOf(dataDirectory: string): SelfTestCacheFile {
  return { path: `${dataDirectory}/proof/outcomes.json`, directory: dataDirectory };
}

/**
 * Copies the successful self-test results between two cache files for the same file system, unless the
 * machine has changed. A new cluster then starts without a self-test.
 */
export async function copySelfTests(
  host: CommandHost,
  { from, to }: Readonly<Record<'from' | 'to', SelfTestCacheFile>>,
): Promise<void> {
  const { disk } = host.world;
  const outcomes = await readOutcomes(disk, from.path, computeFingerprint(host, from.directory));
  const successes = new Map([...outcomes].filter(([, failure]) => failure === ''));
  if (successes.size === 0) return;
  await disk.makeDirectory(dirname(to.path), { private: true });
  await writeOutcomes(disk, to.path, computeFingerprint(host, to.directory), successes);
}

/**
 * Chooses how `kubelab up` runs containers, and calls `onUnavailable` with each feature that this choice
 * lacks. If containers work, the results of all attempts are cached in the data directory until the machine's
 * fingerprint changes.
 */
export async function chooseContainerSetup(
  host: CommandHost,
  { dataDirectory, ...requirements }: ContainerRequirements & { readonly dataDirectory: string },
  onUnavailable: (feature: string) => void,
): Promise<ContainerSupport> {
  const { disk } = host.world;
  const { path } = selfTestCacheFileOf(dataDirectory);
  const machineFingerprint = computeFingerprint(host, dataDirectory);
  const outcomes = await readOutcomes(disk, path, machineFingerprint);
  let hasNewOutcomes = false;
  const searchResult = await detectContainerSupport(host, requirements, async (candidate) => {
    const key = `${candidate.placement} ${candidate.ociRuntime}`;
    const cachedFailure = outcomes.get(key);
    // An empty string records a success.
    if (cachedFailure === '') return undefined;
    // A cached failure is retried if the user asks for that runtime explicitly.
    if (cachedFailure !== undefined && requirements.ociRuntime === undefined) return cachedFailure;
    const result = await selfTest(host, dirname(path), candidate);
    const failure = 'failure' in result ? result.failure : undefined;
    // A timeout is not cached, because the machine may only have been busy.
    if ('timedOut' in result) return failure;
    outcomes.set(key, failure ?? '');
    hasNewOutcomes = true;
    return failure;
  });
  if ('missing' in searchResult) return searchResult;
  if (hasNewOutcomes) await writeOutcomes(disk, path, machineFingerprint, outcomes);
  const { placement, ociRuntime, failures, missingForMachine } = searchResult;
  if (missingForMachine.length > 0) onUnavailable('host access to pod IPs');
  for (const failure of failures) onUnavailable(`the ${failure.ociRuntime} runtime`);
  return { placement, ociRuntime };
}
