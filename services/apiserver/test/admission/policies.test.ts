import type { ValidatingAdmissionPolicy } from '@kubelab/api';
import { EvaluationError, fromJson, LazyMap } from '@kubelab/api/cel';
import t from 'tap';
import {
  createPolicyBudget,
  policyExpressions,
  withVariables,
} from '../../src/admission/dynamic/policy-expressions.js';
import { evaluatePolicy } from '../../src/admission/dynamic/validating-policies.js';
import { type ApiResult, eventually, pick, startReadyServer } from '../harness.js';

/** ValidatingAdmissionPolicy (KEP-3488). */
const codeAndMessage = (response: ApiResult) => `${response.code} ${response.at('message')}`;
const admissionApiPath = '/apis/admissionregistration.k8s.io/v1';
const policiesPath = `${admissionApiPath}/validatingadmissionpolicies`;
const bindingsPath = `${admissionApiPath}/validatingadmissionpolicybindings`;
const configMapsPath = '/api/v1/namespaces/default/configmaps';
const matchRules = (resources: string[], operations: string[] = ['CREATE', 'UPDATE']) => ({
  resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], operations, resources }],
});

const celInputs = (object: unknown, overrides: object = {}) => ({
  object: fromJson(object),
  oldObject: null,
  request: fromJson({ operation: 'CREATE' }),
  namespaceObject: null,
  params: null,
  ...overrides,
});
const makePolicy = (spec: object): ValidatingAdmissionPolicy => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingAdmissionPolicy',
  metadata: { name: 'p' },
  spec: { matchConstraints: matchRules(['*']), failurePolicy: 'Fail', ...spec },
});

t.test('a policy accepts or denies an object', async (t) => {
  const object = { metadata: { name: 'x' }, spec: { replicas: 7, image: 'a:1' } };
  // Each case has a title, a policy spec, and the expected denials as "<reason> <message>".
  const cases: readonly [string, object, readonly string[]][] = [
    ['a true expression', { validations: [{ expression: 'object.spec.replicas <= 7' }] }, []],
    [
      'a false expression',
      { validations: [{ expression: ' object.spec.replicas <= 5 ' }] },
      ['Invalid failed expression: object.spec.replicas <= 5'],
    ],
    [
      'a message and a reason',
      { validations: [{ expression: 'false', message: 'never', reason: 'Forbidden' }] },
      ['Forbidden never'],
    ],
    [
      'a messageExpression',
      {
        validations: [
          {
            expression: 'false',
            message: 'not this',
            messageExpression: "'has ' + string(object.spec.replicas)",
          },
        ],
      },
      ['Invalid has 7'],
    ],
    [
      'a failing messageExpression falls back to message',
      { validations: [{ expression: 'false', message: 'this', messageExpression: 'object.nope' }] },
      ['Invalid this'],
    ],
    [
      'an error',
      { validations: [{ expression: 'object.spec.nope == 1' }] },
      ["Invalid expression 'object.spec.nope == 1' resulted in error: no such key: nope"],
    ],
    [
      'an error with failurePolicy Ignore',
      { failurePolicy: 'Ignore', validations: [{ expression: 'object.spec.nope == 1' }] },
      [],
    ],
    [
      'variables may use earlier variables, and are evaluated lazily',
      {
        variables: [
          { name: 'n', expression: 'object.spec.replicas' },
          { name: 'twice', expression: 'variables.n * 2' },
          { name: 'broken', expression: 'object.nope.nope' },
        ],
        validations: [
          { expression: 'variables.twice == 14' },
          { expression: 'variables.n == 7 || variables.broken' },
          { expression: 'variables.twice < variables.n' },
        ],
      },
      ['Invalid failed expression: variables.twice < variables.n'],
    ],
    [
      'a variable that uses a later variable',
      {
        variables: [
          { name: 'a', expression: 'variables.b' },
          { name: 'b', expression: '1' },
        ],
        validations: [{ expression: 'variables.a == 1' }],
      },
      [
        `Invalid expression 'variables.a == 1' resulted in error: composited variable "a" fails to evaluate: no such key: b`,
      ],
    ],
    [
      'a condition that does not match',
      {
        matchConditions: [{ name: 'c', expression: 'object.spec.replicas > 100' }],
        validations: [{ expression: 'false' }],
      },
      [],
    ],
    [
      'an expression that exceeds the cost limit',
      {
        validations: [
          {
            expression:
              '[1,2,3,4,5,6,7,8,9,10].all(a, [1,2,3,4,5,6,7,8,9,10].all(b, [1,2,3,4,5,6,7,8,9,10].all(c, [1,2,3,4,5,6,7,8,9,10].all(d, [1,2,3,4,5,6,7,8,9,10].all(e, [1,2,3,4,5,6,7,8,9,10].all(f, true))))))',
          },
        ],
      },
      [/operation cancelled: actual cost limit exceeded/.source],
    ],
  ];
  for (const [name, spec, expected] of cases) {
    const denials = evaluatePolicy(makePolicy(spec), celInputs(object)).map(
      ({ reason, message }) => `${reason} ${message}`,
    );
    t.equal(denials.length, expected.length, `${name}: ${denials.join('; ')}`);
    for (const [index, text] of expected.entries())
      t.ok(denials[index]?.includes(text), `${name}: ${denials[index]}`);
  }
});

t.test('the expressions of a policy share a cost limit', async (t) => {
  const object = { numbers: Array.from({ length: 300 }, (_, index) => index) };
  const expression = 'object.numbers.all(a, object.numbers.all(b, a + b >= 0))';
  const message =
    'validation failed due to running out of cost budget, no further validation rules will be run';
  const makeArray = <T>(count: number, make: (index: number) => T) =>
    Array.from({ length: count }, (_, index) => make(index));
  const variables = makeArray(40, (index) => ({ name: `v${index}`, expression }));
  const variableReferences = variables.map(({ name }) => ({ name, expression: `variables.${name}` }));
  const validations = [{ expression: 'true' }];
  const cases = {
    validations: { validations: makeArray(40, () => ({ expression })) },
    variables: { variables, validations: variableReferences },
    conditions: {
      validations,
      matchConditions: makeArray(10, (index) => ({ name: `c${index}`, expression })),
    },
    'variables of conditions': { variables, validations, matchConditions: variableReferences.slice(0, 10) },
  };
  for (const [name, spec] of Object.entries(cases)) {
    t.strictSame(evaluatePolicy(makePolicy(spec), celInputs(object)), [{ reason: 'Invalid', message }], name);
    t.strictSame(
      evaluatePolicy(makePolicy({ ...spec, failurePolicy: 'Ignore' }), celInputs(object)),
      [],
      name,
    );
  }
  t.strictSame(
    evaluatePolicy(makePolicy({ validations: [{ expression }] }), celInputs(object)),
    [],
    'a single expression stays within the limit',
  );
});

t.test('a variable is evaluated once, even if it is null or fails', async (t) => {
  const evaluations: string[] = [];
  const lazyValue = (name: string) => () => {
    evaluations.push(name);
    if (name === 'bad') throw new EvaluationError('bad');
    return null;
  };
  const object = new LazyMap(new Map(['none', 'bad'].map((name) => [name, lazyValue(name)])));
  const variables = ['none', 'bad'].map((name) => ({ name, expression: `object.${name}` }));
  const budget = createPolicyBudget();
  const scope = withVariables(variables, { object }, budget);
  t.equal(policyExpressions.evaluate('variables.none == variables.none', scope, budget), true);
  t.equal(policyExpressions.evaluate('variables.bad || variables.bad || true', scope, budget), true);
  t.throws(() => policyExpressions.evaluate('variables.bad', scope, budget), {
    message: 'composited variable "bad" fails to evaluate: bad',
  });
  t.strictSame(evaluations, ['none', 'bad']);
});

t.test('expressions are type-checked against the schemas of the matched kinds', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const resourceRule = (apiGroups: string[], resources: string[]) => ({
    apiGroups,
    apiVersions: ['v1'],
    operations: ['*'],
    resources,
  });
  const expressions = [
    'object.replicas > 1',
    'object.spec.replicas > 1 && oldObject == null || "a" in object.metadata.labels',
    'variables.replicas > 1 && variables.replicas == params.data.replicas',
    'request.userInfo.groups.exists(g, g == "a") && namespaceObject.metadata.name != request.namespace',
    'authorizer.requestResource.check("get").allowed() && has(object.spec.template.spec.securityContext)',
    'object.spec.template.spec.containers.all(c, c.image.startsWith("a/") && c.imagePullPolicy != 1)',
  ];
  const spec = {
    matchConstraints: {
      resourceRules: [
        resourceRule(['apps'], ['deployments', 'deployments/scale']),
        resourceRule(['*'], ['pods']),
      ],
    },
    paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
    variables: [{ name: 'replicas', expression: 'object.spec.replicas' }],
    validations: expressions.map((expression) => ({ expression, messageExpression: '"a"' })),
  };
  const createResponse = await call('POST', policiesPath, { body: { metadata: { name: 'typed' }, spec } });
  t.equal(createResponse.code, 201, codeAndMessage(createResponse));
  const readStatus = async () => (await call('GET', `${policiesPath}/typed`)).at('status');
  await eventually(
    'the policy is type-checked',
    async () => pick(await readStatus(), 'observedGeneration') === 1,
  );
  const caretLine = (column: number) => `\n | ${'.'.repeat(column - 1)}^\n`;
  const typeWarning = (index: number, column: number, text: string) => ({
    fieldRef: `spec.validations[${index}].expression`,
    warning: `apps/v1, Kind=Deployment: ERROR: <input>:1:${column}: ${text}\n | ${expressions[index]}${caretLine(column)}`,
  });
  t.strictSame(await readStatus(), {
    observedGeneration: 1,
    typeChecking: {
      expressionWarnings: [
        typeWarning(0, 7, "undefined field 'replicas'"),
        typeWarning(2, 46, "found no matching overload for '_==_' applied to '(int, string)'"),
        typeWarning(5, 91, "found no matching overload for '_!=_' applied to '(string, int)'"),
      ],
    },
  });
  await call('PATCH', `${policiesPath}/typed`, {
    headers: { 'content-type': 'application/merge-patch+json' },
    body: { spec: { validations: [{ expression: 'object.spec.replicas > 1' }] } },
  });
  await eventually('the new version is checked', async () => {
    const status = await readStatus();
    return JSON.stringify(status) === '{"observedGeneration":2,"typeChecking":{}}';
  });
});

t.test('policies and bindings', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const create = async (path: string, body: object) => {
    const response = await call('POST', path, { body });
    t.equal(response.code, 201, codeAndMessage(response));
  };
  const makeConfigMap = (name: string, data: object = {}, labels: object = {}) => ({
    metadata: { name, labels },
    data,
  });
  const dryRun = { dryRun: 'All' };

  t.test('a policy takes effect only through the validationActions of a binding', async (t) => {
    const validations = [
      { expression: '!has(object.data.bad)', message: 'no bad things', reason: 'Forbidden' },
    ];
    await create(policiesPath, {
      metadata: { name: 'good' },
      spec: { matchConstraints: matchRules(['configmaps']), validations },
    });
    t.equal(
      (await call('POST', configMapsPath, { body: makeConfigMap('free', { bad: 'x' }), query: dryRun })).code,
      201,
    );
    const spec = { policyName: 'good', validationActions: ['Warn'] };
    await create(bindingsPath, { metadata: { name: 'warns' }, spec });
    const expectedWarning =
      "Validation failed for ValidatingAdmissionPolicy 'good' with binding 'warns': no bad things";
    await eventually('the binding causes a warning', async () => {
      const response = await call('POST', configMapsPath, {
        body: makeConfigMap('warned', { bad: 'x' }),
        query: dryRun,
      });
      t.equal(response.code, 201);
      return (response.headers.warning ?? '').includes(expectedWarning);
    });
    await create(bindingsPath, {
      metadata: { name: 'denies' },
      spec: {
        ...spec,
        validationActions: ['Deny'],
        matchResources: { objectSelector: { matchLabels: { strict: 'yes' } } },
      },
    });
    await eventually('it denies', async () => {
      const body = makeConfigMap('denied', { bad: 'x' }, { strict: 'yes' });
      const response = await call('POST', configMapsPath, { body, query: dryRun });
      if (response.code === 201) return false;
      t.equal(
        codeAndMessage(response),
        `403 configmaps "denied" is forbidden: ValidatingAdmissionPolicy 'good' with binding 'denies' denied request: no bad things`,
      );
      t.match(response.at('details.causes'), [{ message: /no bad things/ }]);
      return true;
    });
    const unlabelledResponse = await call('POST', configMapsPath, {
      body: makeConfigMap('lax', { bad: 'x' }),
      query: dryRun,
    });
    t.equal(unlabelledResponse.code, 201, 'the Deny binding ignores objects without its label');
  });

  t.test('a binding selects parameters by name, and can deny requests if they are missing', async (t) => {
    const spec = {
      matchConstraints: matchRules(['secrets']),
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
      validations: [
        {
          expression: 'size(object.data) <= int(params.data.max)',
          messageExpression: "'at most ' + params.data.max + ' in ' + namespaceObject.metadata.name",
        },
      ],
    };
    await create(policiesPath, { metadata: { name: 'few' }, spec });
    const paramRef = { name: 'limits', parameterNotFoundAction: 'Deny' };
    await create(bindingsPath, {
      metadata: { name: 'few' },
      spec: { policyName: 'few', validationActions: ['Deny'], paramRef },
    });
    const secretsPath = '/api/v1/namespaces/default/secrets';
    const stringData = { a: '1', b: '2' };
    const dryRunCreateSecret = () =>
      call('POST', secretsPath, { body: { metadata: { name: 's' }, stringData }, query: dryRun }).then(
        codeAndMessage,
      );
    await eventually('the missing parameters are reported', async () =>
      (await dryRunCreateSecret()).includes(
        'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction',
      ),
    );
    await create(configMapsPath, makeConfigMap('limits', { max: '1' }));
    await eventually('a Secret with too many keys is denied', async () =>
      (await dryRunCreateSecret()).endsWith('denied request: at most 1 in default'),
    );
    t.match(await dryRunCreateSecret(), /^422 /);
  });

  t.test('expressions can check the permissions of the requester and of a service account', async (t) => {
    const deletePodsCheck = "group('').resource('pods').namespace('default').check('delete').allowed()";
    const validations = [
      { expression: "authorizer.requestResource.check('create').allowed()", message: 'the sender may not' },
      { expression: "authorizer.path('/healthz').check('get').allowed()", message: 'no health' },
      {
        expression: `authorizer.serviceAccount('default', 'x').${deletePodsCheck}`,
        message: 'the account may not',
      },
    ];
    await create(policiesPath, {
      metadata: { name: 'rights' },
      spec: { matchConstraints: matchRules(['endpoints']), validations },
    });
    await create(bindingsPath, {
      metadata: { name: 'rights' },
      spec: { policyName: 'rights', validationActions: ['Deny'] },
    });
    const path = '/api/v1/namespaces/default/endpoints';
    await eventually('it denies', async () => {
      const response = await call('POST', path, { body: { metadata: { name: 'e' } }, query: dryRun });
      if (response.code === 201) return false;
      t.match(codeAndMessage(response), /denied request: the account may not$/);
      return true;
    });
  });

  t.test('a policy with an invalid expression or a missing field is rejected', async (t) => {
    const cases: readonly [object, RegExp][] = [
      [
        { validations: [{ expression: 'object.' }] },
        /spec.validations\[0\].expression: .*compilation failed/,
      ],
      [{ validations: [{ expression: "'text'" }] }, /must evaluate to bool/],
      [{ validations: [{ expression: 'nobody == 1' }] }, /undeclared reference to 'nobody'/],
      [{ validations: [] }, /spec.validations: Required value/],
      [
        { validations: [{ expression: 'true', messageExpression: '1' }] },
        /messageExpression: .*must evaluate to string/,
      ],
      [
        { validations: [{ expression: 'true' }], variables: [{ name: 'v', expression: ')' }] },
        /spec.variables\[0\].expression/,
      ],
      [
        { validations: [{ expression: 'true' }], matchConstraints: undefined },
        /spec.matchConstraints: Required value/,
      ],
      [
        { validations: [{ expression: 'true' }], matchConstraints: {} },
        /spec.matchConstraints.resourceRules: Required value/,
      ],
    ];
    for (const [spec, text] of cases) {
      const body = { metadata: { name: 'wrong' }, spec: { matchConstraints: matchRules(['pods']), ...spec } };
      const response = await call('POST', policiesPath, { body });
      t.equal(response.code, 422);
      t.match(codeAndMessage(response), text);
    }
  });
});
