import { jsonText, objectPath } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { ifMissing } from '../errors.js';
import { typeName } from '../printers.js';
import { type Found, type Verb, writeFlags } from '../session.js';
import { chosenObjects, listFlags, targetFlags, targetUsage } from '../targets.js';
import { deadlineOf, untilDeleted } from '../until.js';

const policies: Readonly<Record<string, string>> = {
  background: 'Background',
  true: 'Background',
  foreground: 'Foreground',
  orphan: 'Orphan',
  false: 'Orphan',
};
const encoder = new TextEncoder();

export const remove: Verb = {
  name: 'delete',
  usage: targetUsage,
  flags: [
    ...targetFlags,
    ...listFlags,
    '--cascade',
    '--grace-period=SECONDS',
    '--now',
    '--force',
    '--wait',
    '--timeout=DURATION',
    '--ignore-not-found',
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    const propagationPolicy = policies[args.text('cascade') ?? 'background'];
    if (propagationPolicy === undefined)
      throw new KubectlError('--cascade must be "background", "foreground", or "orphan"');
    const given = args.has('now') ? 1 : (args.integer('grace-period') ?? -1);
    const isForced = args.has('force') && given <= 0;
    // Only --force deletes at once.
    const gracePeriodSeconds = isForced ? 0 : given < 0 ? undefined : Math.max(given, 1);
    const waits = session.dryRun === 'none' && (args.text('wait') === undefined || args.has('wait'));
    const deadlineMs = deadlineOf(session);
    const chosen = await chosenObjects(session);
    if (chosen.length === 0 && session.errors.length === 0 && !args.has('ignore-not-found'))
      session.print('No resources found');
    if (isForced)
      session.warn(
        'Warning: Immediate deletion does not wait for confirmation that the running resource has been terminated. The resource may continue to run on the cluster indefinitely.',
      );
    const dryRun = session.dryRun === 'none' ? undefined : ['All'];
    const body = encoder.encode(jsonText({ propagationPolicy, gracePeriodSeconds, dryRun }));
    const deleted: Found[] = [];
    await session.each(chosen, async (found) => {
      const { namespace, name } = found.object.metadata;
      // The deletion of an owner may have removed the object since it was read.
      await session
        .send({ method: 'DELETE', path: objectPath(found.kind, namespace, name), body })
        .catch(ifMissing);
      session.report(found, isForced ? 'force deleted' : 'deleted', `${typeName(found.kind)} "${name}"`);
      deleted.push(found);
    });
    if (waits) await session.each(deleted, (found) => untilDeleted(session, found, deadlineMs));
  },
};
