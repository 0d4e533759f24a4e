// Implements `npm run compare -- permissions`.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { kubernetesVersion } from '@kubelab/e2e';
import { propertiesOf } from '@kubelab/world/helpers';
import { parseCount } from '../parse-count.js';
import { repeat, seededChoice } from '../random/pick.js';
import { findDifferences } from '../transcript/differences.js';
import { AccessSide } from './access-side.js';
import { startKubelabApiserver, startKubernetesApiserver, writeTokenFile } from './apiservers.js';
import { generateCases } from './cases/index.js';
import type { AccessCase, AccessResult } from './contract.js';
import { generateRoles } from './roles.js';

const helpText = `Sends generated requests to kube-apiserver ${kubernetesVersion} and to kubelab, and compares their access decisions.

Usage: npm run compare -- permissions [flags]

  --seeds N  sets of random roles, with 500 requests each (default 40)
  --seed N   the first seed (default 1)
  --show N   differences to print for each area (default 5)
  --self     compare Kubernetes with a second Kubernetes

It needs etcd, and either micromamba or the folder of Kubernetes' programs in KUBERNETES_SERVERS.
The exit code is 1 if a case differs, and 2 if the comparison could not run.`;

const options = {
  seeds: { type: 'string', default: '40' },
  seed: { type: 'string', default: '1' },
  show: { type: 'string', default: '5' },
  self: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h' },
} as const;
const concurrentCasesMax = 8;

type Print = (...lines: readonly string[]) => void;

interface CaseOutcome {
  readonly area: string;
  readonly accessCase: AccessCase;
  readonly expected: AccessResult;
  readonly actual: AccessResult;
}

interface Tally {
  cases: number;
  denied: number;
  differing: number;
}

export async function comparePermissions(args: string[], print: Print): Promise<number> {
  const { values } = parseArgs({ args, options });
  if (values.help) {
    print(helpText);
    return 0;
  }
  const firstSeed = parseCount('seed', values.seed, 2 ** 31);
  const seedCount = parseCount('seeds', values.seeds, 10_000);
  const shownMax = parseCount('show', values.show, 100_000);
  const tallies = new Map<string, Tally>();
  const total: Tally = { cases: 0, denied: 0, differing: 0 };
  const record = (seed: number, { area, accessCase, expected, actual }: CaseOutcome) => {
    const areaTally = tallies.get(area) ?? { cases: 0, denied: 0, differing: 0 };
    tallies.set(area, areaTally);
    const differences = findDifferences(expected, actual);
    for (const tally of [areaTally, total]) {
      tally.cases += 1;
      if (isDenied(expected)) tally.denied += 1;
      if (differences.length > 0) tally.differing += 1;
    }
    if (differences.length === 0 || areaTally.differing > shownMax) return;
    const describe = (side: 'expected' | 'actual') =>
      JSON.stringify(Object.fromEntries(differences.map((found) => [found.path.join('.'), found[side]])));
    print(
      `${area} differs (--seeds 1 --seed ${seed}): ${JSON.stringify(accessCase)}`,
      `    Kubernetes: ${describe('expected')}`,
      `    ${values.self ? 'the second:' : 'kubelab:   '} ${describe('actual')}`,
    );
  };
  await withSides(values.self, async (sides) => {
    for (let seed = firstSeed; seed < firstSeed + seedCount; seed += 1) {
      for (const outcome of await runSeed(sides, seed)) record(seed, outcome);
    }
  });
  for (const [area, { cases, denied, differing }] of tallies.set('total', total))
    print(`${area.padEnd(18)}${cases} cases, ${denied} denied by Kubernetes, ${differing} differ`);
  return total.differing > 0 ? 1 : 0;
}

function isDenied({ code, status }: AccessResult): boolean {
  const { allowed, error } = propertiesOf(status);
  return code === 401 || code === 403 || allowed === false || error !== undefined;
}

type Sides = readonly [reference: AccessSide, candidate: AccessSide];

async function withSides(isSelfComparison: boolean, use: (sides: Sides) => Promise<void>): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-permissions-'));
  const tokenFile = writeTokenFile(directory);
  const startedSides: AccessSide[] = [];
  const open = async (start: typeof startKubelabApiserver) => {
    const side = new AccessSide(await start(tokenFile), tokenFile);
    startedSides.push(side);
    await side.createObjects();
    return side;
  };
  let closed: Promise<unknown> | undefined;
  const close = () => {
    rmSync(directory, { recursive: true, force: true });
    closed ??= Promise.all(startedSides.map((side) => side.close()));
    return closed;
  };
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => close().then(() => process.exit(130)));
  try {
    await use([
      await open(startKubernetesApiserver),
      await open(isSelfComparison ? startKubernetesApiserver : startKubelabApiserver),
    ]);
  } finally {
    await close();
  }
}

async function runSeed(sides: Sides, seed: number): Promise<CaseOutcome[]> {
  const [reference, candidate] = sides;
  const pick = seededChoice(seed);
  const marker = `seed-${seed}`;
  const roles = generateRoles(pick, marker);
  await Promise.all(sides.map((side) => side.setRoles(roles, marker)));
  const outcomes: CaseOutcome[] = [];
  for (const [area, cases] of generateCases(pick)) {
    const queue = cases.values();
    const runQueue = async () => {
      for (const accessCase of queue) {
        const [expected, actual] = await Promise.all([
          reference.send(accessCase),
          candidate.send(accessCase),
        ]);
        outcomes.push({ area, accessCase, expected, actual });
      }
    };
    await Promise.all(repeat(concurrentCasesMax, runQueue));
  }
  return outcomes;
}
