// The CLI commands and dashboard requests whose output must stay compatible with earlier releases (facts.ts).
// JSON fields are compared by type, unless a call selects them for an exact comparison or ignores them. Lower
// bounds for numbers detect a change of unit.

import type { JsonSelection } from './facts.js';

export interface CompatibilityCall extends JsonSelection {
  /** Arguments of `kubelab`, where DATA is the data directory; a file in DATA; or a dashboard route. */
  readonly line: string;
  /** The JSON that is posted to a route. */
  readonly body?: object;
  /** The route is a WebSocket, and `body` is the first frame. */
  readonly isWebSocket?: true;
  /** A regular expression with the `g` flag that selects the plain text that scripts depend on. */
  readonly textPattern?: RegExp;
  /** The call is repeated until its output matches, because the cluster needs time to reach that state. */
  readonly repeatUntil?: RegExp;
  /** The call changes the cluster, or its result cannot change, so it is never repeated. */
  readonly runsOnce?: true;
  /** Only `.ci/run --all` makes the call. */
  readonly isSlow?: true;
}

const webServiceRef = { group: '', resource: 'services', namespace: 'default', name: 'web' };
const identityFields = /\.(kind|namespace|name|type|user|verb|resource)$/;
/**
 * Span fields that are skipped because they vary. For example, `error` is set only if two writers happen to
 * conflict.
 */
const varyingSpanFields = /\.(attributes|links\[\]|error)/;
const findingFields = /\.(works|state|kind|type|field|new|user|isInferred)$/;
const faultFields = /\.(kind|target|state|skewMs|reason)$/;
const varyingVerdictFields = /\.(waitingFor\[\]|linearizable)/;
const varyingIncidentFields =
  /\.(gaps|open|notes|overlapping|caveats|incomplete)\[\]|\.(wait|rule|traceId|earliestMs|latestMs|isPartial)$/;
const wholeOutput = /.+/gs;
const metricNames = /(?<=^# TYPE ).+/gm;
const componentsWithMetrics = [
  'etcd-raft-0',
  'apiserver-0',
  'scheduler-0',
  'controller-manager-0',
  'node-1',
  'kube-proxy-1',
  'dns-0',
];

/**
 * The calls run in this order against one cluster. Their input files are in
 * testing/e2e/fixtures/compatibility.
 */
export const compatibilityCalls: readonly CompatibilityCall[] = [
  { line: 'no-such-command' },
  { line: 'status --no-such-flag' },
  {
    line: 'status -o json',
    exactValuePaths: /\.(name|kind|state|role|ready)$/,
    lowerBounds: { '.components[].memoryBytes': 5e6 },
  },
  { line: 'which leader', textPattern: wholeOutput },
  { line: 'which active scheduler', textPattern: wholeOutput },
  { line: 'which dns', textPattern: wholeOutput },
  { line: 'env', textPattern: /^export \w+=/gm },
  { line: 'env etcdctl', textPattern: /^export \w+=/gm },
  { line: 'kill no-such-component' },
  { line: 'trace apply -f objects.yaml -o json', runsOnce: true, ignoredPaths: varyingSpanFields },
  { line: 'kubectl apply -f broken.yaml', runsOnce: true },
  { line: 'services -o json', exactValuePaths: /./ },
  { line: 'services absent' },
  { line: 'why service/web -o json', exactValuePaths: /\.(works|state)$/, repeatUntil: /"works": true/ },
  { line: 'why web -o json', exactValuePaths: /\.(node|outcome|name)$/ },
  { line: 'why web --to service/web:8080 -o json', exactValuePaths: /\.(open|from|to|port)$/ },
  { line: 'why deployment/broken -o json', exactValuePaths: findingFields, repeatUntil: /file not found/ },
  { line: 'why service/absent -o json', exactValuePaths: findingFields },
  {
    line: 'trace service/web -o json',
    exactValuePaths: /^\.revisions.*\.(type|user)$/,
    ignoredPaths: varyingSpanFields,
  },
  { line: 'trace service/absent' },
  {
    line: 'trace --from kube-proxy --about service/web -o json',
    exactValuePaths: /^\.(from|kind)$/,
    repeatUntil: /"connection"/,
  },
  {
    line: 'trace --all --from node-1 --to apiserver -o json',
    exactValuePaths: /^\.(from|to)$/,
    ignoredPaths: /\.trace/,
  },
  {
    line: 'logs pod/web -o json',
    exactValuePaths: /\.(pod|namespace|container|node|stream)$/,
    repeatUntil: /web/,
  },
  {
    line: 'history -o json',
    exactValuePaths: /\.(ageMaxMs|name)$/,
    lowerBounds: { '.parts[].bytesMax': 1e7 },
    ignoredPaths: /\.gaps\[\]/,
  },
  { line: 'incidents -o json', ignoredPaths: varyingIncidentFields, repeatUntil: /broken/ },
  { line: 'incidents 999' },
  {
    line: 'chaos inject clock dns-0 --skew 1s --reason test -o json',
    runsOnce: true,
    exactValuePaths: faultFields,
  },
  { line: 'chaos list -o json', exactValuePaths: faultFields },
  { line: 'chaos heal -o json', runsOnce: true, exactValuePaths: faultFields },
  { line: 'chaos inject kill dns-0 -o json', runsOnce: true, exactValuePaths: /\.(kind|target)$/ },
  {
    line: 'incidents last -o json',
    exactValuePaths: /^\.(state|subjects\[\])$/,
    ignoredPaths: varyingIncidentFields,
    repeatUntil: /"resolved"/,
  },
  { line: 'chaos report -o json' },
  {
    line: 'scenario run scenario.yaml -o json',
    runsOnce: true,
    exactValuePaths: /^\.passed$/,
    ignoredPaths: varyingVerdictFields,
  },
  {
    line: 'scenario run sleep.yaml -o json',
    runsOnce: true,
    ignoredPaths: /^\.verdict/,
    lowerBounds: { '.atMs': 200 },
  },
  { line: 'scenario list -o json', exactValuePaths: /\.(name|id)$/ },
  { line: 'exercise list -o json', exactValuePaths: /\.(name|id)$/ },
  { line: 'addons list -o json', exactValuePaths: /\.(name|state)$/ },
  { line: '/' },
  { line: '/apis', exactValuePaths: /\.groupVersion$/ },
  { line: '/api/v1', exactValuePaths: /\.name$/ },
  { line: '/dashboard/absent', body: {} },
  { line: '/dashboard/session', body: {}, exactValuePaths: /./ },
  { line: '/dashboard/token', body: {} },
  {
    line: '/dashboard/components',
    body: {},
    exactValuePaths: /^\.components\[\]\.(name|kind)$/,
    lowerBounds: { '.components[].memoryBytes': 5e6, '.components[].uptimeMs': 2_000 },
  },
  { line: '/dashboard/message', body: {} },
  {
    line: '/dashboard/call',
    body: { component: 'etcd-raft-0', method: 'debug.raft' },
    exactValuePaths: /\.role$/,
  },
  { line: '/dashboard/traces', body: {} },
  { line: '/dashboard/history/changes', body: webServiceRef, exactValuePaths: identityFields },
  { line: '/dashboard/history/object', body: { ...webServiceRef, revision: 2 } },
  { line: '/dashboard/history/between', body: { from: 2, to: 20 } },
  { line: '/dashboard/past/status', body: {}, exactValuePaths: /ageMaxMs/, ignoredPaths: /\.gaps\[\]/ },
  { line: '/dashboard/past/changes', body: webServiceRef, exactValuePaths: identityFields },
  {
    line: '/dashboard/past/revisions',
    body: webServiceRef,
    exactValuePaths: identityFields,
    ignoredPaths: /\.object\.\w+\./,
  },
  {
    line: '/dashboard/past/object',
    body: { ...webServiceRef, revision: 1e6 },
    ignoredPaths: /\.object\.\w+\./,
  },
  {
    line: '/dashboard/past/edits',
    body: webServiceRef,
    exactValuePaths: identityFields,
    ignoredPaths: /\.after\.\w+\./,
  },
  {
    line: '/dashboard/past/differences',
    body: { ...webServiceRef, from: 1, to: 1e6 },
    exactValuePaths: identityFields,
  },
  {
    line: '/dashboard/past/rollouts',
    body: { sinceMs: 0, untilMs: 4e12, namespace: 'default' },
    exactValuePaths: identityFields,
  },
  { line: '/dashboard/past/events', body: { namespace: 'default' }, ignoredPaths: /\.metadata\./ },
  { line: '/dashboard/past/traces', body: {} },
  { line: '/dashboard/past/spans', body: { traceIds: [] } },
  { line: '/dashboard/past/incidents', body: {}, ignoredPaths: varyingIncidentFields },
  { line: '/dashboard/past/incident', body: { id: 'last' }, ignoredPaths: varyingIncidentFields },
  {
    line: '/dashboard/past/availability',
    body: {},
    ignoredPaths: /^\.(api\.\w+|unexplained)\[\]|\.isPartial$/,
  },
  { line: '/dashboard/past/traffic', body: { service: 'default/web' }, ignoredPaths: /failed|failures/ },
  { line: '/dashboard/past/logs', body: { namespace: 'default' } },
  {
    line: '/dashboard/past/usage',
    body: { scope: 'nodes' },
    lowerBounds: { '.stepMs': 1_000 },
    ignoredPaths: /curves\.\w+\[\]/,
  },
  {
    line: '/dashboard/live',
    isWebSocket: true,
    body: { edge: ['apiserver-0', 'etcd-raft-0'] },
    repeatUntil: /^(?=.*"traffic":)(?=.*"raft":)(?=.*"records":\[\{)/s,
    ignoredPaths: /^\.connections|^\.messages\.records\[\]\.(?!(from|to|kind|timeMs|bytes)$)/,
  },
  {
    line: '/dashboard/stream?component=chaos-0&method=chaos.follow',
    isWebSocket: true,
    body: {},
    ignoredPaths: /\.report/,
  },
  ...componentsWithMetrics.map((name) => ({ line: `metrics ${name}`, textPattern: metricNames })),
  { line: 'scenario run broken.yaml' },
  { line: 'scenario run failover.yaml --report DATA/report', runsOnce: true },
  {
    line: 'DATA/report/report.json',
    runsOnce: true,
    exactValuePaths: /\.(format|title|verdict|name|limits\.\w+)$/,
    ignoredPaths: /\.(incidents|notes)\[\]/,
    lowerBounds: {
      '.cases[].figures.outageMs': 500,
      '.cases[].figures.recoveryMs': 500,
      '.cases[].figures.latencyP99Ms': 10,
      '.cases[].figures.errorRate': 0.001,
      '.cases[].timeline[].latencyMaxMs': 10,
    },
  },
  { line: 'DATA/report/junit.xml', runsOnce: true, textPattern: /<\w+|\b(tests|failures|name)="[^"]*"/g },
  { line: 'DATA/report/client-steps.log', runsOnce: true, textPattern: /(?<=^\S+Z )kubelab \w+ ms=/gm },
  { line: 'DATA/report/report.html', runsOnce: true },
  { line: 'trace record DATA/trace.ndjson --duration 3s', runsOnce: true, isSlow: true },
  {
    line: 'trace replay DATA/trace.ndjson --speed max --all --to apiserver -o json',
    ignoredPaths: /answerTo|trace/,
    isSlow: true,
  },
  { line: 'backup DATA/backup.tar', runsOnce: true, isSlow: true },
  { line: 'check --duration 2s --faults none --seed 1 -o json', runsOnce: true, isSlow: true },
  { line: 'exercise start no-answer', runsOnce: true, isSlow: true },
  { line: 'exercise check -o json', isSlow: true },
  { line: 'exercise solve -o json', runsOnce: true, isSlow: true },
  { line: 'verdict start -o json', ignoredPaths: varyingVerdictFields, runsOnce: true, isSlow: true },
  { line: '/dashboard/logout', body: {}, runsOnce: true },
];
