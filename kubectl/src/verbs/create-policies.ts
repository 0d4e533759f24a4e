import { knownKind } from '@kubelab/api';
import { parseLabels } from '../arguments.js';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { rethrowAsFailure } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

export const createDisruptionBudget: Verb = {
  name: 'create poddisruptionbudget|pdb',
  usage: 'NAME --selector=KEY=VALUE,... (--min-available=AMOUNT | --max-unavailable=AMOUNT)',
  flags: ['--selector=KEY=VALUE,...', '--min-available=AMOUNT', '--max-unavailable=AMOUNT', ...writeFlags],
  async run(session) {
    const { args } = session;
    const [minAvailable, maxUnavailable] = ['min-available', 'max-unavailable'].map((flag) => {
      const text = args.text(flag);
      if (!/^\d*%?$/.test(text ?? '')) throw new KubectlError(`invalid format specified for ${flag}`);
      return text === undefined || text.endsWith('%') ? text : Number(text);
    });
    if (/[^\w./=,-]/.test(args.required('selector')))
      throw new UnsupportedUsageError('a selector that is not KEY=VALUE,...');
    if ((minAvailable ?? maxUnavailable) === undefined)
      throw new KubectlError('one of min-available or max-unavailable must be specified');
    if (minAvailable !== undefined && maxUnavailable !== undefined)
      throw new KubectlError('min-available and max-unavailable cannot be both specified');
    const spec = {
      minAvailable,
      maxUnavailable,
      selector: { matchLabels: parseLabels(args.text('selector')) },
    };
    const status = { currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 };
    await session
      .createNamed(knownKind('policy', 'v1', 'PodDisruptionBudget'), { spec, status })
      .catch(rethrowAsFailure('create poddisruptionbudgets:'));
  },
};

export const createPriorityClass: Verb = {
  name: 'create priorityclass|pc',
  usage: 'NAME --value=NUMBER [--global-default]',
  flags: [
    '--value=NUMBER',
    '--description=TEXT',
    '--global-default',
    '--preemption-policy=POLICY',
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    await session
      .createNamed(knownKind('scheduling.k8s.io', 'v1', 'PriorityClass'), {
        value: args.integer('value') ?? 0,
        description: args.text('description'),
        globalDefault: args.isEnabled('global-default') || undefined,
        preemptionPolicy: args.text('preemption-policy') ?? 'PreemptLowerPriority',
      })
      .catch(rethrowAsFailure('create priorityclass:'));
  },
};
