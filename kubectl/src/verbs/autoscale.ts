import { knownKind, parseQuantity } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { canScale } from '../discovery.js';
import { type Session, type Verb, writeFlags } from '../session.js';
import { readSelectedObjects } from '../targets.js';

const autoscalerKind = knownKind('autoscaling', 'v2', 'HorizontalPodAutoscaler');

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
    if (args.text('cpu-percent'))
      session.warn(
        "Flag --cpu-percent has been deprecated, Use --cpu with percentage or resource quantity format (e.g., '70%' for utilization or '500m' for milliCPU).",
      );
    const [min, max] = [args.integer('min') ?? 0, Number(args.required('max'))];
    if (max < 1) throw new KubectlError(`--max=MAXPODS is required and must be at least 1, max: ${max}`);
    if (max < min)
      throw new KubectlError(
        `--max=MAXPODS must be larger or equal to --min=MINPODS, max: ${max}, min: ${min}`,
      );
    const target = parseCpuTarget(session);
    await session.tryEach(await readSelectedObjects(session), async (workload) => {
      const { apiVersion, kind, metadata } = workload.object;
      if (!(await canScale(session, workload.kind)))
        throw new KubectlError(
          `cannot autoscale a ${kind}: could not find scale subresource for ${workload.kind.group}/${workload.kind.version}, Resource=${workload.kind.resource} in discovery information`,
        );
      const object = {
        apiVersion: 'autoscaling/v2',
        kind: autoscalerKind.kind,
        metadata: { name: args.text('name') ?? metadata.name },
        spec: {
          scaleTargetRef: { apiVersion, kind, name: metadata.name },
          minReplicas: min > 0 ? min : undefined,
          maxReplicas: max,
          metrics: target && [{ type: 'Resource', resource: { name: 'cpu', target } }],
        },
        status: { currentMetrics: null, desiredReplicas: 0 },
      };
      if (session.dryRun === 'client') session.report({ kind: autoscalerKind, object }, 'created');
      else await session.create(autoscalerKind, object, 'autoscaled');
    });
  },
};

function parseCpuTarget({ args }: Session) {
  const percent = args.integer('cpu-percent') ?? 0;
  if (percent > 0 && args.text('cpu'))
    throw new KubectlError('--cpu-percent and --cpu are mutually exclusive');
  const cpu = percent > 0 ? `${percent}%` : args.text('cpu');
  if (cpu === undefined) return undefined;
  if (/^\d+%$/.test(cpu)) return { type: 'Utilization', averageUtilization: Number.parseInt(cpu, 10) };
  const amount = parseQuantity(cpu.replace(/^[\d.]+$/, '$&m'));
  if (amount === undefined) throw new KubectlError(`invalid resource cpu value: ${cpu}`);
  return { type: 'AverageValue', averageValue: amount.text };
}
