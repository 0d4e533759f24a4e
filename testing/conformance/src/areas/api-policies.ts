// Conformance checks for admission policies and webhook matchConditions. Each check receives a `Lab`: an API
// client with a separate namespace, named `lab.id`. Object names also default to `lab.id`.

import type { Manifest } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { expect } from '../match.js';
import { makeWorkload } from '../samples.js';

const check = checkFactoryFor('api-machinery');

const deploymentCreateRule = {
  apiGroups: ['apps'],
  apiVersions: ['v1'],
  operations: ['CREATE'],
  resources: ['deployments'],
};

function makeDeployment(name: string, replicas: number): Manifest {
  const { spec } = makeWorkload('web', { replicas }, { schedulerName: 'none' });
  return { metadata: { name }, spec };
}

/** Creates a policy and a binding for the lab's namespace. */
async function installPolicy(lab: Lab, kind: 'mutating' | 'validating', spec: object): Promise<void> {
  const { id } = lab;
  const matchResources = { namespaceSelector: { matchLabels: { lab: id } } };
  await lab.create(`${kind}admissionpolicies`, {
    spec: { matchConstraints: { resourceRules: [deploymentCreateRule] }, failurePolicy: 'Fail', ...spec },
  });
  await lab.create(`${kind}admissionpolicybindings`, {
    spec: {
      policyName: id,
      matchResources,
      ...(kind === 'validating' ? { validationActions: ['Deny'] } : {}),
    },
  });
}

/** Retries until the request is denied, because policies take effect with a delay. */
async function untilRefused(lab: Lab, manifest: Manifest, messagePattern: RegExp): Promise<void> {
  await lab.retryUntilNoProblem(async () => {
    const response = await lab
      .create('deployments', manifest, { query: { dryRun: 'All' } })
      .catch((error: Error) => error);
    return response instanceof Error && messagePattern.test(response.message)
      ? undefined
      : `no refusal like ${messagePattern}`;
  }, 'the policy');
}

async function checkMutation(lab: Lab, expression: string, pattern: object): Promise<void> {
  const mutation = { patchType: 'ApplyConfiguration', applyConfiguration: { expression } };
  await installPolicy(lab, 'mutating', { reinvocationPolicy: 'Never', mutations: [mutation] });
  await lab.retryUntilNoProblem(
    async () => {
      const created = await lab.create('deployments', makeDeployment('web', 1), { query: { dryRun: 'All' } });
      try {
        expect(created, pattern);
        return undefined;
      } catch (error) {
        return String(error);
      }
    },
    'the policy',
    10_000,
  );
}

/** A webhook configuration whose rules match no existing resource, so that the webhook is never called. */
function makeWebhookConfig(lab: Lab, matchConditions: object[]): Manifest {
  return {
    webhooks: [
      {
        name: 'lab.example.com',
        clientConfig: { url: 'https://127.0.0.1:1/' },
        rules: [
          { apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['none'] },
        ],
        namespaceSelector: { matchLabels: { lab: lab.id } },
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        matchConditions,
      },
    ],
  };
}

const webhookKinds = ['mutating', 'validating'] as const;

const matchConditionChecks = webhookKinds.flatMap((kind) => [
  check(`${kind} webhooks keep their matchConditions`, async (lab) => {
    const plural = `${kind}webhookconfigurations`;
    const initialConditions = [{ name: 'first', expression: "object.metadata.name != 'a'" }];
    const updatedConditions = [
      ...initialConditions,
      { name: 'second', expression: "request.operation == 'CREATE'" },
    ];
    await lab.create(plural, makeWebhookConfig(lab, initialConditions));
    expect(await lab.read(plural), { webhooks: [{ matchConditions: initialConditions }] });
    await lab.replace(plural, lab.id, (current) => ({
      ...current,
      ...makeWebhookConfig(lab, updatedConditions),
    }));
    expect(await lab.read(plural), { webhooks: [{ matchConditions: updatedConditions }] });
  }),
  check(`${kind} webhooks with a matchCondition that does not compile are refused`, async (lab) => {
    const invalidConditions = [{ name: 'bad', expression: '... [] bad expression' }];
    const request = lab.create(`${kind}webhookconfigurations`, makeWebhookConfig(lab, invalidConditions));
    await lab.expectRejected(422, /compilation failed/, request);
  }),
]);

export const policyChecks: readonly ConformanceCheck[] = [
  ...matchConditionChecks,
  check('a policy validates with variables', async (lab) => {
    await installPolicy(lab, 'validating', {
      variables: [
        { name: 'replicas', expression: 'object.spec.replicas' },
        { name: 'isOdd', expression: 'variables.replicas % 2 == 1' },
      ],
      validations: [{ expression: 'variables.replicas > 1' }, { expression: 'variables.isOdd' }],
    });
    await untilRefused(lab, makeDeployment('even', 2), /variables\.isOdd/);
    await lab.expectRejected(
      422,
      /variables\.replicas > 1/,
      lab.create('deployments', makeDeployment('one', 1)),
    );
    await lab.create('deployments', makeDeployment('three', 3));
  }),
  check('a policy refuses with the message that it computes', async (lab) => {
    const messageExpression = "'wanted more than ' + string(object.spec.replicas)";
    await installPolicy(lab, 'validating', {
      validations: [{ expression: 'object.spec.replicas > 1', messageExpression }],
    });
    await untilRefused(lab, makeDeployment('one', 1), /wanted more than 1/);
    await lab.create('deployments', makeDeployment('two', 2));
  }),
  check(
    'a mutating policy changes the spec',
    (lab) => checkMutation(lab, 'Object{spec: Object.spec{replicas: 3}}', { spec: { replicas: 3 } }),
    { sinceMinorVersion: 36 },
  ),
  check(
    'a mutating policy adds annotations',
    (lab) =>
      checkMutation(lab, "Object{metadata: Object.metadata{annotations: {'lab': 'mutated'}}}", {
        metadata: { annotations: { lab: 'mutated' } },
      }),
    { sinceMinorVersion: 36 },
  ),
];
