import { ApiError } from '@kubelab/api';
import type { EditList } from '@kubelab/history/changes';
import {
  diagnose,
  type Finding,
  gatherEvidence,
  lastChange,
  type ObjectChange,
  type Past,
  type Target,
  type Traffic,
} from '@kubelab/history-service/diagnosis';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { withHistory } from '../../cluster/history-client.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';

const historyDeadlineMs = 15_000;
const noPast: Past = { edits: async () => [], traffic: async () => ({}) };
/** The output of `kubelab why KIND/NAME -o json`. */
export interface Diagnosis {
  readonly works: boolean;
  readonly findings: readonly Finding[];
  /** Only if no change is known as a cause: the latest change of the objects in the findings. */
  readonly lastChange?: ObjectChange | undefined;
  readonly failures?: Traffic['failures'];
  /** The reason why changes and connections could not be read. */
  readonly withoutHistory?: string;
}

/** Works without history-0, too, but then it knows no changes. Throws UsageError without an apiserver. */
export async function diagnoseObject(
  host: CommandHost,
  dataDirectory: string,
  target: Target,
): Promise<Diagnosis> {
  const known = await clusterOf(host, dataDirectory);
  const reason = (past: Past) =>
    withApiClient(host.wireContext('kubelab'), known, async (client): Promise<Diagnosis> => {
      const evidence = gatherEvidence(client, past, host.world.clock.nowMs(), { readsSecrets: true });
      const findings = await diagnose(evidence, target);
      const edited = findings
        .flatMap(({ links }) => links)
        .filter(({ kind }) => kind === target.kind || !/^(Pod|ReplicaSet|Node)$/.test(kind));
      const traffic =
        target.kind === 'Service' ? await evidence.traffic(`${target.namespace}/${target.name}`) : {};
      return {
        works: findings.every(({ state }) => state === 'works'),
        findings,
        lastChange: findings.some(({ changes }) => changes.length > 0)
          ? undefined
          : await lastChange(evidence, edited),
        failures: traffic.failures,
      };
    });
  return withHistory(host, dataDirectory, ({ ask }) =>
    reason({
      edits: async (place) => (await ask<EditList>('edits', place, historyDeadlineMs)).edits,
      traffic: (service) => ask<Traffic>('traffic', { service }, historyDeadlineMs),
    }),
  )
    .catch(async (error: unknown) => {
      if (!(error instanceof UsageError)) throw error;
      return { ...(await reason(noPast)), withoutHistory: error.message };
    })
    .catch(withoutApiserver);
}

export function withoutApiserver(error: unknown): never {
  if (!(error instanceof ApiError)) throw error;
  throw new UsageError(`the apiserver did not answer: ${error.message}; see 'kubelab status'`);
}
