import type { Scenario } from '../../contract.js';
import { anySchema, crdPrefix, crdsPath, thingsPath } from '../api/custom.js';
import { scriptedScenario, unscheduledPodSpec } from '../api/script.js';
import { manifestHeader } from './script-fragments.js';
import { registerWebhook, webhookScenario } from './webhooks.js';

const admissionApi = 'admissionregistration.k8s.io/v1';
const policyYaml = (resources: string, fields: string) =>
  `{${manifestHeader(admissionApi, 'ValidatingAdmissionPolicy', '$NS')}, spec: {${fields}, matchConstraints:
      {resourceRules: [{apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: [${resources}]}],
      objectSelector: {matchLabels: {checked: $NS}}}}}`;
const dryRunPolicy = (fields: string) =>
  `POST /apis/${admissionApi}/validatingadmissionpolicies?dryRun=All quiet ${policyYaml('secrets', fields)}`;
const passingValidation = "validations: [{expression: 'true'}]";
const variablesField = "variables: [{name: a, expression: '1'}]";
const acceptMetadata = 'accept:application/json;g=meta.k8s.io;v=v1;as=PartialObjectMetadata';
const localReviewsPath = 'authorization.k8s.io/v1/localsubjectaccessreviews';
const reviewSpec = 'spec: {user: ada, resourceAttributes: {namespace: $NS}}';
const eventYaml = `{${manifestHeader('events.k8s.io/v1', 'Event', 'a')}, eventTime: '2099-01-01T00:00:00.000000Z', note: a,
      reportingController: a.io/b, reportingInstance: a, action: A, reason: A, type: Normal,
      regarding: {kind: Pod, name: a, namespace: $NS}}`;

/**
 * Requests that few clients send. Each scenario runs on Kubernetes and on kubelab, and the results are
 * compared. Each script line is a step (see ../api/script.ts): `$NS` is the namespace, `settle` waits until
 * no object changes, and `quiet` omits a successful response's body. Thing is a custom resource for tests.
 */
export const rareScenarios: readonly Scenario[] = [
  scriptedScenario(
    'rare-policy-names',
    `
    ${dryRunPolicy("validations: [{expression: 'params.a == 1'}]")}
    ${dryRunPolicy("validations: [{expression: 'params.a == 1'}], paramKind: {apiVersion: v1, kind: Secret}")}
    ${dryRunPolicy("validations: [{expression: 'variables.a == 1'}]")}
    ${dryRunPolicy(`${variablesField}, validations: [{expression: 'variables.a == 1 && has(variables.a)'}]`)}
    ${dryRunPolicy(`${passingValidation}, variables: [{name: a, expression: variables.b}, {name: b, expression: '1'}]`)}
    ${dryRunPolicy(`${passingValidation}, ${variablesField}, matchConditions: [{name: a, expression: 'variables.a == 1'}]`)}
    ${dryRunPolicy(`validations: [{expression: 'true',
      messageExpression: 'authorizer.path("/").check("get").reason()'}]`)}
    create ${policyYaml('secrets, tokenreviews', "validations: [{expression: 'has(request.name)'}]")}
    create {${manifestHeader(admissionApi, 'ValidatingAdmissionPolicyBinding', '$NS')},
      spec: {policyName: $NS, validationActions: [Deny]}}
    settle
    settle
    POST v1/secrets {metadata: {name: a, labels: {checked: $NS}}}
    POST v1/secrets?dryRun=All quiet {metadata: {generateName: a-, labels: {checked: $NS}}}
    POST /apis/authentication.k8s.io/v1/tokenreviews {metadata: {labels: {checked: $NS}}, spec: {token: a}}
    DELETE v1/secrets
    DELETE v1/secrets/a`,
  ),
  webhookScenario(
    'rare-reviews',
    (review, session) => {
      session.record('review', review);
      return { allowed: false };
    },
    `
    POST ${localReviewsPath} {${reviewSpec}}
    POST /apis/authorization.k8s.io/v1/subjectaccessreviews {metadata: {namespace: a, uid: a}, ${reviewSpec}}
    POST /apis/authorization.k8s.io/v1/subjectaccessreviews {metadata: {name: a}}
    ${registerWebhook('Validating', 'operations: [CREATE], resources: [localsubjectaccessreviews]')}
    POST ${localReviewsPath} {${reviewSpec}}`,
  ),
  scriptedScenario(
    'rare-requests',
    `
    POST ${crdsPath} quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true, ${anySchema},
      subresources: {status: {}}}]}}
    condition customresourcedefinitions/things.$NS.io Established
    settle
    DELETE ${thingsPath}/a/status
    PUT ${thingsPath} {}
    MERGE ${thingsPath} {}
    GET ${thingsPath} ${acceptMetadata}
    GET apps/v1/deployments ${acceptMetadata}
    GET v1/serviceaccounts/default ${acceptMetadata}List
    DELETE ${crdsPath}/things.$NS.io quiet
    APPLY events.k8s.io/v1/events/a?fieldManager=a ${eventYaml}
    MERGE v1/events/a {count: 2}
    APPLY events.k8s.io/v1/events/a?fieldManager=a ${eventYaml}
    APPLY v1/events/a?fieldManager=b {${manifestHeader('v1', 'Event', 'a')}, message: b}
    POST batch/v1/jobs quiet {metadata: {name: a}, spec: {managedBy: a.io/b,
      template: {spec: {restartPolicy: Never, ${unscheduledPodSpec}}}}}
    MERGE batch/v1/jobs/a/status {status: {completedIndexes: '1'}}
    POST v1/pods quiet {metadata: {name: a}, spec: {${unscheduledPodSpec}}}
    MERGE v1/pods/a/status quiet {status: {phase: Running}}
    POST policy/v1/poddisruptionbudgets quiet {metadata: {name: a}, spec: {minAvailable: 1, selector: {},
      unhealthyPodEvictionPolicy: AlwaysAllow}}
    settle
    POST v1/pods/a/eviction {${manifestHeader('policy/v1', 'Eviction', 'a')}}`,
  ),
];
