/** Finds out which entry points kept working. An operation itself names only the first one that failed. */
import type { ClientSpec, EntryResult, Period } from '../contract.js';
import { includesTime } from '../rules/periods.js';
import type { ClientLog } from './log.js';
import { findGaps } from './metrics.js';

export function listingFailures(client: ClientSpec): ClientSpec {
  const { template, entries = [] } = client;
  if (entries.length < 2 || template.spec === undefined) return client;
  const containers = template.spec.containers.map((item) => ({
    ...item,
    args: [...(item.args ?? []), '--list-failures'],
  }));
  return { ...client, template: { ...template, spec: { ...template.spec, containers } } };
}

export function countEntryFailures(
  entries: ClientSpec['entries'],
  log: ClientLog,
  fault: Period | undefined,
): EntryResult[] | undefined {
  if (fault === undefined) return undefined;
  const operations = log.operations.filter(({ timeMs }) => includesTime([fault], timeMs));
  const total = operations.length;
  if (entries === undefined || entries.length === 1) {
    const failed = operations.filter(({ outcome }) => outcome !== 'ok').length;
    const stalled = findGaps(
      log.operations.filter(({ timeMs }) => timeMs <= fault.toMs),
      fault.toMs,
    ).some(({ isDisturbed, toMs }) => isDisturbed && toMs > fault.fromMs);
    return [
      {
        url: entries?.[0]?.url ?? 'your client',
        failed,
        total,
        keptWorking: total > 0 && failed === 0 && !stalled,
      },
    ];
  }
  const positions = log.lines.flatMap((line) => {
    const [, time = '', list = ''] = /^(\S+) failed entry points: (.+)/.exec(line) ?? [];
    return includesTime([fault], Date.parse(time)) ? list.split(' ').map(Number) : [];
  });
  return entries.map(({ url }, index) => {
    const failed = positions.filter((position) => position === index + 1).length;
    return { url, failed, total, keptWorking: total > 0 && failed === 0 };
  });
}
