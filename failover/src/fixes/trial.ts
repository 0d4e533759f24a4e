/** `--try-fixes`: reruns the failed rows of a failover test with the patches, and verifies each patch. */
import { deepEqual, type KubeObject } from '@kubelab/api';
import type { CaseResult, FailoverTest, Fixes, Patch, PatchTrial } from '../contract.js';
import { causeKey } from '../diagnosis/diagnose.js';
import { isSameObject } from '../evidence/records.js';
import { isSetupError } from '../session.js';
import type { Candidate } from './effects.js';
import type { Manifests } from './objects.js';
import { applyPatches, buildPatches } from './patches.js';
import { verifyPatch } from './verification.js';

/** One mistake can mask another, so a rerun may lead to more patches. */
const attemptsMax = 4;

type TrialTest = Manifests & Pick<FailoverTest, 'cases' | 'omittedCases'>;

export interface TrialCluster {
  /** Replaces the application. */
  install(objects: readonly KubeObject[]): Promise<void>;
  /** Runs a row on a fresh installation of the objects that were installed last, and diagnoses a failure. */
  runCase(id: string): Promise<CaseResult>;
  progress(text: string): void;
}

export function suggestFixes(
  test: Manifests,
  results: readonly CaseResult[],
  liveObjects: readonly KubeObject[] = [],
): Fixes {
  const causes = results.flatMap((result) => result.causes ?? []);
  return { patches: buildPatches(causes, test, liveObjects), reruns: [], masked: [] };
}

/** The returned `reruns` ran with exactly the returned `patches`, which stay installed. */
export function tryFixes(
  test: TrialTest,
  results: readonly CaseResult[],
  cluster: TrialCluster,
): Promise<Fixes> {
  return new Trial(test, results, cluster).complete();
}

class Trial {
  readonly #test: TrialTest;
  readonly #results: readonly CaseResult[];
  readonly #cluster: TrialCluster;
  readonly #runs: { patches: readonly Patch[]; result: CaseResult }[] = [];
  readonly #masked: CaseResult[] = [];
  readonly #trials = new Map<Patch, PatchTrial>();
  #reruns: CaseResult[] = [];
  #patches: readonly Patch[];
  #installed: readonly Patch[] = [];

  constructor(test: TrialTest, results: readonly CaseResult[], cluster: TrialCluster) {
    this.#test = test;
    this.#results = results.filter(({ verdict }) => verdict !== 'skipped');
    this.#cluster = cluster;
    this.#patches = suggestFixes(test, results).patches;
  }

  async complete(): Promise<Fixes> {
    if (this.#patches.length === 0) return this.#fixes();
    try {
      await this.#rerunFailedRows(selectRows(this.#results));
      await this.#verifyPatches();
      await this.#install(this.#patches);
      return this.#fixes();
    } catch (error) {
      if (!isSetupError(error)) throw error;
      return { ...this.#fixes(), error: error.message };
    }
  }

  /** Starts over whenever a rerun suggests further patches. */
  async #rerunFailedRows(ids: readonly string[]): Promise<void> {
    this.#reruns = [];
    for (const [index, id] of ids.entries()) {
      const result = await this.#run(id, this.#patches);
      const { patches } = suggestFixes(this.#test, [...this.#results, ...this.#masked, result]);
      if (this.#masked.length + 1 < attemptsMax && !deepEqual(patches, this.#patches)) {
        this.#masked.push(result);
        this.#patches = patches;
        // The rows that have already been rerun are the least likely to reveal another problem.
        return this.#rerunFailedRows([...ids.slice(index), ...ids.slice(0, index)]);
      }
      this.#reruns.push(result);
    }
  }

  async #verifyPatches(): Promise<void> {
    const { namespace, cases, omittedCases = [] } = this.#test;
    const experiment = {
      namespace,
      rows: [...cases, ...omittedCases],
      candidates: this.#patches.map((patch) => candidateOf(patch, [...this.#results, ...this.#masked])),
      originals: shortestFirst(this.#results),
      reruns: this.#reruns,
      run: this.#run.bind(this),
    };
    for (const candidate of experiment.candidates) {
      this.#cluster.progress(`verifying ${candidate.patch.file}`);
      this.#trials.set(candidate.patch, await verifyPatch(experiment, candidate));
    }
  }

  async #run(id: string, patches: readonly Patch[]): Promise<CaseResult> {
    const earlierRun = this.#runs.find((run) => run.result.id === id && deepEqual(run.patches, patches));
    if (earlierRun !== undefined) return earlierRun.result;
    await this.#install(patches);
    const result = await this.#cluster.runCase(id);
    this.#runs.push({ patches, result });
    return result;
  }

  async #install(patches: readonly Patch[]): Promise<void> {
    if (deepEqual(patches, this.#installed)) return;
    this.#cluster.progress(`reinstalling with ${patches.map(({ file }) => file).join(', ') || 'no patches'}`);
    await this.#cluster.install(applyPatches(this.#test, patches));
    this.#installed = patches;
  }

  #fixes(): Fixes {
    const unfinished = { status: 'unverified', text: 'its test did not finish' } as const;
    return {
      patches: this.#patches.map((patch) => ({ ...patch, trial: this.#trials.get(patch) ?? unfinished })),
      reruns: this.#reruns,
      masked: this.#masked,
      otherRuns: this.#runs
        .filter(({ result }) => !this.#reruns.includes(result) && !this.#masked.includes(result))
        .map(({ patches, result }) => ({ patches: patches.map(({ file }) => file), result })),
    };
  }
}

function shortestFirst(results: readonly CaseResult[]): CaseResult[] {
  return results.toSorted((a, b) => a.toMs - a.fromMs - (b.toMs - b.fromMs));
}

/**
 * Selects the rows that the patches may fix. A row with an observed cause that has no patch will fail again,
 * so it is selected only for a patched cause that no other row has.
 */
function selectRows(results: readonly CaseResult[]): string[] {
  const patchedCauses = ({ causes = [] }: CaseResult): string[] =>
    causes.filter(({ changes }) => changes.length > 0).map(causeKey);
  const rows = results.filter((row) => patchedCauses(row).length > 0);
  const selected = rows.filter(({ causes = [] }) =>
    causes.every(({ changes, certainty }) => changes.length > 0 || certainty !== 'observed'),
  );
  for (const row of shortestFirst(rows)) {
    const covered = selected.flatMap(patchedCauses);
    if (patchedCauses(row).some((key) => !covered.includes(key))) selected.push(row);
  }
  return selected.map(({ id }) => id);
}

function candidateOf(patch: Patch, results: readonly CaseResult[]): Candidate {
  const origins = results.flatMap(({ id, causes = [] }) =>
    causes
      .filter(({ changes }) => changes.some(({ target }) => isSameObject(target, patch.target)))
      .map(({ workload = patch.target }) => ({ id, workload })),
  );
  const workloads = new Map(origins.map(({ workload }) => [`${workload.kind}/${workload.name}`, workload]));
  return { patch, workloads: [...workloads.values()], rowIds: origins.map(({ id }) => id) };
}
