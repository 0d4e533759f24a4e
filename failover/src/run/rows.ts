// Runs single failover test cases. Each case is one row of the report.

import { UsageError } from '@kubelab/terminal';
import type { CaseResult, TestCase } from '../contract.js';
import { diagnose } from '../diagnosis/diagnose.js';
import type { EvidenceArchive } from '../evidence/archive.js';
import { withApplicableChanges } from '../fixes/patches.js';
import type { TrialCluster } from '../fixes/trial.js';
import type { Session } from '../session.js';
import { CaseRun } from './case.js';
import { withIncidents } from './history.js';
import { Installation } from './installation.js';

export interface TestCaseContext {
  readonly session: Session;
  readonly logs: Map<string, readonly string[]>;
  readonly evidence: EvidenceArchive;
  readonly isTemporary: boolean;
  readonly rerunCommandFor: (testCase: TestCase) => string;
}

/**
 * Runs one case and, if it fails, diagnoses the failure before the application is restored. `name` names the
 * case's log file and evidence folder.
 */
export async function runTestCase(
  { session, logs, evidence, isTemporary, rerunCommandFor }: TestCaseContext,
  testCase: TestCase,
  name = testCase.id,
): Promise<{ run: CaseRun; result: CaseResult }> {
  const run = new CaseRun(session, testCase);
  const caseResult = await evidence.record(
    session,
    name,
    () => run.run(),
    ({ verdict }) => verdict === 'failed',
  );
  if (session.test.client !== undefined) logs.set(name, run.log);
  const baseResult = { ...caseResult, incidents: [], rerun: rerunCommandFor(testCase) };
  const savedEvidence = evidence.entries.get(name);
  if (savedEvidence === undefined) return { run, result: baseResult };
  const result = await withIncidents(session, baseResult, { isTemporary });
  const causes = diagnose(result, run.log, savedEvidence).map((cause) =>
    withApplicableChanges(cause, session.test),
  );
  return { run, result: { ...result, causes, evidence: `evidence/${name}` } };
}

/**
 * Returns the operations with which `--try-fixes` tests its patches. The patched application is installed
 * from scratch, because the rollout of a patch could be blocked by the mistake that it fixes.
 */
export function createTrialCluster(
  context: TestCaseContext,
  originalInstallation: Installation,
): TrialCluster {
  let { session } = context;
  let installation = originalInstallation;
  let previousRun: CaseRun | undefined;
  let installCount = 0;
  return {
    progress: session.progress,
    install: async (objects) => {
      const test = { ...session.test, objects };
      const removalError = await installation.remove();
      if (removalError !== undefined) throw new UsageError(removalError);
      installCount += 1;
      previousRun = undefined;
      session = { ...session, test, progress: (text) => context.session.progress(`patched: ${text}`) };
      installation = new Installation(session);
      await context.evidence.record(session, `patched-${installCount}-setup`, () => installation.install());
    },
    runCase: async (id) => {
      const testCase = session.test.cases.find((known) => known.id === id);
      if (testCase === undefined) throw new Error(`expected the test to have a row ${id}`);
      if (previousRun !== undefined && !(await previousRun.prepareNextCase(installation)))
        throw new UsageError('the patched application does not work');
      const { run, result } = await runTestCase(
        { ...context, session },
        testCase,
        `patched-${installCount}-${testCase.id}`,
      );
      previousRun = run;
      return result;
    },
  };
}
