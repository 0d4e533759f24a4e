import t from 'tap';
import { describeChanges } from '../src/contents/object-changes.js';

t.test(
  'changes between two states are listed by field, except fields that every write changes',
  async (t) => {
    const oldObject = {
      metadata: { name: 'web', resourceVersion: '5', managedFields: [1] },
      spec: { replicas: 1, containers: [{ name: 'a', image: 'x' }] },
    };
    const newObject = {
      metadata: {
        name: 'web',
        resourceVersion: '6',
        managedFields: [2],
        labels: { tier: 'front', 'example.com/of': 'us' },
      },
      spec: {
        replicas: 3,
        containers: [
          { name: 'b', image: 'z' },
          { name: 'a', image: 'y' },
        ],
      },
      status: {
        podIP: '127.64.1.2',
        conditions: [{ type: 'Ready', status: 'False', reason: 'Starting', lastTransitionTime: 'now' }],
      },
    };
    t.strictSame(describeChanges(oldObject, newObject), [
      'metadata.labels.tier = front',
      'metadata.labels[example.com/of] = us',
      'spec.replicas 1 -> 3',
      'spec.containers[a].image x -> y',
      'spec.containers[b].name = b',
      'spec.containers[b].image = z',
      'status.podIP = 127.64.1.2',
      'condition Ready = False',
    ]);
    const readyObject = { ...newObject, status: { conditions: [{ type: 'Ready', status: 'True' }] } };
    t.strictSame(describeChanges(newObject, readyObject), [
      'status.podIP removed',
      'condition Ready False -> True',
    ]);
    t.strictSame(describeChanges(newObject, newObject), []);
  },
);

t.test('variables, arguments, annotations and keys are named without their values', async (t) => {
  const stateWith = (text: string) => ({
    metadata: { annotations: { name: text } },
    data: { image: text, [text === 'old' ? 'a' : 'b']: text },
    spec: { containers: [{ name: 'a', env: [{ name: 'LOGIN', value: text }], args: ['--login', text] }] },
  });
  t.strictSame(describeChanges(stateWith('old'), stateWith('new')), [
    'metadata.annotations.name changed',
    'data.image changed',
    'data.a removed',
    'data.b added',
    'spec.containers[a].env[LOGIN].value changed',
    'spec.containers[a].args[1] changed',
  ]);
});

t.test('a custom resource shows only numbers, booleans and conventional fields', async (t) => {
  const stateWith = (text: string, size: number) => ({
    apiVersion: 'example.com/v1',
    spec: { size, secret: text },
    status: { phase: text },
  });
  t.strictSame(describeChanges(stateWith('old', 1), stateWith('new', 2)), [
    'spec.size 1 -> 2',
    'spec.secret changed',
    'status.phase old -> new',
  ]);
});

t.test('each added or removed taint is listed by key and effect', async (t) => {
  const taintedNode = (effect: string) => ({ spec: { taints: [{ key: 'down', effect }] } });
  t.strictSame(describeChanges(taintedNode('NoSchedule'), taintedNode('NoExecute')), [
    'taint down:NoExecute added',
    'taint down:NoSchedule removed',
  ]);
});
