/** Detector for a store whose replicas do not form a cluster again after all were down. */
import type { WorkloadRecord } from '../../evidence/contract.js';
import { hostPattern, loggedErrors, mainError, quote } from '../logged-errors.js';
import type { Hypothesis, Row } from '../model.js';
import { availablePods, dependenciesOf, isTargeted, podsOf } from '../timeline.js';
import { keepsData } from '../workload-settings.js';

const membershipPattern =
  /quorum|majority|bootstrap|primary(?! key)|\belect|\b(leader|master|peers?|seeds?|members?|join(ing)?)\b|waiting for .*tables/i;
/** Damaged files keep a replica down whatever its peers do. */
const damagePattern = /corrupt|checksum|\bcrc\b|truncated|unexpected (EOF|end)|invalid (magic|record|page)/i;

export function detectFailedBootstrap(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const { faults, toMs } = row.result;
  const fault = faults.at(-1);
  const isUp = (item: WorkloadRecord): boolean => availablePods(row, item, toMs).length > 0;
  if (fault === undefined || workload.replicas < 2 || !keepsData(row, workload) || isUp(workload)) return [];
  const pods = podsOf(row, workload);
  const wereAllHit = pods.filter((pod) => isTargeted(fault, pod)).length >= workload.replicas;
  if (!wereAllHit || fault.kind === 'planned' || !dependenciesOf(row, workload).every(isUp)) return [];
  const errors = loggedErrors(pods, { fromMs: fault.fromMs, toMs });
  if (damagePattern.test(mainError(errors)?.text ?? '')) return [];
  const oldAddressPattern = hostPattern(pods.flatMap(({ formerAddresses = [] }) => formerAddresses));
  // Right after the boot, DNS may still return the old addresses.
  const oldAddressError = mainError(
    errors.filter(({ timeMs, text }) => timeMs > (fault.toMs + toMs) / 2 && oldAddressPattern.test(text)),
  );
  const error = mainError(errors.filter(({ text }) => membershipPattern.test(text))) ?? oldAddressError;
  const hasUnsyncedData = pods.some(({ key }) => fault.droppedBytes?.[key]);
  // Without such a line, only replicas that have their data and log no error can be waiting for each other.
  if (error === undefined && (errors.length > 0 || hasUnsyncedData)) return [];
  const addressAdvice = oldAddressError
    ? ' The replicas still call their old addresses, which changed when the nodes booted; use DNS names.'
    : '';
  return [
    {
      id: 'no-bootstrap',
      support: 'mechanism',
      certainty: error === undefined ? 'likely' : 'observed',
      workload,
      explains: row.symptoms,
      damage: 'replicas',
      evidence: `All ${workload.replicas} replicas went down together, and none was ready afterwards.${quote(error)}`,
      advice: `Check how the replicas regain a quorum after all of them were down: they must find each other before they are ready, and one must be allowed to bootstrap the cluster from its saved state.${addressAdvice}`,
    },
  ];
}
