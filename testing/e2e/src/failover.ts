/** Runs failover tests as a user does, and checks their reports against the client's own log. */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Test } from 'tap';
import { run } from './run.js';

export const kubelabEntry = fileURLToPath(new URL('../../../../cli/bin/kubelab.mjs', import.meta.url));
export const failoverExamples = fileURLToPath(new URL('../../../../examples/failover', import.meta.url));

export interface ReportedCase {
  readonly name: string;
  readonly verdict: string;
  readonly failures: readonly string[];
  readonly faults: readonly { readonly fromMs: number }[];
  /**
   * The measured results. `failed` and `unknown` count the client's operations that failed or have an unknown
   * outcome.
   */
  readonly figures: Readonly<Record<'failed' | 'unknown' | 'outageMs' | 'lostWrites', number>> | null;
}

/** The cases of each example that must fail, with their reasons. All others must pass. */
export const expectedFailures: Readonly<Record<string, Readonly<Record<string, RegExp>>>> = {
  'web/naive': {
    'rolling-restart': /must cause no errors/,
    'pod-deletion': /must cause no errors/,
    drain: /must cause no errors/,
    'power-off': /must recover within/,
    isolation: /must recover within/,
  },
  'web/hardened': {},
  'postgres/naive': { 'power-off': /must recover within/ },
  'postgres/hardened': {},
  'key-value/redis': { 'leader-partition': /^lost client writes: [1-9].*$/ },
  'key-value/etcd': {},
};

export async function createScratchFolder(t: Test): Promise<string> {
  const folder = await mkdtemp('/var/tmp/failover-');
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

/**
 * Runs `kubelab test` on an example, and checks each case against `expectedFailures`. Returns the fixes that
 * the report suggests.
 */
export async function checkExample(
  t: Test,
  name: string,
  flags = ['--scenario', join(failoverExamples, `${name}.yaml`)],
): Promise<{ fixes?: unknown }> {
  const folder = await createScratchFolder(t);
  const reportFolder = join(folder, 'report');
  const args = [kubelabEntry, 'test', ...flags, '--directory', folder, '--report', reportFolder];
  const { code, stdout, stderr } = await run(process.execPath, args, { timeoutMs: 1_200_000 });
  const expectedReasons = expectedFailures[name] ?? {};
  t.comment(stdout);
  t.equal(code, Object.keys(expectedReasons).length === 0 ? 0 : 1, 'the exit code', { stderr });
  t.strictSame(await readdir(folder), ['report'], 'the cluster is removed');
  const { cases, fixes }: { cases: ReportedCase[]; fixes?: unknown } = JSON.parse(
    await readFile(join(reportFolder, 'report.json'), 'utf8'),
  );
  for (const result of cases) {
    const reason = expectedReasons[result.name];
    t.equal(result.verdict, reason === undefined ? 'passed' : 'failed', `the verdict of ${result.name}`);
    t.match(result.failures.join('\n'), reason ?? /^$/, 'the failure reason');
    if (result.figures !== null)
      checkMetrics(t, result, await readFile(join(reportFolder, `client-${result.name}.log`), 'utf8'));
  }
  return { fixes };
}

/**
 * Recomputes the report's figures from the client's log, which has a line `TIME kubelab ok|fail|unknown` for
 * each operation.
 */
function checkMetrics(t: Test, { faults, figures }: ReportedCase, log: string): void {
  const faultAtMs = faults[0]?.fromMs ?? 0;
  const captureAll = (pattern: RegExp) => Array.from(log.matchAll(pattern), ([, text = '']) => text);
  const errorTimes = captureAll(/^(\S+) kubelab (?:fail|unknown)/gm).filter(
    (time) => Date.parse(time) >= faultAtMs,
  );
  const successTimesMs = captureAll(/^(\S+) kubelab ok/gm).map(Date.parse);
  const gapsMs = successTimesMs.map((ms, index) =>
    ms < faultAtMs ? 0 : ms - (successTimesMs[index - 1] ?? ms),
  );
  const valuesRead = new Set(captureAll(/kubelab read (.*)/g).flatMap((values) => values.split(' ')));
  const lostWrites = captureAll(/kubelab ok write=(\S+)/g).filter((value) => !valuesRead.has(value));
  t.strictSame(
    figures && {
      errors: figures.failed + figures.unknown,
      outageMs: figures.outageMs,
      lost: figures.lostWrites ?? 0,
    },
    { errors: errorTimes.length, outageMs: Math.max(...gapsMs), lost: lostWrites.length },
    "the metrics match the client's log",
  );
}
