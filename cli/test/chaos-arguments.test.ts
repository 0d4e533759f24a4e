import type { Fault, FaultOptions } from '@kubelab/chaos';
import t from 'tap';
import { parseFaultArguments } from '../src/features/faults/chaos-arguments.js';

/** Each case has the arguments of `kubelab chaos inject`, its flags, and the expected fault. */
const validCases: readonly (readonly [string, FaultOptions, Fault])[] = [
  ['kill leader', {}, { kind: 'kill', target: 'leader' }],
  ['power-off node-1', { dropUnsynced: true }, { kind: 'powerOff', target: 'node-1', dropUnsynced: true }],
  ['power-off node-of/shop/role=primary', {}, { kind: 'powerOff', target: 'node-of/shop/role=primary' }],
  ['kill zone=a', {}, { kind: 'kill', target: 'zone=a', wholeNode: true }],
  ['isolate pod/db-0', { from: 'api' }, { kind: 'isolate', target: 'pod/db-0', from: 'api' }],
  [
    'partition node-3,node-of/app=db,role=primary / *',
    {},
    { kind: 'partition', groups: [['node-3', 'node-of/app=db,role=primary'], ['*']], wholeNode: true },
  ],
  [
    'pod-delay * *',
    { loss: '10%' },
    { kind: 'podLink', from: { namespace: 'default' }, to: { namespace: 'default' }, lossRate: 0.1 },
  ],
  ['stop active scheduler', {}, { kind: 'stop', target: 'active scheduler' }],
  ['pause node-1', { duration: '5s' }, { kind: 'pause', target: 'node-1', durationMs: 5_000 }],
  ['kill node-2', { wholeNode: true }, { kind: 'kill', target: 'node-2', wholeNode: true }],
  [
    'partition etcd-raft-0 / etcd-raft-1,etcd-raft-2',
    {},
    { kind: 'partition', groups: [['etcd-raft-0'], ['etcd-raft-1', 'etcd-raft-2']] },
  ],
  [
    'partition leader etcd-raft',
    { oneWay: true },
    { kind: 'partition', groups: [['leader'], ['etcd-raft']], oneWay: true },
  ],
  [
    'partition active scheduler / apiserver-0',
    {},
    { kind: 'partition', groups: [['active scheduler'], ['apiserver-0']] },
  ],
  [
    'link etcd-raft-0 *',
    { drop: ['AppendEntries'] },
    { kind: 'link', from: 'etcd-raft-0', to: '*', messages: ['AppendEntries'], blocked: true },
  ],
  [
    'link active scheduler apiserver',
    { messages: ['watch pods'], delay: '2s', jitter: '1s', loss: '5%', bandwidth: '64KB/s' },
    {
      kind: 'link',
      from: 'active scheduler',
      to: 'apiserver',
      messages: ['watch pods'],
      delayMs: 2_000,
      jitterMs: 1_000,
      lossRate: 0.05,
      bandwidthBytesPerSecond: 64_000,
    },
  ],
  [
    'link etcd-raft-0 etcd-raft-1',
    { block: true },
    { kind: 'link', from: 'etcd-raft-0', to: 'etcd-raft-1', blocked: true },
  ],
  [
    'disk leader',
    { fsyncDelay: '200ms', full: true },
    { kind: 'disk', target: 'leader', fsyncDelayMs: 200, full: true },
  ],
  ['clock etcd-raft-1', { skew: '-10s' }, { kind: 'clock', target: 'etcd-raft-1', skewMs: -10_000 }],
  [
    'pod default/app=web',
    { count: 2 },
    { kind: 'podKill', namespace: 'default', selector: 'app=web', count: 2 },
  ],
  ['pod web-0', {}, { kind: 'podKill', namespace: 'default', name: 'web-0' }],
  ['pod prod/web-0', {}, { kind: 'podKill', namespace: 'prod', name: 'web-0' }],
  [
    'api lose-answer',
    { user: 'ann', objectName: 'a' },
    { kind: 'api', effect: 'loseAnswer', user: 'ann', name: 'a' },
  ],
  [
    'pod-delay db-0 / shop/*',
    { delay: '1s' },
    {
      kind: 'podDelay',
      from: { namespace: 'default', name: 'db-0' },
      to: { namespace: 'shop' },
      delayMs: 1_000,
    },
  ],
];

t.test('a fault is parsed from command-line arguments', async (t) => {
  for (const [words, options, fault] of validCases)
    t.strictSame(parseFaultArguments(words.split(' '), options), fault, words);
});

t.test('a wrong argument gives an error with the expected value, and exit code 2', async (t) => {
  const invalidCases: readonly (readonly [string, FaultOptions, RegExp])[] = [
    ['explode leader', {}, /one of kill, stop/],
    ['kill', {}, /kill\.target: must be an instance/],
    ['partition leader', {}, /2 to 16 lists/],
    ['link etcd-raft-0', { block: true }, /link\.to: .*'\*' for every component/],
    ['link etcd-raft-0 etcd-raft-1', { delay: '5' }, /link\.delay: must be a duration such as/],
    ['api', {}, /one effect after it: fail, lose-answer/],
    ['api lose-answer', { loss: '5%' }, /api\.loss: unknown field/],
    ['pod-partition db-0', {}, /two sets of pods/],
    ['pod web-0', { namespace: 'shop' }, /--namespace is only for .*NAMESPACE\/NAME/],
    ['disk leader', {}, /full: true/],
    ['clock leader', { skew: 'x' }, /clock\.skew/],
  ];
  for (const [words, options, message] of invalidCases)
    t.throws(() => parseFaultArguments(words.split(' '), options), { message, exitCode: 2 }, words);
});

t.test('a flag that does not apply to the fault is an error', async (t) => {
  const cases: readonly (readonly [string, FaultOptions, string])[] = [
    ['disk node-1', { full: true, wholeNode: true, duration: '1s' }, '--whole-node'],
    ['kill leader', { loss: '5%' }, '--loss'],
    ['power-off node-1', { oneWay: true }, '--one-way'],
    ['isolate pod/db-0', { wholeNode: true }, '--whole-node'],
    ['pod-partition a b', { from: 'api' }, '--from'],
  ];
  for (const [words, options, flag] of cases)
    t.throws(() => parseFaultArguments(words.split(' '), options), {
      message: `${flag} does not apply to ${words}`,
      exitCode: 2,
    });
  t.ok(parseFaultArguments(['link', 'leader', '*'], { block: true, drop: ['AppendEntries'] }));
  t.ok(parseFaultArguments(['power-off', 'node-1'], { wholeNode: true }));
});
