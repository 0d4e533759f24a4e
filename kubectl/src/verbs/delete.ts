import { getField } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { deleteAll } from '../deletion.js';
import { directoryFlags } from '../manifests.js';
import { dryRunFlag, type Session, type Verb } from '../session.js';
import { listFlags, readObjects, resolveTargets, targetFlags, targetUsage } from '../targets.js';

const propagationPolicies: Readonly<Record<string, string>> = {
  background: 'Background',
  true: 'Background',
  foreground: 'Foreground',
  orphan: 'Orphan',
  false: 'Orphan',
};

export const remove: Verb = {
  name: 'delete',
  usage: targetUsage,
  flags: [
    ...targetFlags,
    ...listFlags,
    ...directoryFlags,
    '--cascade[=background|foreground|orphan]',
    '--grace-period=SECONDS',
    '--now',
    '--force',
    '--wait',
    '--timeout=DURATION',
    '--ignore-not-found',
    dryRunFlag,
    '-o, --output=name',
  ],
  async run(session) {
    const { args } = session;
    const cascade = args.allValues('cascade').at(-1) ?? 'background';
    const propagationPolicy = getField(propagationPolicies, cascade);
    if (propagationPolicy === undefined)
      throw new KubectlError(
        `invalid cascade value (${cascade}). Must be "background", "foreground", or "orphan"`,
      );
    const hasSelector = (args.text('selector') ?? args.text('field-selector')) !== undefined;
    if (hasSelector && args.isEnabled('all'))
      throw new KubectlError("setting 'all' parameter but found a non empty selector. ");
    const gracePeriodSeconds = gracePeriodOf(session);
    const targets = await resolveTargets(session, { usesFileContents: true });
    if ((args.text('output') ?? 'name') !== 'name')
      throw new KubectlError(`unexpected -o output mode: ${args.text('output')}. We only support '-o name'`);
    if (gracePeriodSeconds === 0)
      session.warn(
        'Warning: Immediate deletion does not wait for confirmation that the running resource has been terminated. The resource may continue to run on the cluster indefinitely.',
      );
    const namedTargets = targets.every(({ name }) => name !== undefined)
      ? targets
      : (await readObjects(session, targets)).map(({ kind, object: { metadata } }) => ({
          kind,
          namespace: metadata.namespace,
          name: metadata.name,
        }));
    if (namedTargets.length === 0 && session.errors.length === 0) session.print('No resources found');
    if (
      args.text('namespace') &&
      !args.isEnabled('all-namespaces') &&
      namedTargets.some(({ kind }) => !kind.namespaced)
    )
      session.warn('Warning: deleting cluster-scoped resources, not scoped to the provided namespace');
    await deleteAll(session, namedTargets, {
      propagationPolicy,
      gracePeriodSeconds,
      ignoresMissing: args.isEnabled('ignore-not-found', hasSelector || args.isEnabled('all')),
      shouldWait: args.isEnabled('wait', true),
    });
  },
};

/**
 * Returns the grace period in seconds, or undefined for the object's default. Without `--force`, a period of
 * 0 is raised to 1.
 */
function gracePeriodOf({ args }: Session): number | undefined {
  const flagSeconds = args.integer('grace-period') ?? -1;
  if (args.isEnabled('now') && flagSeconds !== -1)
    throw new KubectlError('--now and --grace-period cannot be specified together');
  const seconds = args.isEnabled('now') ? 1 : flagSeconds;
  if (!args.isEnabled('force')) return seconds < 0 ? undefined : Math.max(seconds, 1);
  if (seconds > 0)
    throw new KubectlError('--force and --grace-period greater than 0 cannot be specified together');
  return 0;
}
