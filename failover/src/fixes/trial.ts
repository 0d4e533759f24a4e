/** `--try-fixes`: reruns the failed cases of a failover test with the patched manifests. */
import type { KubeObject } from '@kubelab/api';
import { redactText } from '@kubelab/telemetry/redaction';
import type { CaseResult, Fixes, Patch } from '../contract.js';
import type { Cause } from '../diagnosis/contract.js';
import { isSetupError } from '../session.js';
import { applyPatches, buildPatches, type Manifests } from './patches.js';

/** One mistake can mask another, so a rerun may lead to more patches. */
const attemptsMax = 4;

export interface TrialCluster {
  /** Replaces the application. */
  install(objects: readonly KubeObject[]): Promise<void>;
  /** Runs a test case against the application that was installed last, and diagnoses a failure. */
  runCase(id: string): Promise<CaseResult>;
  progress(text: string): void;
}

export function suggestFixes(test: Manifests, results: readonly CaseResult[]): Fixes {
  const patches = buildPatches(
    results.flatMap(({ causes = [] }) => causes),
    test,
  );
  return { patches, reruns: [], masked: [] };
}

/**
 * Installs the patched application and reruns the fixable cases. If a rerun suggests further patches, all
 * reruns start over, so the returned `reruns` always ran with exactly the returned `patches`.
 */
export async function tryFixes(
  test: Manifests,
  results: readonly CaseResult[],
  cluster: TrialCluster,
): Promise<Fixes> {
  let caseIds = results.filter(({ causes }) => causes?.some(mayBeFixed)).map(({ id }) => id);
  let { patches } = suggestFixes(test, results);
  const reruns: CaseResult[] = [];
  // The reruns that revealed a problem which an earlier problem had masked.
  const masked: CaseResult[] = [];
  const runAttempt = async (isLastAttempt: boolean): Promise<readonly Patch[] | undefined> => {
    reruns.length = 0;
    cluster.progress(`reinstalling with ${patches.map(({ file }) => file).join(', ')}`);
    await cluster.install(applyPatches(test, patches));
    for (const id of caseIds) {
      const result = await cluster.runCase(id);
      const nextPatches = suggestFixes(test, [...results, ...masked, result]).patches;
      if (!isLastAttempt && JSON.stringify(nextPatches) !== JSON.stringify(patches)) {
        masked.push(result);
        // Move the cases that have already been rerun to the end, because they are the least likely to reveal
        // another problem.
        caseIds = [...caseIds.slice(reruns.length), ...caseIds.slice(0, reruns.length)];
        return nextPatches;
      }
      reruns.push(result);
    }
    return undefined;
  };
  try {
    for (let attemptNumber = 1; patches.length > 0; attemptNumber += 1) {
      const nextPatches = await runAttempt(attemptNumber === attemptsMax);
      if (nextPatches === undefined) break;
      patches = nextPatches;
    }
    return { patches, reruns, masked };
  } catch (error) {
    if (!isSetupError(error)) throw error;
    return { patches, reruns, masked, error: redactText(error.message) };
  }
}

/**
 * Whether the patches might help: the cause suggests a change, or it is uncertain, so another case's patch
 * may remove it.
 */
function mayBeFixed({ changes, certainty }: Cause): boolean {
  return changes.length > 0 || certainty !== 'observed';
}
