import { findLatestIncident } from '@kubelab/history/incident-handover';
import type { Incident } from '@kubelab/history/incidents';
import type { QueryHistory } from '@kubelab/history/methods';
import { callHistory } from '@kubelab/history/methods';
import { dialWire, type WireContext, WireError } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';

const deadlineMs = 2_000;

/**
 * Fetches a fault's incident from history-0, followed by the incidents that overlap it. Returns none if
 * history-0 does not respond or does not know the fault.
 */
export async function fetchFaultIncidents(
  context: WireContext,
  { address, tls }: { readonly address: Address; readonly tls: TlsMaterial },
  faultId: string,
): Promise<Incident[]> {
  const client = dialWire(context, { addresses: [address], tls, to: 'history-0' });
  const queryHistory: QueryHistory = (name, request) => callHistory(client, name, request, { deadlineMs });
  try {
    const incident = await findLatestIncident(queryHistory, `fault/${faultId}`);
    const others = (incident?.overlapping ?? []).map(({ id }) => queryHistory('incident', { id }));
    return incident === undefined ? [] : [incident, ...(await Promise.all(others))];
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    context.telemetry.log.warn(
      { id: faultId, error },
      'the incident could not be loaded for the fault report',
    );
    return [];
  } finally {
    await client.close();
  }
}
