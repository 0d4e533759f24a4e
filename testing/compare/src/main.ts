import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { fetchFromCondaForge, findKubernetesBinary, kubernetesVersion, run } from '@kubelab/e2e';
import { Comparison, type Outcome } from './comparison.js';
import type { Scenario } from './contract.js';
import { compareFailover } from './failover/command.js';
import { parseCount } from './parse-count.js';
import { comparePermissions } from './permissions/command.js';
import { type Subject, searchSeed, subjects } from './random/search.js';
import { formatOutcome, type Verdict, verdictOf, verdicts } from './report.js';
import { gateScenarios } from './scenarios/gates/index.js';
import { scenariosByArea } from './scenarios/index.js';

const helpText = `Runs the same scenarios on Kubernetes' control plane and on kubelab's, and prints the differences.

Usage: npm run compare -- [flags] [WORD...]
       npm run compare -- failover --help
       npm run compare -- permissions --help

A word is an area (${Object.keys(scenariosByArea).join(', ')}) or a part of a scenario's name.

  --kubernetes FOLDER  has kube-apiserver, kube-controller-manager, kube-scheduler and kubectl
                       (default: ${kubernetesVersion} of conda-forge, which needs micromamba); etcd must be in PATH
  --self               compare Kubernetes with a second Kubernetes
  --gates              run the scenarios of later versions instead, with Kubernetes' feature gates on
  --random N           run N random sequences of each subject instead, and shrink those that differ;
                       a word is then a subject (${subjects.map(({ name }) => name).join(', ')})
  --seed N             the seed of the first sequence (default 1)
  --brief              leave out slow scenarios, and those that need the cluster for themselves
  --reuse              take Kubernetes' answers from an earlier run, if the text of the scenario is the same
  --jobs N             scenarios at a time (default 8)
  --show N             differences to print for each scenario (default 10)
  --out FOLDER         write both transcripts of each scenario

The exit code is 1 if a difference is not in docs/reference/differences.md, and 2 if the comparison could not run.`;

const options = {
  kubernetes: { type: 'string' },
  self: { type: 'boolean', default: false },
  gates: { type: 'boolean', default: false },
  random: { type: 'string' },
  seed: { type: 'string', default: '1' },
  brief: { type: 'boolean', default: false },
  reuse: { type: 'boolean', default: false },
  jobs: { type: 'string', default: '8' },
  show: { type: 'string', default: '10' },
  out: { type: 'string' },
  help: { type: 'boolean', short: 'h' },
} as const;

function print(...lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line}\n`);
}

function chooseScenarios(
  selectors: readonly string[],
  { brief, gates }: { brief: boolean; gates: boolean },
): Scenario[] {
  const matches = (area: string, name: string) =>
    selectors.length === 0 ||
    selectors.some((selector) =>
      Object.hasOwn(scenariosByArea, selector) ? selector === area : name.includes(selector),
    );
  const chosenScenarios = Object.entries(gates ? { gates: gateScenarios } : scenariosByArea)
    .flatMap(([area, scenarios]) => scenarios.filter(({ name }) => matches(area, name)))
    .filter(({ slow, exclusive }) => !brief || !(slow || exclusive));
  if (chosenScenarios.length === 0) throw new Error(`no scenario matches '${selectors.join(' ')}'`);
  return chosenScenarios;
}

/** A subject is a category of random step sequences, such as `workloads` or `webhooks`. */
function chooseSubjects(selectors: readonly string[]): readonly Subject[] {
  const unknown = selectors.find((selector) => !subjects.some(({ name }) => name === selector));
  if (unknown !== undefined) throw new Error(`random sequences have no subject '${unknown}'`);
  return subjects.filter(({ name }) => selectors.length === 0 || selectors.includes(name));
}

/** Prints the version of Kubernetes, and returns the path of its kubectl. */
async function checkBinariesAndFindKubectl(folder: string | undefined): Promise<string> {
  if (folder !== undefined) process.env.KUBERNETES_SERVERS = resolve(process.env.INIT_CWD ?? '', folder);
  for (const name of ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const) {
    const path = await findKubernetesBinary(name);
    if (!existsSync(path)) throw new Error(`${path} does not exist`);
  }
  const apiserver = await findKubernetesBinary('kube-apiserver');
  print((await run(apiserver, ['--version'])).stdout.trim());
  const bundledKubectl = join(dirname(apiserver), 'kubectl');
  if (existsSync(bundledKubectl)) return bundledKubectl;
  return join(await fetchFromCondaForge(`kubernetes-client=${kubernetesVersion}`), 'bin/kubectl');
}

function writeTranscripts(folder: string, { scenario, expected, actual }: Outcome): void {
  mkdirSync(folder, { recursive: true });
  for (const [side, transcript] of Object.entries({ expected, actual }))
    writeFileSync(join(folder, `${scenario.name}.${side}.json`), `${JSON.stringify(transcript, null, 2)}\n`);
}

async function main(): Promise<number> {
  if (process.argv[2] === 'failover') return compareFailover(process.argv.slice(3), print);
  if (process.argv[2] === 'permissions') return comparePermissions(process.argv.slice(3), print);
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  if (values.help) {
    print(helpText);
    return 0;
  }
  const { self, out } = values;
  const jobs = parseCount('jobs', values.jobs, 64);
  const shownDifferencesMax = parseCount('show', values.show, 100_000);
  const firstSeed = parseCount('seed', values.seed, 2 ** 31);
  const sequenceCount = values.random === undefined ? 0 : parseCount('random', values.random, 10_000);
  const scenarios = sequenceCount > 0 ? [] : chooseScenarios(positionals, values);
  const randomSubjects = sequenceCount > 0 ? chooseSubjects(positionals) : [];
  const kubectl = await checkBinariesAndFindKubectl(values.kubernetes);
  const comparison = new Comparison({ kubectl, self, reuse: values.reuse, gates: values.gates });
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => comparison.close().then(() => process.exit(130)));
  const scenarioVerdicts: Verdict[] = [];
  const reportOutcome = (outcome: Outcome) => {
    scenarioVerdicts.push(verdictOf(outcome, self));
    print(...formatOutcome(outcome, { self, show: shownDifferencesMax }));
    if (out !== undefined) writeTranscripts(out, outcome);
  };
  const runSeeds = async (subject: Subject, seeds: Iterable<number>) => {
    for (const seed of seeds) {
      const { outcome, steps } = await searchSeed(subject, seed, (scenario) => comparison.run(scenario));
      reportOutcome(outcome);
      print(...steps.map((text, index) => `  step ${index + 1}: ${text}`));
      if (outcome.differences.length > 0)
        print(`  again: npm run compare -- --random 1 --seed ${seed} ${subject.name}`);
    }
  };
  try {
    await comparison.runAll(scenarios, jobs, reportOutcome);
    for (const subject of randomSubjects) {
      const seeds = Array.from({ length: sequenceCount }, (_, index) => firstSeed + index).values();
      await Promise.all(Array.from({ length: subject.isSerial ? 1 : jobs }, () => runSeeds(subject, seeds)));
    }
  } finally {
    await comparison.close();
  }
  const verdictCounts = verdicts.map(
    (verdict) => `${verdict}: ${scenarioVerdicts.filter((result) => result === verdict).length}`,
  );
  print(
    `${scenarioVerdicts.length} scenarios in ${Math.round(process.uptime())} s; ${verdictCounts.join(', ')}`,
  );
  return scenarioVerdicts.includes('differs') || scenarioVerdicts.includes('broken') ? 1 : 0;
}

process.exitCode = await main().catch((error: Error) => {
  process.stderr.write(`${error.message}\nnpm run compare -- --help lists the arguments.\n`);
  return process.exit(2);
});
