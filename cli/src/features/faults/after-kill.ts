import { findLatestIncident, formatSeconds, incidentReferenceLine } from '@kubelab/history/incident-handover';
import { connectStore } from '@kubelab/store';
import { type ComponentSpec, components, type KnownCluster } from '@kubelab/supervisor/cluster';
import type { ComponentStatus, SupervisorClient } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { withHistory } from '../../cluster/history-client.js';
import type { CommandHost } from '../../host/command-host.js';
import {
  createIncidentReader,
  createStatusReader,
  queryLastExitAtMs,
  type Recovery,
  type RecoveryReader,
} from '../incidents/recovery.js';
import { withShortDeadline } from '../incidents/short-deadline.js';
import { type ProbedWrites, WriteProbe } from './write-probe.js';

const pollMs = 100;
const waitMaxMs = 15_000;
/**
 * How long to wait for history-0. If it does not respond, the report falls back to polling the supervisor,
 * which gives less exact times.
 */
const historyTimeout = { timeoutMs: 3_000 };
const extraProbeMs = 300;

/**
 * Reports what happens when a component is killed: who takes over its role, whether writes to etcd fail, and
 * when the component is ready again. Call this before the kill, and the returned function right after it.
 */
export async function prepareReport(
  host: CommandHost,
  dataDirectory: string,
  { known, supervisor }: { readonly known: KnownCluster; readonly supervisor: SupervisorClient },
  victim: ComponentStatus,
): Promise<() => Promise<string[]>> {
  const { world } = host;
  const previousExitAtMs =
    victim.kind === 'history'
      ? undefined
      : await withHistory(
          host,
          dataDirectory,
          (history) => queryLastExitAtMs(withShortDeadline(history), victim.name),
          historyTimeout,
        ).catch(ignoreNoHistory);
  const members = components(known.cluster).filter(({ kind }) => kind === 'etcd-raft');
  const probe = victim.kind === 'etcd-raft' ? await startProbe(host, known, members) : undefined;
  return async () => {
    const killedAtMs = world.clock.monotonicMs();
    const elapsedMs = () => world.clock.monotonicMs() - killedAtMs;
    const expectsSuccessor = victim.role === 'leader' || victim.role === 'active';
    let writes: ProbedWrites | undefined;
    const observeRecovery = async (readRecovery: RecoveryReader) => {
      const pollUntil = async (condition: (recovery: Recovery) => boolean) => {
        for (; ; await world.timers.sleep(pollMs)) {
          const recovery = await readRecovery();
          if (condition(recovery) || elapsedMs() > waitMaxMs) return recovery;
        }
      };
      if (expectsSuccessor) await pollUntil(({ takeoverLine }) => takeoverLine !== undefined);
      // Keeps probing for a moment, so that writes to the new leader are measured too.
      if (probe !== undefined) await world.timers.sleep(extraProbeMs);
      writes ??= await probe?.stop();
      return pollUntil(({ restartLine }) => restartLine !== undefined);
    };
    const recordedRecovery =
      previousExitAtMs === undefined
        ? undefined
        : await withHistory(
            host,
            dataDirectory,
            (history) =>
              observeRecovery(
                createIncidentReader(withShortDeadline(history), {
                  victim: victim.name,
                  previousExitAtMs,
                  elapsedMs,
                }),
              ),
            historyTimeout,
          ).catch(ignoreNoHistory);
    const {
      takeoverLine: succession,
      restartLine: back,
      sourceLine,
    } = recordedRecovery ?? (await observeRecovery(createStatusReader(supervisor, victim, elapsedMs)));
    return [
      ...(expectsSuccessor
        ? [succession ?? `no ${victim.kind} took over within ${waitMaxMs / 1_000} s`]
        : []),
      ...(writes === undefined ? [] : [describeWrites(writes)]),
      back === undefined
        ? `${victim.name} is not ready after ${waitMaxMs / 1_000} s; 'kubelab status' shows its state`
        : `${back}: there is nothing to repair`,
      (victim.kind === 'history' ? await findKillIncident(host, dataDirectory, victim.name) : undefined) ??
        sourceLine,
    ];
  };
}

/** If history-0 itself was killed, it records that incident after its restart. */
async function findKillIncident(
  host: CommandHost,
  dataDirectory: string,
  name: string,
): Promise<string | undefined> {
  const incident = await withHistory(
    host,
    dataDirectory,
    (history) => findLatestIncident(withShortDeadline(history), `component/${name}`),
    historyTimeout,
  ).catch(ignoreNoHistory);
  return incident && incidentReferenceLine(incident);
}

/** Ignores an unreachable history-0. The report then uses the supervisor's status, and says so. */
function ignoreNoHistory(error: unknown): undefined {
  if (!(error instanceof UsageError)) throw error;
  return undefined;
}

/** Describes the writes that were sent from the kill until the new leader was known. */
export function describeWrites({
  count,
  failedCount,
  retriedCount,
  longestMs,
  hasLostWrite,
}: ProbedWrites): string {
  const failureText = failedCount === 0 ? 'none failed' : `${failedCount} failed`;
  const lossTexts = { true: 'an acknowledged write is LOST', false: 'none was lost' };
  const lossText = hasLostWrite === undefined ? 'etcd is not responding now' : lossTexts[`${hasLostWrite}`];
  const retryNote = retriedCount === 0 ? '' : ` (${retriedCount} got no response and was retried)`;
  return `${count} ${count === 1 ? 'write' : 'writes'} during the recovery: ${failureText}, ${lossText}, the slowest took ${formatSeconds(longestMs)}${retryNote}`;
}

async function startProbe(
  host: CommandHost,
  { tls }: KnownCluster,
  members: readonly ComponentSpec[],
): Promise<{ stop(): Promise<ProbedWrites> } | undefined> {
  const store = connectStore(host.createWireContext('kubelab-kill'), {
    addresses: members.map(({ listen }) => listen),
    tls,
  });
  const probe = new WriteProbe(store, host.world);
  if (!(await probe.start())) {
    host.terminal.progress('etcd accepted no write before the kill, so the report has no write statistics');
    await store.close();
    return undefined;
  }
  return { stop: () => probe.stop().finally(() => store.close()) };
}
