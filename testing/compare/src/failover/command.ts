import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { findKubernetesBinary, missingClusterPrerequisites } from '@kubelab/e2e';
import { type FailoverCluster, faultNames, type Run, sideNames } from './contract.js';
import { runFaults } from './driver.js';
import { startKubelab } from './kubelab-side.js';
import { startKubernetes } from './kubernetes-side.js';
import { compareRuns } from './table.js';

/** The default sample applications: as many as two CPUs can run at once. */
const defaultApplications = [
  'hardened',
  'no-prestop',
  'no-readiness-probe',
  'liveness-checks-api',
  'same-node',
];
/**
 * Sample applications that run only on request. Like the default applications, they need no DNS, volumes or
 * custom client.
 */
const otherApplications = [
  'ready-too-early',
  'tcp-probe',
  'recreate',
  'single-replica',
  'budget-blocks-drain',
];

const helpText = `Runs the same applications, client and faults on Kubernetes and on a strict kubelab. Needs root.

Usage: npm run compare -- failover [flags] [APPLICATION...]

Default applications: ${defaultApplications.join(', ')}
Others: ${otherApplications.join(', ')}

  --side NAME        record one run of kubernetes or kubelab; repeatable
                     (default: kubernetes three times, then kubelab)
  --only FAULT       inject only this fault; repeatable
  --proxy-mode MODE  the mode of kubelab's kube-proxy (default: nftables)
  --out FOLDER       where runs are saved; the table covers all runs in it
                     (default: node_modules/.cache/failover-comparison)
  --table            record nothing, and print the table of the saved runs

The exit code is 1 if kubelab is outside Kubernetes' range, and 2 if the comparison could not run.`;

const options = {
  side: { type: 'string', multiple: true },
  only: { type: 'string', multiple: true },
  'proxy-mode': { type: 'string', default: 'nftables' },
  out: { type: 'string', default: 'node_modules/.cache/failover-comparison' },
  table: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

function requireOneOf<T extends string>(knownNames: readonly T[], name: string): T {
  const found = knownNames.find((candidate) => candidate === name);
  if (found === undefined) throw new Error(`'${name}' is not one of ${knownNames.join(', ')}`);
  return found;
}

/** Selects all if no name is given, and preserves the order of `knownNames`. */
function selectNames<T extends string>(
  knownNames: readonly T[],
  requestedNames: readonly string[] = [],
): T[] {
  const selected = requestedNames.map((name) => requireOneOf(knownNames, name));
  return knownNames.filter((name) => requestedNames.length === 0 || selected.includes(name));
}

/** Implements `npm run compare -- failover`, and returns the exit code. */
export async function compareFailover(args: string[], print: (...lines: string[]) => void): Promise<number> {
  const { values, positionals } = parseArgs({ args, allowPositionals: true, options });
  if (values.help) {
    print(helpText);
    return 0;
  }
  const {
    side: requestedSides = ['kubernetes', 'kubernetes', 'kubernetes', 'kubelab'],
    'proxy-mode': proxyMode,
  } = values;
  const sides = values.table ? [] : requestedSides.map((name) => requireOneOf(sideNames, name));
  const applicationNames =
    positionals.length > 0
      ? selectNames([...defaultApplications, ...otherApplications], positionals)
      : defaultApplications;
  const faults = selectNames(faultNames, values.only);
  const runsFolder = resolve(process.env.INIT_CWD ?? '', values.out);
  const binaryFolder = sides.includes('kubernetes') ? await findBinaryFolder() : '';
  mkdirSync(runsFolder, { recursive: true });
  // Set in the child process that is spawned below. The child records one run in its empty network namespace.
  const { KUBELAB_COMPARE_SIDE } = process.env;
  if (KUBELAB_COMPARE_SIDE !== undefined && Object.keys(networkInterfaces()).length === 0) {
    const name = requireOneOf(sideNames, KUBELAB_COMPARE_SIDE);
    const runFile = join(runsFolder, `${name}-${Date.now()}.json`);
    const side: FailoverCluster = await (name === 'kubernetes'
      ? startKubernetes(binaryFolder)
      : startKubelab(proxyMode));
    process.once('SIGINT', () => side.stop().then(() => process.exit(130)));
    try {
      for await (const run of runFaults(side, applicationNames, faults)) {
        writeFileSync(runFile, JSON.stringify({ side: name, ...run }));
        print(`${name}: ${run.rows.at(-1)?.fault} recorded after ${Math.round(process.uptime())} s`);
      }
    } finally {
      await side.stop();
    }
    return 0;
  }
  // A cluster changes the routes, so this program runs itself in a new network namespace for each run.
  for (const side of sides) {
    const env = { ...process.env, KUBELAB_COMPARE_SIDE: side };
    if (spawnSync('unshare', ['--net', ...process.argv], { stdio: 'inherit', env }).status !== 0) return 2;
  }
  const { lines, differs } = compareRuns(readSavedRuns(runsFolder));
  print(...lines);
  return differs ? 1 : 0;
}

async function findBinaryFolder(): Promise<string> {
  const missing = missingClusterPrerequisites();
  if (missing.length > 0) throw new Error(`Kubernetes' nodes need: ${missing.join(', ')}`);
  return dirname(await findKubernetesBinary('kube-apiserver'));
}

function readSavedRuns(runsFolder: string): Run[] {
  const files = readdirSync(runsFolder).filter((file) => /^kube\w+-\d+\.json$/.test(file));
  return files.map((file) => JSON.parse(readFileSync(join(runsFolder, file), 'utf8')));
}
