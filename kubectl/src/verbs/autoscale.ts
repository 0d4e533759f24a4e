import { knownKind } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { type Verb, writeFlags } from '../session.js';
import { chosenObjects } from '../targets.js';

export const autoscale: Verb = {
  name: 'autoscale',
  usage: 'TYPE/NAME --max=COUNT [--min=COUNT] [--cpu=50%]',
  flags: [
    '--min=COUNT',
    '--max=COUNT',
    '--cpu=PERCENT%|AMOUNT',
    '--cpu-percent=PERCENT',
    '--name=NAME',
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    args.required('max');
    const cpu = args.text('cpu') ?? `${args.integer('cpu-percent') ?? 80}%`;
    const target = /^\d+%$/.test(cpu)
      ? { type: 'Utilization', averageUtilization: Number.parseInt(cpu, 10) }
      : { type: 'AverageValue', averageValue: cpu.replace(/^\d+$/, '$&m') };
    await session.each(await chosenObjects(session), async ({ object: { apiVersion, kind, metadata } }) => {
      if (!['Deployment', 'ReplicaSet', 'StatefulSet', 'ReplicationController'].includes(kind))
        throw new KubectlError(`cannot autoscale a ${kind}`);
      const spec = {
        scaleTargetRef: { apiVersion, kind, name: metadata.name },
        minReplicas: args.integer('min'),
        maxReplicas: args.integer('max'),
        metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
      };
      const autoscaler = {
        apiVersion: 'autoscaling/v2',
        kind: 'HorizontalPodAutoscaler',
        metadata: { name: args.text('name') ?? metadata.name },
        spec,
      };
      await session.create(knownKind('autoscaling', 'v2', autoscaler.kind), autoscaler, 'autoscaled');
    });
  },
};
