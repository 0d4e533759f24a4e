import { toKebabCase } from '@kubelab/chaos';
import {
  appArguments,
  createRenderer,
  exitCodes,
  type FailoverTest,
  readFailoverTest,
  resolveSourcePath,
  TestRun,
  unusedComponents,
  withOverrides,
} from '@kubelab/failover';
import { UsageError } from '@kubelab/terminal';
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
  readOptionsOf,
  readSource,
  rethrowWithExitCode,
  showPlan,
  verdictArguments,
} from './command.js';
import { Publisher } from './publisher.js';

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
  readonly jobs?: number;
}

/** Runs `kubelab test --scenario` or `--app` in a temporary cluster, and returns its exit code. */
export async function testInNewCluster(host: CommandHost, flags: NewClusterFlags): Promise<number> {
  const overrides = clusterFlags.flatMap((name) =>
    flags[name] === undefined ? [] : [[name, String(flags[name])] as const],
  );
  const overrideArguments = overrides.flatMap(([name, value]) => [`--${toKebabCase(name)}`, value]);
  const { plan } = flags;
  if (plan !== undefined)
    return showPlan(host, flags, (runArguments) =>
      formatCommandLine(host, ['test', '--scenario', plan, ...runArguments, ...overrideArguments]),
    );
  const test = await readTest(host, flags).catch(rethrowWithExitCode(exitCodes.invalid));
  const command = formatCommandLine(host, [
    'test',
    ...(flags.scenario === undefined ? appArguments(flags) : ['--scenario', flags.scenario]),
    ...verdictArguments(flags),
    ...(flags.manifests ?? []).flatMap((path) => ['--manifests', path]),
    ...overrideArguments,
  ]);
  const configuredTest = withOverrides(test, {
    ...Object.fromEntries(overrides),
    without: unusedComponents(test, { isKept: flags.keep }),
  });
  const parent = host.resolvePath(flags.directory ?? (host.env.TMPDIR || defaultDirectory));
  const cache = cacheSettings(host);
  const jobCount = countJobs(configuredTest, flags);
  const progress = createProgressPrinter(host);
  const remove = async (cluster: TemporaryCluster): Promise<void> => {
    const failure = await cluster.remove();
    if (failure !== undefined) progress(`warning: the cluster was not removed: ${failure}`);
  };
  const publisher = new Publisher(host, flags);
  return withInterruptSignal(async (signal) => {
    const cluster = new TemporaryCluster(host);
    const testRun = new TestRun({
      host,
      test,
      signal,
      progress,
      command,
      failsFast: flags.failFast,
      shard: flags.shard,
      onUpdate: publisher.update,
      isTemporary: true,
      hasLocalImages: canPrepareImages(test),
      triesFixes: flags.tryFixes,
      jobs: {
        count: jobCount,
        withCluster: async (output, work) => {
          const other = new TemporaryCluster(host);
          try {
            await work(accessCluster(host, await other.start(configuredTest, { parent, cache, ...output })));
          } finally {
            await remove(other);
          }
        },
      },
    });
    signal.addEventListener('abort', () => progress('interrupted; the cleanup takes a few seconds'));
    try {
      progress('starting a temporary cluster');
      const report = await testRun.run(async (warn) =>
        accessCluster(host, await cluster.start(configuredTest, { parent, cache, signal, progress, warn })),
      );
      const exitCode = await publisher.publish(report, testRun);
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
      await remove(cluster);
    }
  });
}

function countJobs({ cluster }: FailoverTest, { jobs = 1, keep }: NewClusterFlags): number {
  const exclusiveSetting = ['port', 'containerRuntimeEndpoint'].find((name) => cluster[name] !== undefined);
  if (exclusiveSetting !== undefined && jobs > 1)
    throw new UsageError(
      `each job has its own cluster, so --jobs cannot be combined with the cluster setting ${exclusiveSetting}`,
      exitCodes.invalid,
    );
  if (keep && jobs > 1) throw new UsageError('--keep keeps only one cluster; omit --jobs', exitCodes.invalid);
  return jobs;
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
      ...readOptionsOf(host, flags),
    }),
    flags,
  );
}
