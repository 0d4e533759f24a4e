import { resolve } from 'node:path';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { type BenchImage, type ImageOptions, imageSources, withBenchImage } from './bench-image.js';
import { type Metrics, runCommand, runKubelab } from './commands.js';
import { measureContainerd, measureDocker } from './docker-containerd.js';
import { measureFirstUse } from './first-use.js';
import { cacheEnvironment, measureRerun } from './rerun.js';

const benchmarks = ['first-use', 'docker', 'containerd', 'rerun'] as const;
type Benchmark = (typeof benchmarks)[number];

interface Options extends Omit<ImageOptions, 'sources'> {
  readonly root: string;
  /** Another checkout to compare with. It must already be built. */
  readonly directory: string | undefined;
  readonly rounds: number;
  /** Comma-separated names of the benchmarks and image sources to run, such as "docker,registry". */
  readonly only: string | undefined;
  readonly json: boolean;
}

interface Candidate {
  readonly name: string;
  readonly measure: () => Promise<Metrics>;
}

interface Row {
  readonly title: string;
  /** The name of the measured candidate, such as "this checkout". */
  readonly side: string;
  readonly values: number[];
}

/**
 * Measures how long it takes to get from an image to a running container, optionally compared with another
 * checkout, Docker or containerd.
 */
export async function benchImages(options: Options): Promise<void> {
  const filters = options.only?.split(',') ?? [];
  const validFilters: readonly string[] = [...benchmarks, ...imageSources];
  if (!filters.every((name) => validFilters.includes(name)))
    throw new Error(`--only takes ${validFilters.join(', ')}`);
  const selectByFilter = <T extends string>(choices: readonly T[], defaults = choices): readonly T[] =>
    choices.some((name) => filters.includes(name))
      ? choices.filter((name) => filters.includes(name))
      : defaults;
  const rows = await withBenchImage({ ...options, sources: selectByFilter(imageSources) }, async (image) => {
    try {
      const candidates: Candidate[] = [];
      for (const benchmark of selectByFilter(benchmarks, ['first-use', 'rerun']))
        candidates.push(...(await prepareCandidates(benchmark, image, options)));
      return await measureAlternately(candidates, options.rounds);
    } finally {
      await runKubelab(options.root, ['image', 'rm', '--cache'], cacheEnvironment(image));
    }
  });
  const runInfo = { ...describeMachine(options.root), uid: process.getuid?.() };
  const lines = [...formatTable(rows), `${runInfo.machine}, commit ${runInfo.commit}, user ${runInfo.uid}`];
  process.stdout.write(`${options.json ? JSON.stringify({ ...runInfo, rows }) : lines.join('\n')}\n`);
}

async function prepareCandidates(
  benchmark: Benchmark,
  image: BenchImage,
  { root, directory }: Options,
): Promise<Candidate[]> {
  if (benchmark === 'docker' || benchmark === 'containerd') {
    const args = benchmark === 'docker' ? ['version', '--format={{.Server.Version}}'] : ['--version'];
    const version = /\d+\.\d+\.\d+/.exec(await runCommand(benchmark, args));
    const measure = benchmark === 'docker' ? measureDocker : measureContainerd;
    return [{ name: `${benchmark} ${version}`, measure: () => measure(image) }];
  }
  const measure = benchmark === 'rerun' ? measureRerun : measureFirstUse;
  const checkouts = directory === undefined ? [root] : [root, resolve(directory)];
  // An unmeasured first run fills the image cache.
  if (benchmark === 'rerun') for (const checkout of checkouts) await measure(checkout, image);
  return checkouts.map((checkout) => ({
    name: checkout === root ? 'this checkout' : describeMachine(checkout).commit || 'the other checkout',
    measure: () => measure(checkout, image),
  }));
}

async function measureAlternately(candidates: readonly Candidate[], rounds: number): Promise<Row[]> {
  const rows = new Map<string, Row>();
  for (let round = 0; round < rounds; round += 1) {
    for (const { name: side, measure } of round % 2 === 0 ? candidates : candidates.toReversed()) {
      for (const [title, value] of await measure()) {
        const key = `${title} ${side}`;
        rows.set(key, { title, side, values: [...(rows.get(key)?.values ?? []), value] });
      }
    }
  }
  return [...rows.values()].sort((a, b) => a.title.localeCompare(b.title));
}

function formatTable(rows: readonly Row[]): string[] {
  const lines = rows.map(({ title, side, values }) => {
    const baselineValues = rows.find((row) => row.title === title)?.values ?? values;
    const figures = [
      median(values),
      Math.min(...values),
      Math.max(...values),
      median(values) / median(baselineValues),
    ];
    return [title, side, ...figures.map((figure) => figure.toFixed(2))];
  });
  return [['', '', 'median', 'lowest', 'highest', 'ratio'], ...lines].map(
    ([title = '', side = '', ...cells]) =>
      title.padEnd(36) + side.padEnd(20) + cells.map((cell) => cell.padStart(9)).join(''),
  );
}
