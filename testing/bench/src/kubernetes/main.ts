import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findKubernetesBinary } from '@kubelab/e2e';
import { ApiCluster } from '../api/api-cluster.js';
import { describeServers } from '../api/main.js';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { apiserverSuite } from './apiserver.js';
import { controlPlaneSuite } from './control-plane.js';
import type { Measurement, Suite } from './measurement.js';

interface Options {
  readonly root: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly only: string | undefined;
  readonly json: boolean;
  readonly kubeApiserver: string | undefined;
}

const suites = { apiserver: apiserverSuite, 'control plane': controlPlaneSuite };

/** Measures kubelab and Kubernetes alternately, and prints how many times better kubelab is. */
export async function benchKubernetes(options: Options): Promise<void> {
  const selectedSuites = Object.entries(suites).filter(([name]) => name.includes(options.only ?? ''));
  if (selectedSuites.length === 0) throw new Error('--only must be apiserver or plane');
  const kubeApiserver = options.kubeApiserver ?? (await findKubernetesBinary('kube-apiserver'));
  const kubelabResults: Measurement[] = [];
  const kubernetesResults: Measurement[] = [];
  for (const [, suite] of selectedSuites)
    for (let round = 0; round < options.rounds; round += 1) {
      kubelabResults.push(...(await runSuite(suite, { ...options, kubeApiserver: undefined })));
      kubernetesResults.push(...(await runSuite(suite, { ...options, kubeApiserver })));
    }
  const results = [...new Map(kubelabResults.map(({ name, unit }) => [name, unit]))].map(([name, unit]) => {
    const medianOf = (measurements: Measurement[]) =>
      median(measurements.filter((measurement) => measurement.name === name).map(({ value }) => value));
    const [kubelab, kubernetes] = [medianOf(kubelabResults), medianOf(kubernetesResults)];
    return {
      name,
      unit,
      kubelab,
      kubernetes,
      ratio: unit === '/s' ? kubelab / kubernetes : kubernetes / kubelab,
    };
  });
  const runInfo = {
    ...describeMachine(options.root),
    peer: describeServers({ kubeApiserver }),
    rounds: options.rounds,
  };
  const table = [
    `${runInfo.machine}, commit ${runInfo.commit}; ${runInfo.peer}; medians of ${runInfo.rounds}`,
    '| work | kubelab | Kubernetes | ratio |',
    '| --- | ---: | ---: | ---: |',
    ...results.map(
      ({ name, unit, kubelab, kubernetes, ratio }) =>
        `| ${name} | ${formatNumber(kubelab)}${unit} | ${formatNumber(kubernetes)}${unit} | ${ratio.toFixed(1)} |`,
    ),
  ];
  process.stdout.write(
    `${options.json ? JSON.stringify({ name: 'kubernetes', ...runInfo, results }, undefined, 2) : table.join('\n')}\n`,
  );
}

function formatNumber(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

/** Runs a suite on the programs of the checkout `root`, or on Kubernetes if `kubeApiserver` is set. */
export async function runSuite(
  suite: Suite,
  { root, seconds, kubeApiserver }: Pick<Options, 'root' | 'seconds' | 'kubeApiserver'>,
): Promise<Measurement[]> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-kubernetes-'));
  const cluster = await ApiCluster.create({
    root,
    directory,
    main: join(root, 'dist/apiserver.mjs'),
    kubeApiserver,
  });
  const cleanUp = () => cluster.stop().then(() => rmSync(directory, { recursive: true, force: true }));
  const onInterrupt = () => cleanUp().finally(() => process.exit(130));
  process.once('SIGINT', onInterrupt);
  const measurements: Measurement[] = [];
  try {
    for await (const measurement of suite(cluster, seconds)) {
      measurements.push(measurement);
      process.stderr.write(
        `${kubeApiserver === undefined ? 'kubelab' : 'Kubernetes'}: ${measurement.name}: ${formatNumber(measurement.value)}${measurement.unit}\n`,
      );
    }
    return measurements;
  } finally {
    process.off('SIGINT', onInterrupt);
    await cleanUp();
  }
}
