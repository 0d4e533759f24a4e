/** Decides whether one patch is verified, and asks only for the runs that the decision needs. */
import type { CaseResult, Patch, PatchTrial, TestCase } from '../contract.js';
import type { Cause } from '../diagnosis/contract.js';
import { violates } from '../diagnosis/row.js';
import { isSameObject } from '../evidence/records.js';
import { tierName } from '../scope/inventory.js';
import { combineVerdicts, failure, undecided, type Verdict } from '../verdict.js';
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

const statuses = { passed: 'verified', failed: 'harmful', undecided: 'unverified' } as const;

export async function verifyPatch(experiment: Experiment, candidate: Candidate): Promise<PatchTrial> {
  const benefit = await proveBenefit(experiment, candidate);
  if (benefit.status !== 'verified') return benefit;
  const checks: RiskCheck[] = [{ verdict: 'passed', text: benefit.text }];
  for (const { id } of experiment.rows.filter((row) => mayWorsen(candidate, row))) {
    if (benefit.fixedRows?.includes(id)) continue;
    const check = await checkRisk(experiment, candidate, id);
    if (check !== undefined) checks.push(check);
    if (check?.verdict === 'failed') break;
  }
  const verdict = combineVerdicts(checks.map((check) => check.verdict));
  const text = checks.flatMap((check) => (check.verdict === verdict ? check.text : [])).join('; ');
  return { ...(verdict === 'passed' && benefit), status: statuses[verdict], text };
}

interface RiskCheck {
  readonly verdict: Verdict;
  readonly text: string;
}

/** Checks that the patch does not make a row worse. Returns undefined if the row has failed anyway. */
async function checkRisk(
  experiment: Experiment,
  candidate: Candidate,
  id: string,
): Promise<RiskCheck | undefined> {
  const { originals, candidates, run } = experiment;
  const original = originals.find((result) => result.id === id);
  if (original !== undefined && verdictFor(experiment, candidate, original) === 'failed') return undefined;
  const patched = await run(
    id,
    candidates.map(({ patch }) => patch),
  );
  if (patched.verdict === 'passed') return { verdict: 'passed', text: `${id} also passes` };
  if (rowVerdict(patched) === 'undecided') return undecided(`${id} is undecided with the patches`);
  const unpatched = original ?? (await run(id, []));
  if (isBetter(experiment, candidate, { better: unpatched, worse: patched })) {
    const isResponsible =
      actsAlone(experiment, candidate, id) ||
      isBetter(experiment, candidate, {
        better: await runWithout(experiment, candidate, id),
        worse: patched,
      });
    return isResponsible
      ? failure(`${id} passes without this patch and fails with it`)
      : undecided(`${id} fails with the other patches, so its result is unknown for this one`);
  }
  if (rowVerdict(unpatched) === 'undecided')
    return undecided(`${id} fails with the patches, and is undecided without them`);
  if (passes(experiment, candidate, unpatched) && !passes(experiment, candidate, patched))
    return undecided(`${id} fails with the patches, which leaves this patch's workload undecided`);
  return { verdict: 'passed', text: `${id} fails with and without the patches` };
}

async function proveBenefit(experiment: Experiment, candidate: Candidate): Promise<PatchTrial> {
  const pairs = experiment.originals.flatMap((worse) => {
    const better = experiment.reruns.find(({ id }) => id === worse.id && candidate.rowIds.includes(id));
    return better === undefined ? [] : { id: worse.id, better, worse };
  });
  const fixed = pairs.filter((pair) => isBetter(experiment, candidate, pair));
  const unclear = pairs.find(({ better, worse }) =>
    [better, worse].some((run) => rowVerdict(run) === 'undecided'),
  );
  if (fixed.length === 0 && unclear !== undefined)
    return { status: 'unverified', text: `${unclear.id} is undecided with or without the patches` };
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

/** A row that failed because of the test machine says nothing about a patch. */
function rowVerdict({ verdict, causes = [] }: CaseResult): Verdict {
  const isOverload =
    causes.some(({ id }) => id === 'overload') &&
    causes.every(({ id }) => id === 'overload' || id === 'undecided');
  return verdict === 'skipped' || isOverload ? 'undecided' : verdict;
}

/** The verdict of the row for the workloads of the patch. */
function verdictFor(experiment: Experiment, candidate: Candidate, result: CaseResult): Verdict {
  return passes(experiment, candidate, result) ? 'passed' : rowVerdict(result);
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

/** An unblocked drain may still have errors of other workloads, which fail all tiers on the path. */
function unblocks(
  { workloads }: Candidate,
  { better, worse }: Record<'better' | 'worse', CaseResult>,
): boolean {
  const isOwn = ({ workload }: Cause): boolean => workloads.some((id) => isSameObject(id, workload));
  const { causes = [] } = better;
  return (
    violates(worse, 'completes') &&
    worse.causes?.some(isOwn) === true &&
    rowVerdict(better) === 'failed' &&
    !violates(better, 'completes') &&
    causes.length > 0 &&
    causes.every((cause) => cause.certainty === 'observed' && !isOwn(cause))
  );
}

function isBetter(
  experiment: Experiment,
  candidate: Candidate,
  { better, worse }: Record<'better' | 'worse', CaseResult>,
): boolean {
  if (rowVerdict(worse) !== 'failed') return false;
  if (unblocks(candidate, { better, worse })) return true;
  if (!passes(experiment, candidate, better)) return false;
  return better.verdict === 'passed' || tierVerdicts(experiment, candidate, worse).includes('failed');
}
