import type { Topology } from '@kubelab/topology';
import { descriptions, type Instance, instancesOf } from '@kubelab/topology';
import type { Address, World } from '@kubelab/world';
import { addressText } from '../cluster/addresses.js';
import { containerAddress } from '../cluster/container-layout.js';

/** Returns the targets of each job in deploy/monitoring/prometheus.yml. */
export function prometheusTargets(topology: Topology): Record<string, TargetGroup[]> {
  return targetsByJob(topology, (instance) => containerAddress(instance, 'wire'));
}

/** Writes a file `JOB.json` for each job. Prometheus reloads these files when they change. */
export async function writePrometheusTargets(
  { disk }: World,
  directory: string,
  topology: Topology,
): Promise<void> {
  for (const [job, groups] of Object.entries(prometheusTargets(topology)))
    await disk.writeFileAtomic(`${directory}/${job}.json`, JSON.stringify(groups, undefined, 2));
}

/** An entry of Prometheus' `static_configs`, or of a file of its `file_sd_configs`. */
export interface TargetGroup {
  readonly labels: Readonly<Record<string, string>>;
  readonly targets: readonly string[];
}

const mainJob = 'kubelab';

/** The names of all jobs that a cluster can have. */
export const prometheusJobs: readonly string[] = [
  ...new Set([mainJob, ...descriptions.flatMap(({ metrics = {} }) => Object.keys(metrics))]),
];

/**
 * Returns the targets by job name, omitting jobs without targets. `addressOf` returns the address at which an
 * instance serves metrics.
 */
export function targetsByJob(
  topology: Topology,
  addressOf: (instance: Instance) => Address,
): Record<string, TargetGroup[]> {
  const groupsByJob: Record<string, TargetGroup[]> = {};
  const addGroup = (job: string, group: TargetGroup) => {
    groupsByJob[job] = [...(groupsByJob[job] ?? []), group];
  };
  for (const instance of instancesOf(topology)) {
    const { name, description } = instance;
    const targets = [addressText(addressOf(instance))];
    addGroup(mainJob, { labels: { component: description.kind, instance: name }, targets });
    const sourceLabels: Record<string, string> = description.perNode
      ? { node: `node-${instance.index}` }
      : { instance: name };
    for (const [job, path] of Object.entries(description.metrics ?? {}))
      addGroup(job, { labels: { ...sourceLabels, __metrics_path__: path }, targets });
  }
  return groupsByJob;
}
