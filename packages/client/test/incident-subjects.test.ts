import t from 'tap';
import { endpointChanges } from '../src/incident-subjects.js';

t.test("a Service's endpoint changes list only pods that became ready or stopped being ready", async (t) => {
  const makeEndpoint = (name: string, conditions = {}) => ({
    addresses: [],
    targetRef: { name },
    conditions,
  });
  const oldEndpoints = ['same', 'sick', 'ending', 'gone'].map((name) => makeEndpoint(name));
  const newEndpoints = [
    makeEndpoint('same', { ready: true }),
    makeEndpoint('sick', { ready: false }),
    makeEndpoint('ending', { ready: false, terminating: true }),
    makeEndpoint('new'),
  ];
  // "+" marks a pod that became ready, "-" a pod that is no longer ready, and "leaves" a terminating or
  // deleted pod.
  t.strictSame(
    endpointChanges({ namespace: 'shop', service: 'web' }, oldEndpoints, newEndpoints).map(
      ({ pod, isAdded, isTerminatingOrGone }) =>
        `${isAdded ? '+' : '-'}${pod}${isTerminatingOrGone ? ' leaves' : ''}`,
    ),
    ['-sick', '-ending leaves', '-gone leaves', '+new'],
  );
});
