import { Client } from '@kubelab/client';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { ClusterSetup } from '../cluster/setup.js';
import type { CaseResult, FailoverTest, TestCase } from '../contract.js';
import { isVersionFault } from '../contract.js';
import { Release } from '../extended/release.js';
import { withPatchedObjects } from '../extended/versions.js';
import type { TrialCluster } from '../fixes/trial.js';
import { checkProbe } from '../install/probe-check.js';
import { Survey } from '../scope/survey.js';
import type { Session } from '../session.js';
import type { CaseRun } from './case.js';
import { Installation } from './installation.js';
import { ReadCache } from './read-cache.js';
import { runTestCase, type TestCaseContext } from './rows.js';
import { withUnenforcedSettings } from './unenforced.js';

interface TestbedOptions extends Omit<Session, 'api' | 'engine'> {
  readonly command: string;
  readonly isTemporary: boolean;
  /** The evidence folder of a failed setup. */
  readonly setupName: string;
  readonly createContext: (session: Session) => TestCaseContext;
  /** Adds a note to the report without printing it. */
  readonly note: (text: string) => void;
}

/** One cluster with the installed application. It runs one row at a time. */
export class Testbed {
  readonly context: TestCaseContext;
  readonly installation: Installation;
  /** The test, with its objects adapted to the cluster. */
  readonly test: FailoverTest;
  #previousRun: CaseRun | undefined;
  /** Set while an upgrade or rollback row has replaced `installation`. */
  #release: Release | undefined;

  constructor(context: TestCaseContext, test: FailoverTest) {
    this.context = context;
    this.test = test;
    this.installation = new Installation({ ...context.session, test }, context);
  }

  /** Undoes the previous row first. Returns undefined if that is impossible. */
  async run(
    row: TestCase,
    { name = row.id, mayReuse = true } = {},
  ): Promise<{ result: CaseResult; hasStarted: boolean } | undefined> {
    if (isVersionFault(row.name)) return this.#runVersionRow(row, name);
    const { context, installation } = this;
    const previous = this.#previousRun;
    const isReused =
      mayReuse &&
      !this.#release &&
      installation.isPerRow &&
      (await previous?.prepareReuse(installation, row));
    if (this.#release || (previous?.hasStarted === false && installation.isPerRow)) {
      await this.uninstall();
      await installation.install();
    } else if (!isReused && (await previous?.prepareNextCase(installation)) === false) return undefined;
    const { run, result } = await runTestCase(context, row, name);
    this.#previousRun = run;
    // An earlier row may have done damage that shows only now.
    if (isReused && !run.hasStarted) {
      context.evidence.entries.delete(name);
      return this.run(row, { name, mayReuse: false });
    }
    return { result: await withUnenforcedSettings(context.session, result), hasStarted: run.hasStarted };
  }

  async #runVersionRow(row: TestCase, name: string): Promise<{ result: CaseResult; hasStarted: boolean }> {
    const { context, installation } = this;
    if (!this.#release && !installation.isPerRow)
      context.session.warn('The previous version may find data that the current one left in its volumes.');
    await this.#previousRun?.prepareNextCase({
      isPerRow: true,
      remove: () => this.remove(),
      install: async () => {},
    });
    this.#previousRun = undefined;
    await this.uninstall();
    const release = new Release(
      { ...context.session, test: this.test },
      { ...context, images: installation.images },
    );
    this.#release = release;
    const { session } = release;
    await context.evidence.record(session, `${name}-setup`, () => release.installPrevious());
    // The previous version may have other tiers and calls.
    const survey = new Survey(session, () => {
      if (!context.survey.isComplete) context.survey.reach = survey.reach;
    });
    const { run, result } = await runTestCase({ ...context, session, survey }, row, name, release);
    return { result: await withUnenforcedSettings(session, result), hasStarted: run.hasStarted };
  }

  /** Removes the installed version. Returns the reason if some objects remain. */
  remove(): Promise<string | undefined> {
    return (this.#release?.installation ?? this.installation).remove();
  }

  async uninstall(): Promise<void> {
    const failure = await this.remove();
    if (failure !== undefined) throw new UsageError(failure);
    this.#release = undefined;
  }
}

/**
 * Returns the operations with which `--try-fixes` tests its patches. The patched application is installed
 * from scratch, because the rollout of a patch could be blocked by the mistake that it fixes.
 */
export function createTrialCluster(original: Testbed): TrialCluster {
  const { context, test } = original;
  let testbed = original;
  let installCount = 0;
  const progress = (text: string): void => context.session.progress(`trial ${installCount}: ${text}`);
  return {
    progress: context.session.progress,
    install: async (objects) => {
      await testbed.uninstall();
      installCount += 1;
      const session = { ...context.session, test: withPatchedObjects(test, objects), progress };
      testbed = new Testbed({ ...context, session }, session.test);
      await context.evidence.record(session, `patched-${installCount}-setup`, () =>
        testbed.installation.install(),
      );
    },
    runCase: async (id) => {
      const row = [...test.cases, ...(test.omittedCases ?? [])].find((known) => known.id === id);
      if (row === undefined) throw new Error(`expected the test to have a row ${id}`);
      const attempt = await testbed.run(row, { name: `patched-${installCount}-${id}` });
      if (attempt === undefined) throw new UsageError('the patched application does not work');
      progress(`${id}: ${attempt.result.verdict}`);
      return attempt.result;
    },
  };
}

/** Installs the application, runs `work`, and cleans up a cluster that is not temporary. */
export async function withTestbed(
  options: TestbedOptions,
  work: (testbed: Testbed) => Promise<void>,
): Promise<void> {
  const { host, access, signal, isTemporary, note } = options;
  signal.throwIfAborted();
  const cluster = await access.read();
  await access.requireRunning();
  await withApiClient(host.createWireContext('kubelab'), cluster, ({ transport }) =>
    access.withChaosEngine(async (engine) => {
      const cache = new ReadCache(transport, host.world.clock);
      const session = { ...options, api: new Client(cache), engine };
      const setup = new ClusterSetup(session, options);
      try {
        await session.secrets.watch(session, () => withApplication(session, setup, work));
      } finally {
        const failure = isTemporary ? undefined : await setup.removeClasses();
        if (failure !== undefined) note(`The StorageClasses were not removed: ${failure}`);
        await cache.close();
      }
    }),
  );
}

async function withApplication(
  session: Session & TestbedOptions,
  setup: ClusterSetup,
  work: (testbed: Testbed) => Promise<void>,
): Promise<void> {
  const { test, note } = session;
  const differences = await setup.check();
  const testbed = new Testbed(session.createContext(session), await setup.prepare());
  const { installation, context } = testbed;
  if (test.client?.warning !== undefined) session.warn(test.client.warning);
  try {
    await context.evidence.record(session, session.setupName, async () => {
      await installation.install();
      await checkProbe(session);
    });
    for (const text of differences) note(text);
    await work(testbed);
  } finally {
    if (!session.isTemporary) {
      session.progress('removing the objects that the test created');
      const failure = (await testbed.remove()) ?? (await installation.images.removePinned());
      if (failure !== undefined) note(`The cleanup is incomplete: ${failure}`);
    }
  }
}
