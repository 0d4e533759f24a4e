// Queries for reading.test.ts, which creates the ConfigMaps c1, c2 and c3. Each case is [title, query,
// expected result]. In titles, "n" is the resourceVersion before c3 was created.

/**
 * Values for the queries: three resourceVersions, of which `future` does not exist yet, and the continue
 * token after c1.
 */
interface QueryValues {
  readonly beforeC3: string;
  readonly current: string;
  readonly future: string;
  readonly continue: string;
}

export type Query = Readonly<Record<string, string>>;
type QueryBuilder = (revisions: QueryValues) => Query;
/** The names in the list, or the error's code and text. */
export type ExpectedResult = readonly string[] | readonly [number, RegExp];

const allNames = ['c1', 'c2', 'c3'];
const versionMatch = (resourceVersionMatch: string, resourceVersion?: string): Query => ({
  resourceVersionMatch,
  ...(resourceVersion === undefined ? {} : { resourceVersion }),
});
const invalidOptionsError = (text: string): [number, RegExp] => [
  422,
  new RegExp(`^ListOptions.meta.k8s.io "" is invalid: .*${text}`),
];

/** https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-get-and-list */
export const listCases: readonly (readonly [string, QueryBuilder, ExpectedResult])[] = [
  ['unset', () => ({}), allNames],
  ['an empty resourceVersion', () => ({ resourceVersion: '' }), allNames],
  ['0', () => ({ resourceVersion: '0' }), allNames],
  ['n', ({ beforeC3 }) => ({ resourceVersion: beforeC3 }), allNames],
  ['now', ({ current }) => ({ resourceVersion: current }), allNames],
  ['limit', () => ({ limit: '2' }), ['c1', 'c2']],
  ['limit 0', () => ({ limit: '0' }), allNames],
  ['limit below 0', () => ({ limit: '-1' }), allNames],
  ['limit as large as the list', () => ({ limit: '3' }), allNames],
  ['limit is ignored at resourceVersion 0', () => ({ limit: '2', resourceVersion: '0' }), allNames],
  [
    'limit at n lists exactly at n',
    ({ beforeC3 }) => ({ limit: '5', resourceVersion: beforeC3 }),
    ['c1', 'c2'],
  ],
  [
    'limit, NotOlderThan',
    ({ beforeC3 }) => ({ limit: '5', ...versionMatch('NotOlderThan', beforeC3) }),
    allNames,
  ],
  [
    'limit 1, NotOlderThan',
    ({ beforeC3 }) => ({ limit: '1', ...versionMatch('NotOlderThan', beforeC3) }),
    ['c1'],
  ],
  ['Exact', ({ beforeC3 }) => versionMatch('Exact', beforeC3), ['c1', 'c2']],
  ['Exact now', ({ current }) => versionMatch('Exact', current), allNames],
  ['Exact, limit', ({ beforeC3 }) => ({ limit: '1', ...versionMatch('Exact', beforeC3) }), ['c1']],
  ['NotOlderThan', ({ beforeC3 }) => versionMatch('NotOlderThan', beforeC3), allNames],
  ['NotOlderThan 0', () => versionMatch('NotOlderThan', '0'), allNames],
  [
    'Exact 0',
    () => versionMatch('Exact', '0'),
    invalidOptionsError('resourceVersionMatch "exact" is forbidden for resourceVersion "0"'),
  ],
  [
    'Exact, unset',
    () => versionMatch('Exact'),
    invalidOptionsError('resourceVersionMatch is forbidden unless resourceVersion is provided'),
  ],
  [
    'NotOlderThan, unset',
    () => versionMatch('NotOlderThan'),
    invalidOptionsError('forbidden unless resourceVersion is provided'),
  ],
  [
    'an unknown match',
    ({ beforeC3 }) => versionMatch('Newest', beforeC3),
    invalidOptionsError(
      'resourceVersionMatch: Unsupported value: "Newest": supported values: "Exact", "NotOlderThan", ""',
    ),
  ],
  [
    'an unknown match without resourceVersion',
    () => versionMatch('Newest'),
    invalidOptionsError('\\[resourceVersionMatch: Forbidden: .*, resourceVersionMatch: Unsupported value'),
  ],
  [
    'Exact in the future',
    ({ future }) => versionMatch('Exact', future),
    [504, /^Timeout: Too large resource version: \d+, current: \d+$/],
  ],
  [
    'no number',
    () => ({ resourceVersion: 'x' }),
    [
      400,
      /^invalid resource version: resourceVersion: Invalid value: "x": strconv.ParseUint: parsing "x": invalid syntax$/,
    ],
  ],
  ['a negative number', () => ({ resourceVersion: '-1' }), [400, /invalid syntax/]],
  ['a number too large', () => ({ resourceVersion: '99999999999999999999' }), [400, /value out of range/]],
  [
    'a non-numeric limit',
    () => ({ limit: 'many' }),
    [400, /^strconv.ParseInt: parsing "many": invalid syntax$/],
  ],
  [
    'sendInitialEvents',
    () => ({ sendInitialEvents: 'true' }),
    invalidOptionsError('sendInitialEvents: Forbidden: sendInitialEvents is forbidden for list'),
  ],
  ['continue', (revisions) => ({ continue: revisions.continue }), ['c2', 'c3']],
  ['continue, limit', (revisions) => ({ continue: revisions.continue, limit: '1' }), ['c2']],
  ['continue at 0', (revisions) => ({ continue: revisions.continue, resourceVersion: '0' }), ['c2', 'c3']],
  [
    'continue with a resourceVersion',
    (revisions) => ({ continue: revisions.continue, resourceVersion: revisions.current }),
    [400, /^specifying resource version is not allowed when using continue$/],
  ],
  [
    'continue, match',
    (revisions) => ({ continue: revisions.continue, ...versionMatch('Exact', revisions.current) }),
    invalidOptionsError('resourceVersionMatch is forbidden when continue is provided'),
  ],
  [
    'a malformed continue token',
    () => ({ continue: 'abc' }),
    [400, /^invalid continue token: continue key is not valid$/],
  ],
  [
    'a continue token of an unknown version',
    () => ({ continue: encodeContinueToken({ v: 'v0', rv: 1, start: 'a' }) }),
    [400, /server does not recognize this encoded version$/],
  ],
  [
    'a continue token with revision 0',
    () => ({ continue: encodeContinueToken({ v: 'meta.k8s.io/v1', rv: 0, start: 'a' }) }),
    [400, /incorrect encoded start resourceVersion/],
  ],
  [
    'a continue token without a start key',
    () => ({ continue: encodeContinueToken({ v: 'meta.k8s.io/v1', rv: 5, start: '' }) }),
    [400, /encoded start key empty/],
  ],
  [
    'a continue token for the latest revision',
    () => ({ continue: encodeContinueToken({ v: 'meta.k8s.io/v1', rv: -1, start: 'c1' }) }),
    ['c2', 'c3'],
  ],
  ['labels', () => ({ labelSelector: 'odd' }), ['c1', 'c3']],
  ['labels, limit', () => ({ labelSelector: 'odd', limit: '1' }), ['c1']],
  [
    'labels, Exact, limit',
    ({ current }) => ({ labelSelector: 'odd', limit: '2', ...versionMatch('Exact', current) }),
    ['c1', 'c3'],
  ],
  ['labels, continue', (revisions) => ({ labelSelector: 'odd', continue: revisions.continue }), ['c3']],
  ['name', () => ({ fieldSelector: 'metadata.name=c2' }), ['c2']],
  ['a negated name selector', () => ({ fieldSelector: 'metadata.name!=c2' }), ['c1', 'c3']],
  ['namespace', () => ({ fieldSelector: 'metadata.namespace==reading,metadata.name=c1' }), ['c1']],
  ['another namespace', () => ({ fieldSelector: 'metadata.namespace=default' }), []],
];

/** Requests for a single object. */
export const getCases: readonly (readonly [string, QueryBuilder, number | readonly [number, RegExp]])[] = [
  ['unset', () => ({}), 200],
  ['0', () => ({ resourceVersion: '0' }), 200],
  ['n', ({ beforeC3 }) => ({ resourceVersion: beforeC3 }), 200],
  ['no number', () => ({ resourceVersion: 'x' }), [400, /invalid syntax/]],
  ['in the future', ({ future }) => ({ resourceVersion: future }), [504, /Too large resource version/]],
];

/**
 * Watches that end after a second, with their expected events or error. "BOOKMARK end" is the bookmark that
 * marks the end of the initial events.
 */
export const watchCases: readonly (readonly [string, QueryBuilder, ExpectedResult])[] = [
  ['unset', () => ({}), ['ADDED c1', 'ADDED c2', 'ADDED c3']],
  ['0', () => ({ resourceVersion: '0' }), ['ADDED c1', 'ADDED c2', 'ADDED c3']],
  ['n', ({ beforeC3 }) => ({ resourceVersion: beforeC3 }), ['ADDED c3']],
  ['now', ({ current }) => ({ resourceVersion: current }), []],
  ['a future revision: no events yet', ({ future }) => ({ resourceVersion: future }), []],
  ['too old', () => ({ resourceVersion: '1' }), ['ERROR 410 Expired']],
  [
    'bookmarks',
    ({ beforeC3 }) => ({ resourceVersion: beforeC3, allowWatchBookmarks: 'true' }),
    ['ADDED c3', 'BOOKMARK'],
  ],
  [
    'allowWatchBookmarks without a value',
    ({ current }) => ({ resourceVersion: current, allowWatchBookmarks: '' }),
    ['BOOKMARK'],
  ],
  [
    'initial events',
    () => ({ sendInitialEvents: 'true', allowWatchBookmarks: 'true', ...versionMatch('NotOlderThan') }),
    ['ADDED c1', 'ADDED c2', 'ADDED c3', 'BOOKMARK end', 'BOOKMARK'],
  ],
  [
    'initial events not older than n',
    ({ beforeC3 }) => ({
      sendInitialEvents: 'true',
      allowWatchBookmarks: 'true',
      ...versionMatch('NotOlderThan', beforeC3),
    }),
    ['ADDED c1', 'ADDED c2', 'ADDED c3', 'BOOKMARK end', 'BOOKMARK'],
  ],
  [
    'initial events without bookmarks',
    () => ({ sendInitialEvents: 'true', ...versionMatch('NotOlderThan') }),
    ['ADDED c1', 'ADDED c2', 'ADDED c3'],
  ],
  ['no initial events', () => ({ sendInitialEvents: 'false', ...versionMatch('NotOlderThan') }), []],
  [
    'no initial events, n',
    ({ beforeC3 }) => ({ sendInitialEvents: 'false', ...versionMatch('NotOlderThan', beforeC3) }),
    ['ADDED c3'],
  ],
  [
    'initial events in the future',
    ({ future }) => ({ sendInitialEvents: 'true', ...versionMatch('NotOlderThan', future) }),
    ['ERROR 504 Timeout'],
  ],
  [
    'initial events without resourceVersionMatch',
    () => ({ sendInitialEvents: 'true' }),
    invalidOptionsError(
      'resourceVersionMatch: Forbidden: sendInitialEvents requires setting resourceVersionMatch to NotOlderThan',
    ),
  ],
  [
    'resourceVersionMatch without sendInitialEvents',
    ({ beforeC3 }) => versionMatch('NotOlderThan', beforeC3),
    invalidOptionsError('resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided'),
  ],
  [
    'Exact',
    ({ beforeC3 }) => ({ sendInitialEvents: 'true', ...versionMatch('Exact', beforeC3) }),
    invalidOptionsError('Unsupported value: "Exact": supported values: "NotOlderThan"'),
  ],
  ['no number', () => ({ resourceVersion: 'x' }), [400, /invalid syntax/]],
  ['labels', () => ({ labelSelector: 'odd' }), ['ADDED c1', 'ADDED c3']],
];

export function encodeContinueToken(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}
