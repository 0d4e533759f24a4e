import { type Event, eventKind, type Pod } from '@kubelab/api';
import type { CaseResult } from '../contract.js';
import { ownerOf } from '../evidence/records.js';
import { withDoubt } from '../rules/doubt.js';
import { decidesVerdict } from '../rules/unenforced.js';
import { namespacesOf } from '../scope/inventory.js';
import { pollUntilClear, type Session } from '../session.js';
import { listApplicationPods } from './application.js';

/**
 * Lists the application's settings that the cluster does not enforce in the report. Returns the row as
 * undecided if its verdict depends on one of them.
 */
export async function withUnenforcedSettings(session: Session, row: CaseResult): Promise<CaseResult> {
  let settings: readonly Setting[] = [];
  const obstacle = await pollUntilClear(session, async () => {
    settings = await listSettings(session);
    return undefined;
  });
  if (obstacle !== undefined) return withDoubt(row, `the test could not use the API: ${obstacle}`);
  const describe = ({ subject, message }: Setting): string => `${subject}: ${message}`;
  for (const setting of settings) session.warn(`Not enforced for ${describe(setting)}.`);
  const decisive = settings.find(({ message }) => decidesVerdict(message, row));
  return decisive === undefined
    ? row
    : withDoubt(row, `the verdict depends on a setting that is not enforced for ${describe(decisive)}`);
}

interface Setting {
  /** A workload or a PVC. */
  readonly subject: string;
  readonly message: string;
}

async function listSettings(session: Session): Promise<Setting[]> {
  const pods = await listApplicationPods(session);
  const settings: Setting[] = [];
  for (const namespace of namespacesOf(session.test)) {
    const { items } = await session.api
      .for<Event>(eventKind)
      .list({ namespace, fieldSelector: 'reason=NotEnforced' });
    for (const event of items) {
      const subject = findSubject(event, pods);
      if (subject !== undefined) settings.push({ subject, message: event.message ?? '' });
    }
  }
  return settings;
}

/** Returns undefined for the Events of other applications. */
function findSubject(
  { involvedObject: { kind, namespace, name, uid } }: Event,
  pods: readonly Pod[],
): string | undefined {
  const pod = pods.find(({ metadata }) => metadata.uid === uid);
  if (pod !== undefined) {
    const owner = ownerOf(pod) ?? { kind, name };
    return `${owner.kind} ${owner.name}`;
  }
  const usesClaim = ({ metadata, spec }: Pod): boolean =>
    metadata.namespace === namespace &&
    (spec?.volumes ?? []).some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name);
  return kind === 'PersistentVolumeClaim' && pods.some(usesClaim) ? `PVC ${name}` : undefined;
}
