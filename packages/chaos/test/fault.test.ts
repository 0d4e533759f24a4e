import t from 'tap';
import {
  describeFault,
  type Fault,
  FaultError,
  formatDuration,
  parseDuration,
  parseFault,
  parseFaultSpec,
} from '../src/index.js';

/** Each case has an input, the parsed fault, and the fault's one-line description. */
const validFaults: readonly (readonly [object, Fault, string])[] = [
  [{ kind: 'kill', target: 'leader' }, { kind: 'kill', target: 'leader' }, 'kill leader'],
  [
    { kind: 'kill', target: 'node-2', wholeNode: true },
    { kind: 'kill', target: 'node-2', wholeNode: true },
    'kill node-2 (whole node)',
  ],
  [
    { kind: 'pause', target: 'active scheduler', duration: '1m30s' },
    { kind: 'pause', target: 'active scheduler', durationMs: 90_000 },
    'pause active scheduler for 1m30s',
  ],
  [
    { kind: 'partition', groups: [['etcd-raft-0'], ['etcd-raft-1', 'etcd-raft-2']] },
    { kind: 'partition', groups: [['etcd-raft-0'], ['etcd-raft-1', 'etcd-raft-2']] },
    'partition etcd-raft-0 | etcd-raft-1, etcd-raft-2',
  ],
  [
    { kind: 'partition', groups: [['leader'], ['etcd-raft']], oneWay: true, durationMs: 500 },
    { kind: 'partition', groups: [['leader'], ['etcd-raft']], oneWay: true, durationMs: 500 },
    'partition leader -x-> etcd-raft for 500ms',
  ],
  [
    { kind: 'link', from: 'etcd-raft-0', to: '*', messages: ['AppendEntries'], blocked: true },
    { kind: 'link', from: 'etcd-raft-0', to: '*', messages: ['AppendEntries'], blocked: true },
    'link etcd-raft-0 -> *: AppendEntries dropped',
  ],
  [
    {
      kind: 'link',
      from: 'apiserver',
      to: 'node-1',
      delay: '100ms',
      jitter: '20ms',
      lossRate: '5%',
      bandwidth: '64KB/s',
    },
    {
      kind: 'link',
      from: 'apiserver',
      to: 'node-1',
      delayMs: 100,
      jitterMs: 20,
      lossRate: 0.05,
      bandwidthBytesPerSecond: 64_000,
    },
    'link apiserver -> node-1: 100ms late, up to 20ms of jitter, 5% lost, 64KB/s',
  ],
  [
    { kind: 'dns', target: 'dns', delay: '2s', names: ['DB', 'api.example.com.'] },
    { kind: 'dns', target: 'dns', delayMs: 2_000, names: ['db', 'api.example.com'] },
    'answers of dns for db, api.example.com: 2s late',
  ],
  [
    { kind: 'dns', target: 'dns-0', answer: 'none' },
    { kind: 'dns', target: 'dns-0', answer: 'none' },
    'answers of dns-0: missing',
  ],
  [
    { kind: 'link', from: 'etcd-raft-0', to: 'etcd-raft-1', duplicateRate: 0.5, reorderRate: 1 },
    { kind: 'link', from: 'etcd-raft-0', to: 'etcd-raft-1', duplicateRate: 0.5, reorderRate: 1 },
    'link etcd-raft-0 -> etcd-raft-1: 50% duplicated, 100% reordered',
  ],
  [
    { kind: 'disk', target: 'etcd-raft-1', fsyncDelay: '2s', full: true },
    { kind: 'disk', target: 'etcd-raft-1', fsyncDelayMs: 2_000, full: true },
    'disk of etcd-raft-1: fsync takes 2s longer, full',
  ],
  [
    { kind: 'clock', target: 'etcd-raft-1', skew: '-10s' },
    { kind: 'clock', target: 'etcd-raft-1', skewMs: -10_000 },
    'clock of etcd-raft-1: 10s behind',
  ],
  [
    { kind: 'certificate', target: 'node-1', duration: '1m' },
    { kind: 'certificate', target: 'node-1', durationMs: 60_000 },
    'certificate of node-1: expired for 1m',
  ],
  [
    { kind: 'podKill', selector: 'app=web', count: 2 },
    { kind: 'podKill', namespace: 'default', selector: 'app=web', count: 2 },
    'kill 2 pods of default/app=web',
  ],
  [
    { kind: 'podKill', namespace: 'prod', name: 'web-0' },
    { kind: 'podKill', namespace: 'prod', name: 'web-0' },
    'kill pod prod/web-0',
  ],
  [
    {
      kind: 'api',
      effect: 'delay',
      delay: '2s',
      user: 'ann',
      verbs: ['get'],
      resource: 'pods',
      skip: 1,
      count: 3,
    },
    {
      kind: 'api',
      effect: 'delay',
      delayMs: 2_000,
      user: 'ann',
      verbs: ['get'],
      resource: 'pods',
      skip: 1,
      count: 3,
    },
    'API for user ann (get pods): requests are 2s late, 3 times, after skipping 1',
  ],
  [
    { kind: 'podPartition', from: 'shop/db-0', to: 'app.kubernetes.io/name=db', oneWay: true },
    {
      kind: 'podPartition',
      from: { namespace: 'shop', name: 'db-0' },
      to: { namespace: 'default', selector: 'app.kubernetes.io/name=db' },
      oneWay: true,
    },
    'partition pods shop/db-0 -x-> default/app.kubernetes.io/name=db',
  ],
];

t.test('valid faults are parsed and described, and parsing is idempotent', async (t) => {
  for (const [input, fault, text] of validFaults) {
    t.strictSame(parseFault(input), fault, text);
    t.strictSame(parseFault(parseFault(input)), fault, 'a parsed fault can be parsed again');
    t.equal(describeFault(fault), text);
  }
});

/** Each case has an input, the field path in the error, and a pattern for the error message. */
const invalidFaults: readonly (readonly [unknown, string, RegExp])[] = [
  ['kill', 'fault', /object/],
  [{ kind: 'explode' }, 'fault.kind', /one of kill, stop.*not "explode"/],
  [{ kind: 'kill' }, 'fault.target', /leader.*not nothing/],
  [{ kind: 'kill', target: 'etcd' }, 'fault.target', /not "etcd"/],
  [{ kind: 'kill', target: 'active apiserver' }, 'fault.target', /active controller-manager/],
  [{ kind: 'kill', target: 'leader', wholeNode: true }, 'fault.wholeNode', /only to a node/],
  [
    { kind: 'kill', target: 'leader', skew: '1s' },
    'fault.skew',
    /unknown field .*; valid fields: .*wholeNode/,
  ],
  [{ kind: 'pause', target: 'leader', duration: '5' }, 'fault.duration', /500ms, 30s or 5m.*"5"/],
  [{ kind: 'pause', target: 'leader', duration: '0s' }, 'fault.duration', /at least 1 ms/],
  [{ kind: 'pause', target: 'leader', durationMs: '30s' }, 'fault.durationMs', /milliseconds/],
  [{ kind: 'pause', target: 'leader', durationMs: 1, duration: '1ms' }, 'fault.durationMs', /milliseconds/],
  [{ kind: 'partition', groups: [['leader']] }, 'fault.groups', /2 to 16 lists/],
  [{ kind: 'partition', groups: [['leader'], []] }, 'fault.groups[1]', /1 to 64/],
  [{ kind: 'partition', groups: [['leader'], ['x']] }, 'fault.groups[1][0]', /not "x"/],
  [{ kind: 'partition', groups: [['leader'], ['leader']] }, 'fault.groups', /two groups/],
  [{ kind: 'link', from: 'leader', to: '*' }, 'fault.blocked', /no effect/],
  [{ kind: 'link', from: 'node-1', to: 'node-1', blocked: true }, 'fault.to', /no link to itself/],
  [{ kind: 'link', from: 'leader', to: '*', lossRate: '101%' }, 'fault.lossRate', /0% to 100%/],
  [{ kind: 'link', from: 'leader', to: '*', bandwidth: 'slow' }, 'fault.bandwidth', /64KB\/s/],
  [{ kind: 'link', from: 'leader', to: '*', blocked: true, messages: [] }, 'fault.messages', /AppendEntries/],
  [{ kind: 'disk', target: 'leader' }, 'fault.fsyncDelay', /full: true/],
  [{ kind: 'clock', target: 'leader' }, 'fault.skew', /10s/],
  [{ kind: 'podKill' }, 'fault.selector', /either/],
  [{ kind: 'podKill', name: 'a', selector: 'b=c' }, 'fault.selector', /either/],
  [{ kind: 'podKill', name: 'a', count: 0 }, 'fault.count', /1 to 1000/],
  [{ kind: 'api', effect: 'fail', code: 404 }, 'fault.code', /409, 429, 500, not 404/],
  [
    { kind: 'api', effect: 'fail', code: 409, verbs: ['get'] },
    'fault.verbs',
    /409 applies only to the verbs create/,
  ],
  [{ kind: 'api', effect: 'lagWatch' }, 'fault.delay', /needs a duration/],
  [{ kind: 'api', effect: 'holdWatch', resource: 'pods/status' }, 'fault.resource', /subresources/],
  [{ kind: 'api', effect: 'loseAnswer', code: 500 }, 'fault.code', /only to the effect fail/],
  [{ kind: 'api', effect: 'loseAnswer', user: '' }, 'fault.user', /not ""/],
  [{ kind: 'api', effect: 'loseAnswer', user: 'a\nb' }, 'fault.user', /name of a user/],
  [{ kind: 'api', effect: 'loseAnswer', user: 'kubelab:chaos-0' }, 'fault.user', /exempt from faults/],
  [{ kind: 'api', effect: 'loseAnswer', resource: 'ConfigMap' }, 'fault.resource', /lowercase plural/],
  [{ kind: 'podPartition', from: 'a' }, 'fault.to', /shop\/app=db/],
  [{ kind: 'podPartition', from: 'a', to: 'default/a' }, 'fault.to', /different pods/],
  [{ kind: 'podPartition', from: 'a', to: 'shop/' }, 'fault.to.selector', /label selector/],
  [
    { kind: 'podPartition', from: 'a', to: { labels: 'b=c' } },
    'fault.to.labels',
    /namespace, selector, name/,
  ],
  [{ kind: 'podDelay', from: 'a', to: 'b' }, 'fault.delay', /200ms/],
];

t.test('for an invalid fault, the error has the field and its expected value', async (t) => {
  for (const [value, path, message] of invalidFaults) {
    try {
      parseFault(value);
      t.fail(`${JSON.stringify(value)} was accepted`);
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      t.equal(error.path, path, JSON.stringify(value));
      t.match(error.message, message);
    }
  }
});

t.test('durations are parsed and formatted consistently', async (t) => {
  const durationCases: readonly (readonly [string, number])[] = [
    ['0s', 0],
    ['500ms', 500],
    ['1s', 1_000],
    ['1m30s', 90_000],
    ['2h', 7_200_000],
    ['-10s', -10_000],
  ];
  for (const [text, ms] of durationCases) {
    t.equal(parseDuration(text), ms, text);
    t.equal(formatDuration(ms), text);
  }
  t.equal(parseDuration('1.5s'), 1_500);
  for (const text of ['', '10', 's', '1x', '1 s', '1s2'])
    t.equal(parseDuration(text), undefined, `'${text}'`);
});

t.test('the spec of a Fault object is a fault with a schedule', async (t) => {
  const killFault = { kind: 'kill', target: 'leader' } as const;
  t.strictSame(parseFaultSpec(killFault).schedule, { startAfterMs: 0, everyMs: undefined, times: 1 });
  t.strictSame(
    parseFaultSpec({ ...killFault, schedule: { startAfter: '5s', every: '1m', times: 5 }, reason: 'drill' }),
    {
      fault: killFault,
      schedule: { startAfterMs: 5_000, everyMs: 60_000, times: 5 },
      reason: 'drill',
    },
  );
  t.equal(
    parseFaultSpec({ ...killFault, schedule: { every: '1m' } }).schedule.times,
    Number.POSITIVE_INFINITY,
  );
  t.throws(() => parseFaultSpec({ kind: 'kill' }), { message: /^spec.target: / });
  t.throws(() => parseFaultSpec({ ...killFault, schedule: { every: 60 } }), {
    message: /^spec.schedule.every: /,
  });
  t.throws(() => parseFaultSpec({ ...killFault, schedule: { every: '1m', times: 0 } }), {
    message: /^spec.schedule.times: /,
  });
  const pauseFault = { kind: 'pause', target: 'leader', duration: '1m' };
  t.throws(() => parseFaultSpec({ ...pauseFault, schedule: { every: '30s' } }), {
    message: /^spec.schedule.every: /,
  });
});
