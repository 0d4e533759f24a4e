import { type CronJob, knownKind } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { rethrowAsFailure } from '../errors.js';
import { type Session, type Verb, writeFlags } from '../session.js';

const jobKind = knownKind('batch', 'v1', 'Job');
const cronJobKind = knownKind('batch', 'v1', 'CronJob');

export const createJob: Verb = {
  name: 'create job',
  usage: 'NAME (--image=IMAGE [-- COMMAND...] | --from=cronjob/NAME)',
  flags: ['--image=IMAGE', '--from=cronjob/NAME', ...writeFlags],
  async run(session) {
    const cronJobReference = session.args.text('from');
    if ((cronJobReference === undefined) === (session.args.text('image') === undefined))
      throw new KubectlError('either --image or --from must be specified');
    if (cronJobReference !== undefined && session.args.command.length > 0)
      throw new KubectlError('cannot specify --from and command');
    const job =
      cronJobReference === undefined
        ? { spec: buildJobSpec(session, 'Never') }
        : await buildJobFromCronJob(session, cronJobReference);
    await session.createNamed(jobKind, { ...job, status: {} }).catch(rethrowAsFailure('create job:'));
  },
};

export const createCronJob: Verb = {
  name: 'create cronjob|cj',
  usage: 'NAME --image=IMAGE --schedule=SCHEDULE [-- COMMAND...]',
  flags: ['--image=IMAGE', '--schedule=SCHEDULE', '--restart=OnFailure|Never', ...writeFlags],
  async run(session) {
    const { args } = session;
    const jobTemplate = {
      metadata: { name: session.newObjectName() },
      spec: buildJobSpec(session, args.text('restart') ?? 'OnFailure'),
    };
    const spec = { schedule: args.required('schedule'), jobTemplate };
    await session.createNamed(cronJobKind, { spec, status: {} }).catch(rethrowAsFailure('create cronjob:'));
  },
};

function buildJobSpec(session: Session, restartPolicy: string) {
  const { args } = session;
  const command = args.command.length > 0 ? args.command : undefined;
  const containers = [
    { name: session.newObjectName(), image: args.required('image'), command, resources: {} },
  ];
  return { template: { metadata: {}, spec: { containers, restartPolicy } } };
}

async function buildJobFromCronJob(session: Session, cronJobReference: string) {
  const name = /^(?:cronjobs?(?:\.batch)?|cj)\/(.+)$/.exec(cronJobReference)?.[1];
  if (name === undefined) throw new KubectlError('--from must be cronjob/NAME');
  const {
    metadata: { uid },
    spec,
  } = await session.client.for<CronJob>(cronJobKind).get(session.namespace, name);
  const { labels, annotations } = spec?.jobTemplate.metadata ?? {};
  const metadata = {
    name: session.newObjectName(),
    labels,
    annotations: { 'cronjob.kubernetes.io/instantiate': 'manual', ...annotations },
    ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name, uid, controller: true }],
  };
  return { metadata, spec: spec?.jobTemplate.spec };
}
