import t from 'tap';
import { pick, startReadyServer } from '../harness.js';

const server = await startReadyServer();
t.teardown(() => server.stop());
const { call } = server;
const configMapsPath = '/api/v1/namespaces/default/configmaps';
const toBytes = (value: unknown) =>
  new TextEncoder().encode(typeof value === 'string' ? value : JSON.stringify(value));

const contentTypes = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
  other: 'text/plain',
} as const;

/** One PATCH request against a fresh ConfigMap, with the expected response. */
interface PatchCase {
  readonly name: string;
  readonly type: keyof typeof contentTypes;
  readonly body: unknown;
  readonly query?: Readonly<Record<string, string>>;
  /** Name of the object to patch. The default is `a`, which has `data: { k: '1' }`. */
  readonly objectName?: string;
  readonly code: number;
  readonly message?: string | RegExp;
  /** The expected `data` afterwards. If it is missing, `data` must not change. */
  readonly data?: object;
}

const applyBody = (data: object, extraMetadata: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a', ...extraMetadata },
  data,
});
const managerQuery = { fieldManager: 'm' };
const invalidOptionsPrefix = 'PatchOptions.meta.k8s.io "" is invalid: ';

const patchCases: readonly PatchCase[] = [
  { name: 'a merge patch', type: 'merge', body: { data: { x: '1' } }, code: 200, data: { k: '1', x: '1' } },
  { name: 'a JSON patch', type: 'json', body: [{ op: 'remove', path: '/data/k' }], code: 200, data: {} },
  {
    name: 'a strategic patch',
    type: 'strategic',
    body: { data: { k: null, y: '2' } },
    code: 200,
    data: { y: '2' },
  },
  {
    name: 'an apply of the same value',
    type: 'apply',
    body: applyBody({ k: '1' }),
    query: managerQuery,
    code: 200,
    data: { k: '1' },
  },
  {
    name: 'an apply of another key',
    type: 'apply',
    body: applyBody({ x: '1' }),
    query: managerQuery,
    code: 200,
    data: { k: '1', x: '1' },
  },
  {
    name: 'an apply that conflicts',
    type: 'apply',
    body: applyBody({ k: '2' }),
    query: managerQuery,
    code: 409,
    message: /^Apply failed with 1 conflict: conflict with "unknown" using v1: \.data\.k$/,
  },
  {
    name: 'a forced apply overrides a conflict',
    type: 'apply',
    body: applyBody({ k: '2' }),
    query: { ...managerQuery, force: 'true' },
    code: 200,
    data: { k: '2' },
  },
  {
    name: 'an apply accepts a YAML body',
    type: 'apply',
    body: 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  z: "3"\n',
    query: managerQuery,
    code: 200,
    data: { k: '1', z: '3' },
  },
  {
    name: 'an apply creates a missing object',
    type: 'apply',
    body: applyBody({ x: '1' }, { name: 'new' }),
    query: managerQuery,
    objectName: 'new',
    code: 201,
  },
  {
    name: 'a patch of a missing object',
    type: 'merge',
    body: {},
    objectName: 'none',
    code: 404,
    message: 'configmaps "none" not found',
  },
  {
    name: 'a dry run',
    type: 'merge',
    body: { data: { x: '1' } },
    query: { dryRun: 'All' },
    code: 200,
    data: { k: '1' },
  },
  {
    name: 'an apply without fieldManager',
    type: 'apply',
    body: applyBody({}),
    code: 422,
    message: `${invalidOptionsPrefix}fieldManager: Required value: is required for apply patch`,
  },
  {
    name: 'force without apply',
    type: 'merge',
    body: {},
    query: { force: 'true' },
    code: 422,
    message: `${invalidOptionsPrefix}force: Forbidden: may not be specified for non-apply patch`,
  },
  {
    name: 'an unsupported dryRun value',
    type: 'merge',
    body: {},
    query: { dryRun: 'Some' },
    code: 422,
    message: `${invalidOptionsPrefix}dryRun: Unsupported value: ["Some"]: supported values: "All"`,
  },
  {
    name: 'a fieldManager with a control character',
    type: 'merge',
    body: {},
    query: { fieldManager: 'a\u0007' },
    code: 422,
    message: /fieldManager: Invalid value: .*: invalid character U\+0007 \(at position 1\)$/,
  },
  {
    name: 'a manager with too long a name',
    type: 'merge',
    body: {},
    query: { fieldManager: 'm'.repeat(129) },
    code: 422,
    message: /fieldManager: Too long: may not be more than 128 bytes/,
  },
  {
    name: 'an unsupported fieldValidation value',
    type: 'merge',
    body: {},
    query: { fieldValidation: 'strict' },
    code: 422,
    message: `${invalidOptionsPrefix}fieldValidation: Unsupported value: "strict": supported values: "", "Ignore", "Strict", "Warn"`,
  },
  {
    name: 'an unsupported patch type',
    type: 'other',
    body: {},
    code: 415,
    message: '415: Unsupported Media Type',
  },
  {
    name: 'managedFields in an apply',
    type: 'apply',
    body: applyBody({}, { managedFields: [{ manager: 'x' }] }),
    query: managerQuery,
    code: 400,
    message: 'metadata.managedFields must be nil',
  },
  {
    name: 'changing the name is rejected',
    type: 'merge',
    body: { metadata: { name: 'b' } },
    code: 400,
    message: 'the name of the object (b) does not match the name on the URL (a)',
  },
  {
    name: 'changing the namespace is rejected',
    type: 'merge',
    body: { metadata: { namespace: 'kube-system' } },
    code: 400,
    message: 'the namespace of the provided object does not match the namespace sent on the request',
  },
  {
    name: 'an apply of a different kind is rejected',
    type: 'apply',
    body: { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } },
    query: managerQuery,
    code: 400,
  },
  {
    name: 'a stale resourceVersion',
    type: 'merge',
    body: { metadata: { resourceVersion: '1' } },
    code: 409,
    message: /the object has been modified; please apply your changes to the latest version and try again$/,
  },
  {
    name: 'a stale resourceVersion in an apply',
    type: 'apply',
    body: applyBody({}, { resourceVersion: '1' }),
    query: managerQuery,
    code: 409,
  },
  {
    name: 'changing the uid is rejected',
    type: 'merge',
    body: { metadata: { uid: 'x' } },
    code: 422,
    message: 'metadata.uid: Invalid value: "x": field is immutable',
  },
  { name: 'malformed JSON is rejected', type: 'merge', body: '{', code: 400 },
  { name: 'a merge patch must be an object', type: 'merge', body: [1], code: 400 },
  { name: 'a JSON patch must be a list', type: 'json', body: {}, code: 400 },
  {
    name: 'a failing JSON Patch test operation is rejected',
    type: 'json',
    body: [{ op: 'test', path: '/data/k', value: '2' }],
    code: 422,
    message: /^the server rejected our request due to an error in our request/,
  },
  {
    name: 'a wrong type',
    type: 'merge',
    body: { data: { k: 1 } },
    code: 422,
    message:
      /^ "" is invalid: patch: Invalid value: "\{.*\}": json: cannot unmarshal number into Go struct field/,
  },
  {
    name: 'a wrong type in a strategic patch',
    type: 'strategic',
    body: { data: { k: 1 } },
    code: 422,
    message:
      / "" is invalid: patch: Invalid value: "map\[data:map\[k:1\]\]": cannot convert int64 to string$/,
  },
  {
    name: 'a list in place of a map in a strategic patch',
    type: 'strategic',
    body: { data: [] },
    code: 422,
    message: /: cannot restore map from slice$/,
  },
  {
    name: 'a patch can make a ConfigMap immutable',
    type: 'merge',
    body: { immutable: true },
    code: 200,
    data: { k: '1' },
  },
  { name: 'an empty patch', type: 'merge', body: {}, code: 200, data: { k: '1' } },
];

for (const patchCase of patchCases) {
  t.test(patchCase.name, async (t) => {
    await call('DELETE', `${configMapsPath}/a`);
    await call('POST', configMapsPath, { body: { metadata: { name: 'a' }, data: { k: '1' } } });
    const response = await call('PATCH', `${configMapsPath}/${patchCase.objectName ?? 'a'}`, {
      body: toBytes(patchCase.body),
      headers: { 'content-type': contentTypes[patchCase.type] },
      ...(patchCase.query === undefined ? {} : { query: patchCase.query }),
    });
    t.equal(response.code, patchCase.code, response.text);
    if (patchCase.message !== undefined) t.match(response.at('message'), patchCase.message);
    if (patchCase.code >= 400) t.equal(response.at('code'), patchCase.code);
    const storedConfigMap = await call('GET', `${configMapsPath}/a`);
    t.strictSame(storedConfigMap.at('data') ?? {}, patchCase.data ?? { k: '1' }, 'the stored data');
  });
}

t.test(
  'the creator owns the sent fields and defaults, but not what admission or the server adds',
  async (t) => {
    const body = {
      metadata: { name: 'p', labels: { a: 'b' } },
      spec: { containers: [{ name: 'c', image: 'i' }] },
    };
    const createResponse = await call('POST', '/api/v1/namespaces/default/pods', {
      body,
      query: { fieldManager: 'kubectl-create' },
    });
    const [entry] = pick(createResponse.json, 'metadata.managedFields') as {
      manager: string;
      fieldsV1: object;
    }[];
    t.equal(entry?.manager, 'kubectl-create');
    const fields = JSON.stringify(entry?.fieldsV1);
    for (const ownedField of ['f:image', 'f:restartPolicy', 'f:labels', 'f:schedulerName'])
      t.match(fields, ownedField);
    for (const addedField of ['f:tolerations', 'f:serviceAccountName', 'f:priority', 'f:status'])
      t.notMatch(fields, addedField);
  },
);

t.test('without fieldManager, the beginning of the User-Agent names the manager', async (t) => {
  for (const [agent, manager] of [
    ['kubectl/v1.35 (linux)', 'kubectl'],
    [`${'ä'.repeat(100_000)}/v1`, 'ä'.repeat(64)],
  ] as const) {
    const body = { metadata: { generateName: 'agent-' }, data: { a: 'b' } };
    const headers = { 'user-agent': agent };
    const createResponse = await call('POST', '/api/v1/namespaces/default/configmaps', { body, headers });
    t.match(createResponse.at('metadata.managedFields'), [{ manager }]);
  }
});
