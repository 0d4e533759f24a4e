import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from './cluster.js';
import { kubectlMinor } from './kubectl.js';
import { run, until } from './run.js';
import { describeMismatch, parseTranscript, type TranscriptStep, toTranscriptLines } from './transcript.js';

const retryTimeoutMs = 40_000;
/** A step's timeout. It is generous, because on a busy machine, one step may start kubectl sixty times. */
const stepTimeoutMs = 180_000;

export interface StepOutcome {
  readonly step: TranscriptStep;
  readonly actualLines: readonly string[];
  /** The first difference from the expected output, or undefined. */
  readonly difference: string | undefined;
}

/**
 * Runs transcripts (files of shell commands with their expected output) with a given kubectl binary. Each
 * shell has its own directory and namespace (`$NS`).
 */
export interface TranscriptShell {
  readonly namespace: string;
  /** The minor version of kubectl. */
  readonly minorVersion: number;
  /** Runs all steps for this version of kubectl in order, even if some of them fail. */
  runTranscript(name: string): AsyncGenerator<StepOutcome>;
  close(): void;
}

export function createTranscriptShell(options: {
  readonly path: string;
  readonly kubeconfig: string;
  readonly namespace: string;
}): TranscriptShell {
  const { namespace } = options;
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-transcript-'));
  const [binFolder, workFolder] = [join(folder, 'bin'), join(folder, 'work')];
  for (const directory of [binFolder, workFolder]) mkdirSync(directory);
  symlinkSync(options.path, join(binFolder, 'kubectl'));
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(kubeconfig, readFileSync(options.kubeconfig), { mode: 0o600 });
  const env = {
    HOME: folder,
    KUBECONFIG: kubeconfig,
    NS: namespace,
    PATH: `${binFolder}:${process.env.PATH ?? ''}`,
    KUBE_EDITOR: 'false',
  };
  const runBash = (script: string) =>
    run('bash', ['-c', `exec 2>&1\n${script}`], { env, cwd: workFolder, timeoutMs: stepTimeoutMs });
  const runOnce = async (step: TranscriptStep): Promise<StepOutcome> => {
    const { stdout, code } = await runBash(step.command);
    const actualLines = toTranscriptLines(stdout, code);
    return { step, actualLines, difference: describeMismatch(step.expectedLines, actualLines, namespace) };
  };
  const runStep = async (step: TranscriptStep): Promise<StepOutcome> => {
    if (!step.shouldRetry) return runOnce(step);
    let lastOutcome = await runOnce(step);
    const probe = async () => {
      if (lastOutcome.difference !== undefined) lastOutcome = await runOnce(step);
      return lastOutcome.difference === undefined;
    };
    await until(step.command, probe, { timeoutMs: retryTimeoutMs, everyMs: 200 }).catch(() => undefined);
    return lastOutcome;
  };
  const minorVersion = kubectlMinor(options.path);
  return {
    namespace,
    minorVersion,
    runTranscript: async function* (name) {
      const text = readFileSync(join(root, 'testing/e2e/test/kubectl/transcripts', `${name}.txt`), 'utf8');
      await runBash('kubectl create namespace $NS; kubectl config set-context --current --namespace=$NS');
      for (const step of parseTranscript(text))
        if (step.versions.from <= minorVersion && minorVersion <= step.versions.to) yield await runStep(step);
    },
    close: () => rmSync(folder, { recursive: true, force: true }),
  };
}
