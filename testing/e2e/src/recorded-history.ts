// Helpers for end-to-end tests that read a cluster's recorded incidents, logs and resource usage. An incident
// is kubelab's report of a failure. Its main steps are the events that lead from the failure to the recovery.

import type { Incident, IncidentSummary } from '@kubelab/history/incidents';
import type { LogLine } from '@kubelab/history/logs';
import type { UsageResponse } from '@kubelab/history/usage';
import { readCredentials, sendRequest } from './api-request.js';
import { until } from './run.js';

const dashboardPortOffset = 55;
const waitOptions = { timeoutMs: 90_000, everyMs: 500 };

interface Cluster {
  readonly kubeconfig: string;
  kubelab(...args: readonly string[]): Promise<string>;
}

/** The steps that `mainStepKindsOf` should return for a killed node, from the failure to the recovery. */
export const nodeFailureSteps = [
  'component.ended',
  'node.missed',
  'node.lost',
  'node.notReady',
  'node.tainted',
  'pod.evicted',
  'pod.created',
  'pod.bound',
  'pod.started',
  'pod.ready',
  'endpoint.added',
  'proxy.added',
];

/**
 * Returns the kinds of the steps that lead to an incident's last main step, without the user's command and
 * the machine failure. If clients noticed an outage, the main chain has a further branch that ends it.
 */
export function mainStepKindsOf({ steps }: Incident): string[] {
  const kinds: string[] = [];
  let step = steps.findLast(({ isMain }) => isMain);
  while (step?.isMain) {
    if (step.kind !== 'command.given' && step.kind !== 'machine.ended') kinds.unshift(step.kind);
    const causeNumber = step.causes[0]?.step;
    step = steps.find(({ number }) => number === causeNumber);
  }
  return kinds;
}

/**
 * Lists incidents, except unresponsive components and elections after a timeout: a busy machine can cause
 * these.
 */
export async function listIncidents({ kubelab }: Cluster): Promise<IncidentSummary[]> {
  const incidents: IncidentSummary[] = JSON.parse(await kubelab('incidents', '-o', 'json'));
  return incidents.filter(
    ({ title }) =>
      !/stopped responding|not heard from|majority of members|short of CPU|CPU limit|completes no writes/.test(
        title,
      ),
  );
}

/** Waits until the cluster has recovered from the latest incident in which this component failed. */
export async function waitForIncident(cluster: Cluster, component: string): Promise<Incident> {
  const findResolvedIncident = async () => {
    const incident = (await listIncidents(cluster)).findLast(({ subjects }) =>
      subjects.includes(`component/${component}`),
    );
    return incident?.state !== 'ongoing' && incident;
  };
  const { id } = await until(
    `the cluster has recovered from the failure of ${component}`,
    findResolvedIncident,
    waitOptions,
  );
  return JSON.parse(await cluster.kubelab('incidents', String(id), '-o', 'json'));
}

/**
 * Returns the records of a node failure: the incident's main steps, the log of an evicted pod, and the nodes'
 * resource usage in the minute before the failure.
 */
export async function readNodeLossRecords(cluster: Cluster, id: number) {
  const incident: Incident = JSON.parse(await cluster.kubelab('incidents', String(id), '-o', 'json'));
  // The subject has the form `pod/NAMESPACE/NAME`.
  const [, , pod] = incident.steps.find(({ kind }) => kind === 'pod.evicted')?.subject.split('/') ?? [];
  const output = await cluster.kubelab('logs', `pod/${pod}`, '-o', 'json');
  const lines: LogLine[] = output.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  const credentials = readCredentials(cluster.kubeconfig);
  const url = `https://127.0.0.1:${Number(new URL(credentials.server).port) + dashboardPortOffset}/dashboard/past/usage`;
  const json = { scope: 'nodes', sinceMs: incident.startMs - 60_000, untilMs: incident.startMs };
  const usage: UsageResponse = JSON.parse(
    (await sendRequest(credentials, url, { method: 'POST', json })).body,
  );
  return { chain: incident.steps.filter(({ isMain }) => isMain), lines, nodes: usage.series };
}
