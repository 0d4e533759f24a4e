/** `--try-fixes`: reruns the failed rows of a failover test with the patches, and verifies each patch. */
import { deepEqual, type KubeObject } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import type { CaseResult, FailoverTest, Fixes, Patch, PatchTrial } from '../contract.js';
import type { Change } from '../diagnosis/contract.js';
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

/** The `reruns` ran with the returned `patches` that let the application start. Those stay installed. */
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
  /** The patches with which the application does not start. They take no part in the reruns. */
  readonly #rejected: Patch[] = [];
  #reruns: CaseResult[] = [];
  #patches: readonly Patch[];
  /** Undefined after a failed installation. */
  #installed: readonly Patch[] | undefined = [];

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
    if (this.#patches.length === 0) return;
    if (await this.#rejectBrokenPatches())
      return this.#rerunFailedRows(
        selectRows(this.#withoutRejectedChanges([...this.#results, ...this.#masked])),
      );
    for (const [index, id] of ids.entries()) {
      const result = await this.#run(id, this.#patches);
      const results = this.#withoutRejectedChanges([...this.#results, ...this.#masked, result]);
      const { patches } = suggestFixes(this.#test, results);
      if (this.#masked.length + 1 < attemptsMax && !deepEqual(patches, this.#patches)) {
        this.#masked.push(result);
        this.#patches = patches;
        // The rows that have already been rerun are the least likely to reveal another problem.
        return this.#rerunFailedRows([...ids.slice(index), ...ids.slice(0, index)]);
      }
      this.#reruns.push(result);
    }
  }

  /** Installs the patches. If that fails, adds them one by one, and returns whether it rejected any. */
  async #rejectBrokenPatches(): Promise<boolean> {
    const all = this.#patches;
    const failure = await this.#tryInstall(all);
    if (failure === undefined) return false;
    // A failure takes a whole setup timeout. If its patch comes last, it need not be repeated.
    const isNamed = ({ target }: Patch): number => Number(failure.includes(`${target.kind} ${target.name}:`));
    let working: readonly Patch[] = [];
    for (const patch of all.toSorted((a, b) => isNamed(a) - isNamed(b))) {
      const patches = all.filter((other) => other === patch || working.includes(other));
      const reason = patches.length === all.length ? failure : await this.#tryInstall(patches);
      if (reason === undefined) working = patches;
      else {
        this.#rejected.push(patch);
        this.#trials.set(patch, {
          status: 'unverified',
          text: `with it, the setup failed: ${reason.replace(/\n\s*/g, '. ')}`,
        });
      }
    }
    this.#patches = working;
    return true;
  }

  /** Returns why the application does not start with the patches. */
  async #tryInstall(patches: readonly Patch[]): Promise<string | undefined> {
    try {
      await this.#install(patches);
      return undefined;
    } catch (error) {
      if (error instanceof UsageError) return error.message;
      throw error;
    }
  }

  #withoutRejectedChanges(results: readonly CaseResult[]): CaseResult[] {
    const isRejected = ({ target }: Change): boolean =>
      this.#rejected.some((patch) => isSameObject(patch.target, target));
    return results.map((result) => ({
      ...result,
      causes: result.causes?.map((cause) =>
        cause.changes.some(isRejected) ? { ...cause, changes: [] } : cause,
      ),
    }));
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
    this.#installed = undefined;
    await this.#cluster.install(applyPatches(this.#test, patches));
    this.#installed = patches;
  }

  #fixes(): Fixes {
    const unfinished = { status: 'unverified', text: 'its test did not finish' } as const;
    return {
      patches: [...this.#patches, ...this.#rejected].map((patch) => ({
        ...patch,
        trial: this.#trials.get(patch) ?? unfinished,
      })),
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
  return [...new Set(selected.map(({ id }) => id))];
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
