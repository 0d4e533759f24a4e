/** Decides whether one patch is verified, and asks only for the runs that the decision needs. */
import type { CaseResult, Patch, PatchTrial, TestCase } from '../contract.js';
import { isSameObject } from '../evidence/records.js';
import { tierName } from '../scope/inventory.js';
import { type Candidate, mayAffect, mayWorsen } from './effects.js';

export interface Experiment {
  readonly namespace: string;
  /** Includes the rows that `--only` left out. */
  readonly rows: readonly TestCase[];
  readonly candidates: readonly Candidate[];
  /** The results without patches, shortest first. */
  readonly originals: readonly CaseResult[];
  /** The results with all patches. */
  readonly reruns: readonly CaseResult[];
  /** Runs a row, unless the trial has already run it with the same patches. */
  run(id: string, patches: readonly Patch[]): Promise<CaseResult>;
}

export async function verifyPatch(experiment: Experiment, candidate: Candidate): Promise<PatchTrial> {
  const benefit = await proveBenefit(experiment, candidate);
  if (benefit.status !== 'verified') return benefit;
  const { rows, originals, candidates, run } = experiment;
  const clauses = [benefit.text];
  for (const row of rows.filter((item) => mayWorsen(candidate, item))) {
    const { id } = row;
    const original = originals.find((result) => result.id === id);
    if (original !== undefined && !passes(experiment, candidate, original)) continue;
    const patched = await run(
      id,
      candidates.map(({ patch }) => patch),
    );
    if (patched.verdict === 'passed') {
      if (!benefit.fixedRows?.includes(id)) clauses.push(`${id} also passes`);
      continue;
    }
    if (!hasFailed(patched)) return { status: 'unverified', text: `${id} is undecided with the patches` };
    if (!isBetter(experiment, candidate, { better: original ?? (await run(id, [])), worse: patched })) {
      clauses.push(`${id} fails with and without the patches`);
      continue;
    }
    const isResponsible =
      actsAlone(experiment, candidate, id) ||
      isBetter(experiment, candidate, {
        better: await runWithout(experiment, candidate, id),
        worse: patched,
      });
    return isResponsible
      ? { status: 'harmful', text: `${id} passes without this patch and fails with it` }
      : {
          status: 'unverified',
          text: `${id} fails with the other patches, so its result is unknown for this one`,
        };
  }
  return { ...benefit, text: clauses.join('; ') };
}

async function proveBenefit(experiment: Experiment, candidate: Candidate): Promise<PatchTrial> {
  const pairs = experiment.originals.flatMap((worse) => {
    const better = experiment.reruns.find(({ id }) => id === worse.id && candidate.rowIds.includes(id));
    return better === undefined ? [] : { id: worse.id, better, worse };
  });
  const fixed = pairs.filter((pair) => isBetter(experiment, candidate, pair));
  if (fixed.length === 0)
    return {
      status: 'unverified',
      text: `it did not fix ${pairs.map(({ id }) => id).join(', ') || 'a row'}`,
    };
  let fixedRows = fixed.map(({ id }) => id);
  const verifiedBy = ({ id, verdict }: CaseResult): PatchTrial => {
    const subject =
      verdict === 'passed' ? id : `in ${id}, ${candidate.workloads.map(({ name }) => name).join(', ')}`;
    return { status: 'verified', text: `${subject} fails without this patch and passes with it`, fixedRows };
  };
  const proof = fixed.find(
    ({ id, worse }) => actsAlone(experiment, candidate, id) && explains(candidate, worse),
  );
  if (proof !== undefined) return verifiedBy(proof.better);
  for (const { id, better } of fixed) {
    const worse = await runWithout(experiment, candidate, id);
    if (isBetter(experiment, candidate, { better, worse })) return verifiedBy(better);
    if (!passes(experiment, candidate, worse))
      return { status: 'unverified', text: `${id} is undecided without this patch` };
    fixedRows = fixedRows.filter((other) => other !== id);
  }
  return {
    status: 'unneeded',
    text: `${fixed.map(({ id }) => id).join(', ')} also passed without this patch`,
  };
}

/** If a failure has an uncertain cause, or one that the patch does not address, it may vanish by chance. */
function explains({ patch }: Candidate, { causes = [] }: CaseResult): boolean {
  return causes.every(
    ({ certainty, changes }) =>
      certainty === 'observed' && changes.some(({ target }) => isSameObject(target, patch.target)),
  );
}

/** Whether no other patch can affect the row. The original run then shows the row without this patch. */
function actsAlone({ candidates, rows }: Experiment, candidate: Candidate, id: string): boolean {
  const row = rows.find((item) => item.id === id);
  return candidates.every((other) => other === candidate || (row !== undefined && !mayAffect(other, row)));
}

function runWithout({ candidates, run }: Experiment, candidate: Candidate, id: string): Promise<CaseResult> {
  return run(
    id,
    candidates.filter((other) => other !== candidate).map(({ patch }) => patch),
  );
}

/** An undecided row, or one that failed because of the test machine, says nothing about a patch. */
function hasFailed({ verdict, causes = [] }: CaseResult): boolean {
  const isInconclusive =
    causes.length > 0 && causes.every(({ id }) => id === 'undecided' || id === 'overload');
  return verdict === 'failed' && !isInconclusive;
}

function tierVerdicts(
  { namespace }: Experiment,
  { workloads }: Candidate,
  { tiers = [] }: CaseResult,
): string[] {
  const names = workloads.map((id) => tierName({ namespace }, id));
  return tiers.filter(({ workload }) => names.includes(workload)).map(({ verdict }) => verdict);
}

/** Whether the row passed, or failed only because of tiers that the patch is not for. */
function passes(experiment: Experiment, candidate: Candidate, result: CaseResult): boolean {
  if (result.verdict === 'passed') return true;
  const verdicts = tierVerdicts(experiment, candidate, result);
  const isBlamed = result.causes?.some(({ workload }) =>
    candidate.workloads.some((id) => isSameObject(id, workload)),
  );
  return !isBlamed && verdicts.length > 0 && verdicts.every((verdict) => verdict === 'passed');
}

function isBetter(
  experiment: Experiment,
  candidate: Candidate,
  { better, worse }: Record<'better' | 'worse', CaseResult>,
): boolean {
  if (!hasFailed(worse) || !passes(experiment, candidate, better)) return false;
  return better.verdict === 'passed' || tierVerdicts(experiment, candidate, worse).includes('failed');
}
