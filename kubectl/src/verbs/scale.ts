import { isObject, jsonText, objectPath } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { joinErrors } from '../errors.js';
import { type ObjectWithKind, type Session, type Verb, writeFlags } from '../session.js';
import { readSelectedObjects, targetFlags, targetUsage } from '../targets.js';

const encoder = new TextEncoder();

export const scale: Verb = {
  name: 'scale',
  usage: `${targetUsage} --replicas=COUNT`,
  flags: ['--replicas=COUNT', '--current-replicas=COUNT', '--record', ...targetFlags, ...writeFlags],
  fieldManager: 'kubectl',
  async run(session) {
    // This call throws if the flag is missing.
    session.args.required('replicas');
    const replicas = session.args.integer('replicas') ?? -1;
    if (replicas < 0)
      throw new KubectlError(
        'The --replicas=COUNT flag is required, and COUNT must be greater than or equal to 0',
      );
    const workloads = await readSelectedObjects(session, { usesFileContents: true });
    if (workloads.length === 0) {
      const causes = session.errors.splice(0).map(({ message }) => message);
      throw new KubectlError(
        `no objects passed to scale${causes.length > 0 ? ` ${joinErrors(causes)}` : ''}`,
      );
    }
    if (workloads.length > 1 && session.args.text('current-replicas'))
      throw new UnsupportedUsageError('--current-replicas for several objects');
    for (const workload of workloads) {
      if (session.dryRun !== 'client') await setReplicas(session, workload, replicas);
      // As in kubectl, the output shows the object as it was before scaling.
      session.report(workload, 'scaled');
    }
  },
};

async function setReplicas(session: Session, workload: ObjectWithKind, replicas: number): Promise<void> {
  const { namespace, name, annotations } = session.withChangeCause(workload.object).metadata;
  const path = `${objectPath(workload.kind, namespace, name)}/scale`;
  const expectedReplicas = session.args.integer('current-replicas') ?? -1;
  if (expectedReplicas === -1) {
    const headers = { 'content-type': 'application/merge-patch+json' };
    await session.send({
      method: 'PATCH',
      path,
      headers,
      body: encoder.encode(jsonText({ spec: { replicas } })),
    });
  } else {
    const currentScale = await session.requestObject({ method: 'GET', path });
    const actualReplicas = (isObject(currentScale.spec) && currentScale.spec.replicas) || 0;
    if (actualReplicas !== expectedReplicas)
      throw new KubectlError(`Expected replicas to be ${expectedReplicas}, was ${actualReplicas}`);
    await session.send({
      method: 'PUT',
      path,
      body: encoder.encode(jsonText({ ...currentScale, spec: { replicas } })),
    });
  }
  const changeCauseKey = 'kubernetes.io/change-cause';
  if (session.args.isEnabled('record'))
    await session.patch(workload, 'merge', {
      metadata: { annotations: { [changeCauseKey]: annotations?.[changeCauseKey] } },
    });
}
