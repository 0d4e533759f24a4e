import { toKebabCase } from '@kubelab/chaos';
import {
  appArguments,
  createRenderer,
  exitCodes,
  type FailoverTest,
  readFailoverTest,
  resolveSourcePath,
  TestRun,
  withOverrides,
  writePlan,
} from '@kubelab/failover';
import { waitForAbort } from '@kubelab/world';
import { accessCluster } from '../../features/failover/cluster-access.js';
import { canPrepareImages } from '../../features/failover/image-preparation.adapter.js';
import { TemporaryCluster } from '../../features/failover/temporary-cluster.adapter.js';
import { cacheSettings } from '../../features/images/image-cache.adapter.js';
import type { CommandHost } from '../../host/command-host.js';
import { withInterruptSignal } from '../../host/signals.adapter.js';
import {
  applyFlags,
  createProgressPrinter,
  type FailoverFlags,
  formatCommandLine,
  publishReport,
  readSource,
  rethrowWithExitCode,
} from './command.js';

/** These flags override the fields of the same names in the scenario file's `cluster` section. */
const clusterFlags = ['timings', 'proxyMode', 'kubernetesVersion', 'port'] as const;
/**
 * The parent of temporary clusters. /tmp is often a tmpfs, so images and volumes there would use up
 * memory.
 */
const defaultDirectory = '/var/tmp';

export interface NewClusterFlags
  extends FailoverFlags,
    Partial<Record<(typeof clusterFlags)[number], string | number>> {
  readonly kubernetesVersion?: string;
  readonly directory?: string;
  readonly keep: boolean;
  readonly tryFixes?: boolean;
}

/** Runs `kubelab test --scenario` or `--app` in a temporary cluster, and returns its exit code. */
export async function testInNewCluster(host: CommandHost, flags: NewClusterFlags): Promise<number> {
  // `--plan` only writes the test that `--app` generates (the plan), without running it.
  if (flags.plan !== undefined)
    return writePlan(host, flags, formatCommandLine(host, ['test', '--scenario', flags.plan])).catch(
      rethrowWithExitCode(exitCodes.invalid),
    );
  const test = await readTest(host, flags).catch(rethrowWithExitCode(exitCodes.invalid));
  const overrides = clusterFlags.flatMap((name) =>
    flags[name] === undefined ? [] : [[name, String(flags[name])] as const],
  );
  const command = formatCommandLine(host, [
    'test',
    ...(flags.scenario === undefined ? appArguments(flags) : ['--scenario', flags.scenario]),
    ...(flags.strict ? ['--strict'] : []),
    ...(flags.manifests ?? []).flatMap((path) => ['--manifests', path]),
    ...overrides.flatMap(([name, value]) => [`--${toKebabCase(name)}`, value]),
  ]);
  const configuredTest = withOverrides(test, Object.fromEntries(overrides));
  const parent = host.resolvePath(flags.directory ?? (host.env.TMPDIR || defaultDirectory));
  const cache = cacheSettings(host);
  const progress = createProgressPrinter(host);
  return withInterruptSignal(async (signal) => {
    const cluster = new TemporaryCluster(host);
    const testRun = new TestRun({
      host,
      test,
      signal,
      progress,
      command,
      isTemporary: true,
      hasLocalImages: canPrepareImages(test),
      triesFixes: flags.tryFixes,
    });
    signal.addEventListener('abort', () => progress('interrupted; the cleanup takes a few seconds'));
    try {
      progress('starting a temporary cluster');
      const report = await testRun.run(async (warn) =>
        accessCluster(host, await cluster.start(configuredTest, { parent, cache, signal, progress, warn })),
      );
      const exitCode = await publishReport(host, report, testRun, flags);
      if (
        flags.keep &&
        exitCode !== exitCodes.passed &&
        !signal.aborted &&
        cluster.dataDirectory !== undefined
      ) {
        progress(
          `the cluster runs until you press Ctrl-C: ${formatCommandLine(host, ['--data', cluster.dataDirectory, 'dashboard'])}`,
        );
        await waitForAbort(signal);
      }
      return exitCode;
    } finally {
      progress('removing the cluster');
      const removalError = await cluster.remove();
      if (removalError !== undefined) progress(`warning: the cluster was not removed: ${removalError}`);
    }
  });
}

async function readTest(host: CommandHost, flags: NewClusterFlags): Promise<FailoverTest> {
  const { disk } = host.world;
  const renderer = createRenderer(host, flags.kubernetesVersion);
  const source = await readSource(host, flags, renderer);
  return applyFlags(
    host,
    await readFailoverTest(disk, source, {
      renderer,
      // A plan generated from --app already includes the --manifests paths.
      manifests: source.isDerived ? [] : flags.manifests?.map((path) => resolveSourcePath(host, path)),
      isNewCluster: true,
      isStrict: flags.strict,
    }),
    flags,
  );
}
