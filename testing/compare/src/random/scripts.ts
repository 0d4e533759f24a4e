// Generators of random comparison scripts. ../scenarios/api/script.ts describes the step notation. $NS is the
// namespace of the scenario. `quiet` omits the body of a successful response. `settle` waits until objects
// stop changing. `pick` returns one of its arguments at random.

import type { Scenario } from '../contract.js';
import { thingsPath } from '../scenarios/api/custom.js';
import { unscheduledPodSpec } from '../scenarios/api/script.js';
import {
  convertThings,
  crdPath,
  crdVersion,
  createCrd,
  deleteCrd,
  headerOfThing,
  joinSteps,
  patchCrd,
  setStorageVersion,
  specPointer,
  webhookConversion,
} from '../scenarios/registry/script-fragments.js';
import { manifestHeader } from '../scenarios/usage/script-fragments.js';
import { webhookScenario } from '../scenarios/usage/webhooks.js';
import type { RandomChoice } from './pick.js';

/**
 * The parts of a random script. Every step is valid in any cluster state, so any step can be dropped when a
 * failing script is shrunk.
 */
export interface ScriptGenerator {
  readonly setupSteps?: string;
  nextStep(): string;
  readonly cleanupSteps?: string;
  /** The handler of the test webhook. In a script, $CLIENT expands to this webhook's clientConfig. */
  readonly respond?: Parameters<typeof webhookScenario>[1];
}

export function buildScriptScenario(
  name: string,
  generator: ScriptGenerator,
  steps: readonly string[],
): Scenario {
  const { setupSteps = [], cleanupSteps = [], respond = () => ({}) } = generator;
  const numberedSteps = steps.flatMap((step, index) => [step, `step ${index + 1}`]);
  return webhookScenario(name, respond, joinSteps(['', setupSteps, numberedSteps, cleanupSteps].flat()));
}

/** Changes a CRD that has two custom resources: its rules, defaults, storage version and versions. */
export function crdScript(pick: RandomChoice): ScriptGenerator {
  const schemaFields = (name: string) =>
    `${name}: {type: string}, size: {type: integer}, tags: {type: array, items: {type: string}}`;
  const pickTarget = () => `$NS.io/${pick('v1', 'v2')}/things/${pick('a', 'b')}`;
  const pickPatch = () =>
    pick(
      '{}',
      '{}',
      `{metadata: {labels: {a: ${pick('a', 'b')}}}}`,
      `{spec: {size: ${pick('1', '7', 'null')}}}`,
      `{spec: {tags: [b, ${pick('a', 'b')}]}}`,
    );
  const pickWriteStep = () => `MERGE ${pickTarget()} ${pickPatch()}`;
  const pickProperty = () =>
    pick(
      `size, value: {type: integer, ${pick('', 'maximum: 3', 'default: 2', 'default: 9', 'x-kubernetes-validations: [{rule: self < 3}]')}}`,
      `tags, value: {type: array, items: {type: string}, ${pick('', 'maxItems: 1', 'x-kubernetes-list-type: set')}}`,
    );
  const pickSchemaChange = () =>
    patchCrd(
      `{op: ${pick('add', 'add', 'add', 'remove')}, path: ${specPointer(pick(0, 1))}/properties/${pickProperty()}}`,
    );
  const forBothObjects = (step: (name: string) => string) => joinSteps(['a', 'b'].map(step));
  const migrationSteps = joinSteps([
    setStorageVersion('v2'),
    forBothObjects((name) => `MERGE $NS.io/v2/things/${name} {}`),
    `MERGE ${crdPath}/status quiet {status: {storedVersions: [v2]}}`,
    patchCrd('{op: remove, path: /spec/versions/1}, {op: remove, path: /spec/conversion}'),
  ]);
  return {
    respond: convertThings,
    setupSteps: joinSteps([
      createCrd(
        `${crdVersion('v2', schemaFields('host'))}, ${crdVersion('v1', schemaFields('address'))}`,
        pick(webhookConversion, webhookConversion, ''),
      ),
      `POST ${thingsPath} {${headerOfThing('a')}, spec: {address: a, size: 5, tags: [a, a]}}`,
      `POST ${thingsPath} {${headerOfThing('b')}, spec: {address: b}}`,
      // Clear managedFields, which kubelab intentionally handles differently if a CRD version lacks a field
      // (docs/reference/differences.md).
      forBothObjects((name) => `MERGE ${thingsPath}/${name} {metadata: {managedFields: [{}]}}`),
    ]),
    nextStep: () =>
      joinSteps([
        pick(
          pickSchemaChange(),
          pickSchemaChange(),
          pickSchemaChange(),
          setStorageVersion(pick('v1', 'v2')),
          pick(pickWriteStep(), migrationSteps),
        ),
        pickWriteStep(),
        forBothObjects((name) => `GET $NS.io/v2/things/${name}`),
      ]),
    cleanupSteps: deleteCrd,
  };
}

/** Registers, duplicates, breaks and removes webhooks. An object's label `answer` selects their response. */
export function webhookScript(pick: RandomChoice): ScriptGenerator {
  const patchResponse = (operation: object) => ({
    allowed: true,
    patchType: 'JSONPatch',
    patch: btoa(JSON.stringify([operation])),
  });
  const makeWebhook = (type: string, name: string) =>
    `{name: ${name}.example.com, clientConfig: $CLIENT, sideEffects: None, admissionReviewVersions: [v1], timeoutSeconds: 30,
      failurePolicy: ${pick('Fail', 'Ignore')}, namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $NS}},
      rules: [{apiGroups: [''], apiVersions: [v1], resources: [secrets], operations: [${pick("'*'", "'*'", 'CREATE', 'UPDATE')}]}],
      ${type === 'Mutating' ? `reinvocationPolicy: ${pick('Never', 'IfNeeded')}` : ''}}`;
  const pickConfigStep = () => {
    // Register only one validating webhook. They are called in parallel, so with two, the reported denial
    // would vary.
    const [type, name] = pick<[string, string]>(
      ['Mutating', '$NS-a'],
      ['Mutating', '$NS-b'],
      ['Validating', '$NS-c'],
    );
    const path = `/apis/admissionregistration.k8s.io/v1/${type.toLowerCase()}webhookconfigurations/${name}`;
    const hooks = (type === 'Mutating' ? pick(['a'], ['a', 'b']) : ['c']).map((hookName) =>
      makeWebhook(type, hookName),
    );
    const object = `{${manifestHeader('admissionregistration.k8s.io/v1', `${type}WebhookConfiguration`, name)}, webhooks: [${hooks}]}`;
    return pick(true, true, true, false) ? `APPLY ${path}?fieldManager=a quiet ${object}` : `DELETE ${path}`;
  };
  const pickWriteStep = () => {
    const labels = `labels: {answer: ${pick('allow', 'count', 'count', 'deny', 'misplaced', 'stranger', 'untyped')}}`;
    return pick(
      `POST v1/secrets?dryRun=All {metadata: {name: b, ${labels}}}`,
      `MERGE v1/secrets/a {metadata: {${labels}}}`,
    );
  };
  return {
    setupSteps: 'POST v1/secrets {metadata: {name: a}}',
    nextStep: () =>
      joinSteps([pickConfigStep(), 'settle', pickWriteStep(), pickWriteStep(), pickWriteStep()]),
    respond: ({ object }) => {
      const { answer = '', calls = '0' } = object?.metadata.labels ?? {};
      const responses: Record<string, object> = {
        count: patchResponse({ op: 'add', path: '/metadata/labels/calls', value: String(Number(calls) + 1) }),
        deny: { allowed: false, status: { code: 409, reason: 'Conflict' } },
        misplaced: patchResponse({ op: 'remove', path: '/a/b' }),
        stranger: { allowed: true, uid: 'other' },
        untyped: { ...patchResponse({}), patchType: undefined },
      };
      return responses[answer] ?? { allowed: true, warnings: ['seen'] };
    },
    cleanupSteps: 'DELETE v1/secrets/a',
  };
}

/**
 * Creates zero or more default StorageClasses, IngressClasses and PriorityClasses, and then dry-runs the
 * creation of an object that names no class.
 */
export function defaultClassScript(pick: RandomChoice): ScriptGenerator {
  const nextStep = () => {
    const [name, isDefault] = [`$NS-${pick('a', 'b', 'c')}`, pick('true', 'true', 'true', 'false')];
    const [group, kind, fields, resource, spec] = pick(
      [
        'storage',
        'StorageClass',
        'provisioner: a',
        'v1/persistentvolumeclaims',
        'accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}',
      ],
      [
        'networking',
        'IngressClass',
        'spec: {controller: a.io/a}',
        'networking.k8s.io/v1/ingresses',
        'defaultBackend: {resource: {kind: A, name: a}}',
      ],
      ['scheduling', 'PriorityClass', `value: 1, globalDefault: ${isDefault}`, 'v1/pods', unscheduledPodSpec],
    );
    const path = `/apis/${group}.k8s.io/v1/${kind?.toLowerCase()}es/${name}`;
    const annotation = `${kind?.toLowerCase()}${pick('', '', '', '.beta')}.kubernetes.io/is-default-class: '${isDefault}'`;
    const object = `{apiVersion: ${group}.k8s.io/v1, kind: ${kind}, metadata: {name: ${name}, annotations: {${annotation}}}, ${fields}}`;
    return joinSteps([
      pick(true, true, true, false) ? `APPLY ${path}?fieldManager=a ${object}` : `DELETE ${path}`,
      'settle',
      `POST ${resource}?dryRun=All {metadata: {name: a}, spec: {${spec}}}`,
    ]);
  };
  return { nextStep };
}

/**
 * Three field managers apply and patch overlapping parts of an object, with equivalent values such as 0.5 and
 * 500m.
 */
export function fieldManagerScript(pick: RandomChoice): ScriptGenerator {
  const maybeInclude = (field: string) => pick('', `${field}, `);
  const makeContainer = (name: string) =>
    `{${maybeInclude(`resources: {limits: {cpu: ${pick('0.5', '500m', '1000m', "'1'")}}}`)}${maybeInclude(`args: [${pick('', 'a')}]`)}` +
    maybeInclude(`env: [{name: ${pick('a', 'b')}, value: '${pick('', 'a')}'}]`) +
    `${maybeInclude('ports: [{containerPort: 80}]')}name: ${name}, image: i}`;
  const nextStep = () => {
    const spec = `${maybeInclude(`hostPID: ${pick(true, false)}`)}${maybeInclude(`nodeSelector: {${pick('', 'a: a', 'b: b')}}`)}`;
    const containers = pick(['a'], ['a'], ['b', 'a']).map(makeContainer);
    const body = `{${manifestHeader('v1', 'PodTemplate', 'a')}, template: {spec: {${spec}containers: [${containers}]}}}`;
    const [verb, force] = pick(
      ['APPLY', ''],
      ['APPLY', ''],
      ['APPLY', '&force=true'],
      [pick('STRATEGIC', 'PUT'), ''],
    );
    // managedFields entries are sorted by a timestamp in whole seconds, so wait for over a second after each
    // write.
    return joinSteps([
      `${verb} v1/podtemplates/a?fieldManager=${pick('a', 'b', 'c')}${force} ${body}`,
      'settle',
    ]);
  };
  return { nextStep };
}
