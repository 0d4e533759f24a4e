import { withApiClient } from '@kubelab/supervisor/api-client';
import { redactText } from '@kubelab/telemetry/redaction';
import { UsageError } from '@kubelab/terminal';
import { ClusterSetup } from '../cluster/setup.js';
import type { CaseResult, Fixes, TestCase, TestReport } from '../contract.js';
import { EvidenceArchive } from '../evidence/archive.js';
import { suggestFixes, tryFixes } from '../fixes/trial.js';
import type { ClusterAccess } from '../host.js';
import { checkProbe } from '../install/probe-check.js';
import { requireKnownKinds } from '../install/unknown-kinds.js';
import { reachLines } from '../report/scope.js';
import type { Scope } from '../scope/contract.js';
import { describeScope } from '../scope/statements.js';
import { Survey } from '../scope/survey.js';
import { isSetupError, type Session } from '../session.js';
import { readSettledIncidents, withIncidents } from './history.js';
import { Installation } from './installation.js';
import { createTrialCluster, readLiveObjects, runTestCase, type TestCaseContext } from './rows.js';

interface RunOptions extends Pick<Session, 'host' | 'test' | 'signal' | 'progress' | 'hasLocalImages'> {
  /** The command line that runs this test. */
  readonly command: string;
  /** Whether the cluster is deleted after the test, so that the test's objects need no cleanup. */
  readonly isTemporary: boolean;
  /** Set by `--try-fixes`. Ignored unless the cluster is temporary. */
  readonly triesFixes?: boolean | undefined;
}

/**
 * Runs all cases of a failover test. Produces a report even if the setup fails or the user presses Ctrl-C.
 */
export class TestRun {
  /** The client's output in each case. */
  readonly logs = new Map<string, readonly string[]>();
  readonly evidence = new EvidenceArchive();
  readonly #options: RunOptions;
  readonly #notes: string[] = [];
  #results: CaseResult[] = [];
  #fixes: Fixes | undefined;
  #survey: Survey | undefined;
  #reinstalls = true;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  async run(openCluster: (warn: Session['warn']) => Promise<ClusterAccess>): Promise<TestReport> {
    const { host, signal } = this.#options;
    try {
      if (this.#options.isTemporary) requireKnownKinds(this.#options.test);
      const access = await openCluster((text) => this.#warn(text));
      signal.throwIfAborted();
      const cluster = await access.read();
      await access.requireRunning();
      await withApiClient(host.createWireContext('kubelab'), cluster, (api) =>
        access.withChaosEngine((engine) =>
          this.#runWithSetup({
            ...this.#options,
            access,
            api,
            engine,
            warn: (text) => this.#warn(text),
          }),
        ),
      );
      return this.#buildReport(
        this.#results.every(({ verdict }) => verdict === 'passed') ? 'passed' : 'failed',
      );
    } catch (error) {
      if (signal.aborted) return this.#buildReport('interrupted', 'the test was interrupted');
      if (!isSetupError(error)) throw error;
      return this.#buildReport('setup-failed', `the setup failed: ${redactText(error.message)}`);
    }
  }

  async #runWithSetup(session: Session): Promise<void> {
    const setup = new ClusterSetup(session, this.#options);
    try {
      await this.#runCases(session, setup);
    } finally {
      const cleanupError = this.#options.isTemporary ? undefined : await setup.restore();
      if (cleanupError !== undefined)
        this.#notes.push(`The StorageClasses were not restored: ${cleanupError}`);
    }
  }

  async #runCases(session: Session, setup: ClusterSetup): Promise<void> {
    const clusterDifferences = await setup.check();
    const objects = await setup.prepare();
    const { isTemporary, triesFixes } = this.#options;
    const { logs, evidence } = this;
    this.#survey = new Survey(session, () => {
      for (const line of reachLines(this.#describeScope())) session.progress(line);
    });
    const context: TestCaseContext = {
      survey: this.#survey,
      readScope: () => this.#describeScope(),
      session,
      logs,
      evidence,
      isTemporary,
      rerunCommandFor: (testCase) => this.#rerunCommand(testCase),
    };
    const installation = new Installation({ ...session, test: { ...session.test, objects } }, context);
    if (session.test.client?.warning !== undefined) this.#warn(session.test.client.warning);
    try {
      await this.evidence.record(session, 'setup', async () => {
        await installation.install().catch((error) => setup.rethrowWithHint(error));
        await checkProbe(session);
      });
      this.#notes.push(...clusterDifferences);
      this.#reinstalls = installation.isPerRow;
      for (const testCase of session.test.cases) {
        const { run, result } = await runTestCase(context, testCase);
        this.#results.push(result);
        if (session.test.isStrict && !run.hasStarted && testCase === session.test.cases[0])
          throw new UsageError(result.failures.join('; '));
        if (testCase === session.test.cases.at(-1) || !(await run.prepareNextCase(installation))) break;
      }
      this.#results = await Promise.all(
        this.#results.map((result) =>
          result.verdict === 'failed'
            ? result
            : readSettledIncidents(session, result, () => withIncidents(session, result, context)),
        ),
      );
      if (this.#results.some(({ causes }) => causes?.some(({ changes }) => changes.length > 0)))
        this.#fixes = suggestFixes(session.test, this.#results, await readLiveObjects(session));
      if (triesFixes && isTemporary)
        this.#fixes = await tryFixes(
          { ...session.test, objects },
          this.#results,
          createTrialCluster(context, installation),
        );
    } finally {
      if (!isTemporary) {
        session.progress('removing the objects that the test created');
        const cleanupError = (await installation.remove()) ?? (await installation.images.removePinned());
        if (cleanupError !== undefined) this.#notes.push(`The cleanup is incomplete: ${cleanupError}`);
      }
    }
  }

  #describeScope(): Scope {
    const { test, isTemporary } = this.#options;
    const reach = this.#survey?.reach ?? { tiers: [], calls: [], suggestions: [] };
    return describeScope(test, { reach, isTemporary, results: this.#results, reinstalls: this.#reinstalls });
  }

  #warn(text: string): void {
    if (this.#notes.includes(text)) return;
    this.#notes.push(text);
    this.#options.progress(`warning: ${text}`);
  }

  #rerunCommand({ name, id }: TestCase): string {
    return name === 'steps' ? this.#options.command : `${this.#options.command} --only ${id}`;
  }

  #buildReport(verdict: TestReport['verdict'], error?: string): TestReport {
    const { test, host } = this.#options;
    const nowMs = host.world.clock.nowMs();
    const skippedResults = test.cases.slice(this.#results.length).map(
      (testCase): CaseResult => ({
        name: testCase.name,
        id: testCase.id,
        violations: [],
        replicas: [],
        verdict: 'skipped',
        fromMs: nowMs,
        toMs: nowMs,
        faults: [],
        failures: [],
        notes: [],
        limits: testCase.limits,
        figures: null,
        timeline: [],
        output: [],
        incidents: [],
        rerun: this.#rerunCommand(testCase),
      }),
    );
    return {
      format: 1,
      strict: test.isStrict,
      title: test.title,
      verdict,
      error,
      scope: this.#describeScope(),
      cases: [...this.#results, ...skippedResults],
      fixes: this.#fixes ?? suggestFixes(test, this.#results),
      notes: this.#notes,
    };
  }
}
