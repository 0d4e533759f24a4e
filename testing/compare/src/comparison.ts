import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Scenario } from './contract.js';
import { startKubelab, startKubernetes } from './plane/control-planes.js';
import { Side } from './side.js';
import { type Difference, findDifferences, findFailure, type Transcript } from './transcript/differences.js';

const cacheFolder = fileURLToPath(new URL('../../../../node_modules/.cache/compare', import.meta.url));
/**
 * Increase this number when sessions record additional data, so that `--reuse` ignores earlier transcripts.
 */
const transcriptFormat = 2;

export interface ComparisonOptions {
  readonly kubectl: string;
  /** Compares Kubernetes with a second Kubernetes. */
  readonly self: boolean;
  /** Takes Kubernetes' transcripts from earlier runs. */
  readonly reuse: boolean;
  /** Compares kubelab's newest version with a Kubernetes whose feature gates are on. */
  readonly gates: boolean;
}

export interface Outcome {
  readonly scenario: Scenario;
  readonly expected: Transcript;
  readonly actual: Transcript;
  readonly differences: readonly Difference[];
  readonly tookMs: number;
}

/**
 * Runs scenarios on a reference control plane (Kubernetes) and a candidate (usually kubelab), and compares
 * their transcripts, which are the recorded responses. Each control plane starts on first use.
 */
export class Comparison {
  readonly #options: ComparisonOptions;
  #reference: Promise<Side> | undefined;
  #candidate: Promise<Side> | undefined;

  constructor(options: ComparisonOptions) {
    this.#options = options;
  }

  async run(scenario: Scenario): Promise<Outcome> {
    const { self, kubectl, reuse, gates } = this.#options;
    // Whitespace and punctuation are removed, so that reformatting a scenario does not invalidate its cached
    // transcript.
    const digest = createHash('sha256')
      .update(String(transcriptFormat))
      .update((scenario.steps ?? String(scenario.run)).replace(/[\s'",;()]/g, ''))
      .digest('hex');
    const cacheFile = join(cacheFolder, `${scenario.name}-${digest.slice(0, 12)}.json`);
    const isCached = reuse && existsSync(cacheFile);
    if (!isCached)
      this.#reference ??= startKubernetes(gates).then((controlPlane) => Side.open(controlPlane, kubectl));
    this.#candidate ??= (self ? startKubernetes(gates) : startKubelab(gates)).then((controlPlane) =>
      Side.open(controlPlane, kubectl),
    );
    const [reference, candidate] = await Promise.all([
      isCached ? undefined : this.#reference,
      this.#candidate,
    ]);
    const startedAtMs = performance.now();
    const [expected, actual] = await Promise.all([
      reference?.run(scenario) ?? readTranscript(cacheFile),
      candidate.run(scenario),
    ]);
    const foundDifferences = findDifferences(expected, actual);
    const isNondeterministic = self && foundDifferences.length > 0;
    if (!isCached && !isNondeterministic && findFailure(expected) === undefined) {
      mkdirSync(cacheFolder, { recursive: true });
      writeFileSync(cacheFile, JSON.stringify(expected));
    }
    const tookMs = performance.now() - startedAtMs;
    return { scenario, expected, actual, differences: foundDifferences, tookMs };
  }

  /** Runs `jobs` scenarios at a time, and then runs the scenarios that need exclusive use of the cluster. */
  async runAll(
    scenarios: readonly Scenario[],
    jobs: number,
    report: (outcome: Outcome) => void,
  ): Promise<void> {
    const concurrentQueue = scenarios.filter(({ exclusive }) => !exclusive).values();
    const runQueue = async (queue: Iterable<Scenario>) => {
      for (const scenario of queue) report(await this.run(scenario));
    };
    await Promise.all(Array.from({ length: jobs }, () => runQueue(concurrentQueue)));
    await runQueue(scenarios.filter(({ exclusive }) => exclusive));
  }

  /** Ignores a control plane that could not start, because run() has already rejected with that error. */
  async close(): Promise<void> {
    await Promise.allSettled([this.#reference, this.#candidate].map(async (side) => (await side)?.close()));
  }
}

function readTranscript(cacheFile: string): Transcript {
  return JSON.parse(readFileSync(cacheFile, 'utf8'));
}
