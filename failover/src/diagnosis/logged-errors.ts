/** Finds the errors in pod logs, and the workloads that they name. */
import type { Period } from '../contract.js';
import type { Evidence, PodRecord, WorkloadRecord } from '../evidence/contract.js';
import { isErrorText } from '../evidence/log-excerpt.js';
import type { LogLine } from './row.js';
import { nameOf, podsOf, servicesOf } from './timeline.js';
import { dataStorePorts } from './workload-settings.js';

export function loggedLines(pods: readonly PodRecord[], { fromMs, toMs }: Period): LogLine[] {
  return pods.flatMap((pod) =>
    pod.logs
      .flatMap(({ lines }) => lines)
      .flatMap((line) => {
        const [time = '', ...words] = line.split(' ');
        const timeMs = Date.parse(time);
        return timeMs >= fromMs && timeMs <= toMs ? { pod, timeMs, text: words.join(' ') } : [];
      }),
  );
}

export function loggedErrors(pods: readonly PodRecord[], period: Period): LogLine[] {
  return loggedLines(pods, period).filter(({ text }) => isErrorText(text));
}

/** Returns a sentence with a leading space, or ''. */
export function quote(line: LogLine | undefined): string {
  return line === undefined ? '' : ` ${nameOf(line.pod)} logged "${line.text}".`;
}

export function quoteLoggedError(pod: PodRecord, period: Period): string {
  const errors = loggedErrors([pod], period);
  return quote(errors.findLast(({ text }) => /fatal|panic/i.test(text)) ?? errors.at(-1));
}

/** Matches any of the hosts as a whole word. `http://api/` names the host `api`, but `GET /api/` does not. */
export function hostPattern(hosts: readonly (string | undefined)[]): RegExp {
  const choices = hosts.flatMap((host) => host?.replaceAll('.', '\\.') ?? []).join('|') || '(?!)';
  return new RegExp(String.raw`(?<![\w.-]|[^/]/)(${choices})(?![\w-])`, 'i');
}

/** The lines with a name or an address of the workload, or with a data store port that only it has. */
export function linesNaming(
  evidence: Evidence,
  workload: WorkloadRecord,
  lines: readonly LogLine[],
): LogLine[] {
  const services = servicesOf(evidence, workload);
  const otherPorts = evidence.services.flatMap((item) => (services.includes(item) ? [] : item.targetPorts));
  const ports = dataStorePorts.filter(
    (port) => !otherPorts.includes(port) && services.some(({ targetPorts }) => targetPorts.includes(port)),
  );
  const hosts = [...services, ...podsOf(evidence, workload)].flatMap((item) => [nameOf(item), item.address]);
  const pattern = hostPattern([...hosts, ...ports.map(String)]);
  return lines.filter(({ text }) => pattern.test(text));
}
