// Tests the RPC methods through which `kubelab why` queries a scheduler's decisions and requests dry runs
// (what-if).

import { noBytes } from '@kubelab/wire';
import t from 'tap';
import type { DecisionRecord } from '../src/record/decision-record.js';
import { whyService } from '../src/record/why-service.js';
import { makePod } from './support.js';

const whatIfCalls: string[] = [];
/** `looked` is the number of evaluated nodes, and `refused` lists the rejected nodes. */
const makeDecision = (podKey: string): DecisionRecord => ({
  pod: podKey,
  timeMs: 0,
  tookMs: 0,
  attempt: 1,
  profile: 'default-scheduler',
  outcome: 'scheduled',
  node: 'a',
  nominatedNode: undefined,
  message: '',
  nodes: 1,
  looked: 1,
  feasible: 1,
  refused: [],
  scores: [],
});
const createService = (isLeader: boolean) =>
  whyService({
    isLeader,
    synced: true,
    decisions: (podKey) => [makeDecision(podKey)],
    findPod: (podKey) => (podKey === 'default/p' ? makePod('p', { boundTo: 'a' }) : undefined),
    whatIf: ({ metadata, spec }) => {
      whatIfCalls.push(`${metadata.name} by ${spec?.schedulerName ?? 'nobody'}`);
      return makeDecision(metadata.name);
    },
  });
const context = {
  method: 'debug.decisions',
  peer: { commonName: 'x', organizations: [] },
  from: 'x',
  trace: undefined,
  signal: new AbortController().signal,
};
/** Calls an RPC method directly. `head` is the JSON part of a request or response. */
const callMethod = async (method: string, head: unknown, isLeader = true) =>
  (await createService(isLeader).unary?.[method]?.({ head, payload: noBytes }, context))?.head;

t.test('only members of the group kubelab:operators have access', async (t) => {
  const { authorize } = createService(true);
  t.doesNotThrow(() =>
    authorize?.({ commonName: 'admin', organizations: ['kubelab:operators'] }, 'debug.decisions'),
  );
  for (const [commonName, organizations] of [
    ['system:node:node-1', ['system:nodes']],
    ['kubernetes-admin', ['system:masters']],
  ] as const)
    t.throws(() => authorize?.({ commonName, organizations: [...organizations] }, 'debug.whatIf'), {
      code: 'permissionDenied',
    });
});

t.test('a standby scheduler responds only if the request allows it', async (t) => {
  await t.rejects(callMethod('debug.decisions', { pod: 'default/p' }, false), { code: 'failedPrecondition' });
  t.match(await callMethod('debug.decisions', { pod: 'default/p', allowsStandby: true }, false), {
    pod: { node: 'a' },
  });
});

t.test('decisions are looked up by pod key, and API defaults are applied to a what-if pod', async (t) => {
  t.match(await callMethod('debug.decisions', { pod: 'default/p' }), {
    decisions: [{ pod: 'default/p' }],
    pod: { node: 'a' },
  });
  t.match(await callMethod('debug.decisions', { pod: 'default/other' }), { pod: null });
  const { schedulerName, ...spec } = makePod('q').spec ?? { containers: [] };
  t.match(await callMethod('debug.whatIf', { pod: { ...makePod('q'), spec } }), { pod: 'q' });
  t.strictSame(whatIfCalls, [`q by ${schedulerName}`]);
});

t.test('invalid requests are refused with a reason', async (t) => {
  await t.rejects(callMethod('debug.decisions', {}), { code: 'invalidArgument' });
  await t.rejects(callMethod('debug.whatIf', { pod: { kind: 'Node' } }), { code: 'invalidArgument' });
  const invalidPod = { ...makePod('q'), spec: { containers: 'none' } };
  await t.rejects(callMethod('debug.whatIf', { pod: invalidPod }), {
    code: 'invalidArgument',
    message: /Pod/,
  });
});
