import { withApiClient } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { ClusterSetup } from '../cluster/setup.js';
import type { CaseResult, FailoverTest, TestCase } from '../contract.js';
import { checkProbe } from '../install/probe-check.js';
import type { Session } from '../session.js';
import type { CaseRun } from './case.js';
import { Installation } from './installation.js';
import { runTestCase, type TestCaseContext } from './rows.js';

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

  constructor(context: TestCaseContext, test: FailoverTest) {
    this.context = context;
    this.test = test;
    this.installation = new Installation({ ...context.session, test }, context);
  }

  /** Undoes the previous row first. Returns undefined if that is impossible. */
  async run(row: TestCase): Promise<{ result: CaseResult; hasStarted: boolean } | undefined> {
    if (this.#previousRun?.hasStarted === false && this.installation.isPerRow) {
      const failure = await this.installation.remove();
      if (failure !== undefined) throw new UsageError(failure);
      await this.installation.install();
    } else if ((await this.#previousRun?.prepareNextCase(this.installation)) === false) return undefined;
    const { run, result } = await runTestCase(this.context, row);
    this.#previousRun = run;
    return { result, hasStarted: run.hasStarted };
  }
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
  await withApiClient(host.createWireContext('kubelab'), cluster, (api) =>
    access.withChaosEngine(async (engine) => {
      const session = { ...options, api, engine };
      const setup = new ClusterSetup(session, options);
      try {
        await withApplication(session, setup, work);
      } finally {
        const failure = isTemporary ? undefined : await setup.restore();
        if (failure !== undefined) note(`The StorageClasses were not restored: ${failure}`);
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
  const objects = await setup.prepare();
  const testbed = new Testbed(session.createContext(session), { ...test, objects });
  const { installation, context } = testbed;
  if (test.client?.warning !== undefined) session.warn(test.client.warning);
  try {
    await context.evidence.record(session, session.setupName, async () => {
      await installation.install().catch((error) => setup.rethrowWithHint(error));
      await checkProbe(session);
    });
    for (const text of differences) note(text);
    await work(testbed);
  } finally {
    if (!session.isTemporary) {
      session.progress('removing the objects that the test created');
      const failure = (await installation.remove()) ?? (await installation.images.removePinned());
      if (failure !== undefined) note(`The cleanup is incomplete: ${failure}`);
    }
  }
}
