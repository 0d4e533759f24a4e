import t from 'tap';
import { deploymentKind, replicaSetKind } from '../../src/index.js';
import { validationErrors } from '../support.js';

const container = { name: 'c', image: 'i' };
const buildWorkload = (spec: object, template: object = {}) => ({
  metadata: { name: 'd' },
  spec: {
    selector: { matchLabels: { app: 'x' } },
    template: {
      metadata: { labels: { app: 'x' } },
      spec: { containers: [container] },
      ...template,
    },
    ...spec,
  },
});
const deploymentErrors = (spec: object, template: object = {}) =>
  validationErrors(deploymentKind, buildWorkload(spec, template));

t.test('a typical Deployment is valid', async (t) => {
  t.strictSame(deploymentErrors({}), []);
  t.strictSame(validationErrors(replicaSetKind, buildWorkload({})), []);
});

t.test('the selector of a workload must match its template, and is immutable', async (t) => {
  t.strictSame(deploymentErrors({ selector: undefined }), [
    'spec.selector: Required value',
    'spec.template.metadata.labels: Invalid value: {"app":"x"}: `selector` does not match template `labels`',
  ]);
  t.strictSame(deploymentErrors({ selector: {} }), [
    'spec.selector: Invalid value: {}: empty selector is invalid for deployment',
  ]);
  t.strictSame(deploymentErrors({ selector: { matchLabels: { app: 'y' } } }), [
    'spec.template.metadata.labels: Invalid value: {"app":"x"}: `selector` does not match template `labels`',
  ]);
  const withNewSelector = buildWorkload({
    selector: { matchExpressions: [{ key: 'app', operator: 'Exists' }] },
  });
  for (const kind of [deploymentKind, replicaSetKind])
    t.match(validationErrors(kind, withNewSelector, buildWorkload({})), [
      /^spec.selector: Invalid value: .*: field is immutable$/,
    ]);
});

t.test('expressions of a selector are validated', async (t) => {
  const expressionErrors = (requirement: object) =>
    deploymentErrors({ selector: { matchExpressions: [requirement] } }).filter(
      (text) => !text.endsWith('invalid label selector'),
    );
  const path = 'spec.selector.matchExpressions[0]';
  t.strictSame(expressionErrors({ key: 'app', operator: 'Like' }), [
    `${path}.operator: Invalid value: "Like": not a valid selector operator`,
  ]);
  t.strictSame(expressionErrors({ key: 'app', operator: 'Gt', values: ['1'] }), [
    `${path}.operator: Invalid value: "Gt": not a valid selector operator`,
  ]);
  t.strictSame(expressionErrors({ key: 'app', operator: 'In' }), [
    `${path}.values: Required value: must be specified when \`operator\` is 'In' or 'NotIn'`,
  ]);
  t.strictSame(expressionErrors({ key: 'app', operator: 'Exists', values: ['x'] }), [
    `${path}.values: Forbidden: may not be specified when \`operator\` is 'Exists' or 'DoesNotExist'`,
  ]);
  t.match(expressionErrors({ operator: 'Exists' }), [
    /\.key: Invalid value: "": name part must be non-empty/,
    /\.key:/,
  ]);
});

t.test('the pod template is validated, and its restartPolicy must be Always', async (t) => {
  t.strictSame(
    deploymentErrors({}, { spec: { restartPolicy: 'Never', containers: [container, container] } }),
    [
      'spec.template.spec.containers[1].name: Duplicate value: "c"',
      'spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"',
    ],
  );
});

t.test('out-of-range numbers in a Deployment are rejected', async (t) => {
  t.strictSame(deploymentErrors({ replicas: -1, minReadySeconds: 600, revisionHistoryLimit: -1 }), [
    'spec.replicas: Invalid value: -1: must be greater than or equal to 0',
    'spec.revisionHistoryLimit: Invalid value: -1: must be greater than or equal to 0',
    'spec.progressDeadlineSeconds: Invalid value: 600: must be greater than minReadySeconds',
  ]);
});

t.test('validation of maxSurge and maxUnavailable', async (t) => {
  const rollingUpdateErrors = (rollingUpdate: object) =>
    deploymentErrors({ strategy: { type: 'RollingUpdate', rollingUpdate } }).map((text) =>
      text.replace('spec.strategy.rollingUpdate.', '').replace(/ \(e\.g\..*/, ''),
    );
  const invalidPercentMessage = "a valid percent string must be a numeric string followed by an ending '%'";
  t.strictSame(rollingUpdateErrors({ maxSurge: 0, maxUnavailable: '0%' }), [
    'maxUnavailable: Invalid value: "0%": may not be 0 when `maxSurge` is 0',
  ]);
  t.strictSame(rollingUpdateErrors({ maxSurge: '200%', maxUnavailable: '101%' }), [
    'maxUnavailable: Invalid value: "101%": must not be greater than 100%',
  ]);
  t.strictSame(rollingUpdateErrors({ maxSurge: '10', maxUnavailable: -1 }), [
    'maxUnavailable: Invalid value: -1: must be greater than or equal to 0',
    `maxSurge: Invalid value: "10": ${invalidPercentMessage}`,
  ]);
  t.strictSame(deploymentErrors({ strategy: { type: 'Recreate', rollingUpdate: { maxSurge: 1 } } }), [
    "spec.strategy.rollingUpdate: Forbidden: may not be specified when strategy `type` is 'Recreate'",
  ]);
  t.strictSame(deploymentErrors({ strategy: { type: 'Blue' } }), [
    'spec.strategy: Unsupported value: {"Type":"Blue","RollingUpdate":null}: supported values: "Recreate", "RollingUpdate"',
  ]);
});
