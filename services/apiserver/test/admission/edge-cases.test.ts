import { parseDocuments } from '@kubelab/api';
import t from 'tap';
import type { UserInfo } from '../../src/index.js';
import { admin, eventually, startReadyServer } from '../harness.js';

/** Admission edge cases. The expected responses come from Kubernetes 1.34.3. */

const server = await startReadyServer();
t.teardown(() => server.stop());
const namespacePath = '/api/v1/namespaces/default';
const admissionApiPath = '/apis/admissionregistration.k8s.io/v1';

/**
 * Sends a request and returns one string: the status code, any warnings, and the error message or response
 * body. `fields` is the request body as flow-style YAML without the outer braces. A path that ends in "?dry"
 * makes the request a dry run.
 */
async function send(
  method: 'POST' | 'PATCH' | 'DELETE',
  target: string,
  fields = '',
  user: UserInfo = admin,
): Promise<string> {
  const [path = '', dryRunSuffix] = target.split('?');
  const [body] = parseDocuments(`{${fields.replace(/\s+/g, ' ')}}`);
  const headers = {
    'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
  };
  const response = await server.call(method, path, {
    body,
    headers,
    user,
    query: dryRunSuffix ? { dryRun: 'All' } : {},
  });
  return `${response.code} ${response.headers.warning ?? ''}${response.at('message') ?? response.text}`;
}

async function create(path: string, fields: string): Promise<void> {
  const response = await send('POST', path, fields);
  if (!response.startsWith('201')) throw new Error(response);
}

/** Retries until the response contains `expected`, because admission reads from caches that may be stale. */
const waitForResponse = (expected: string, request: () => Promise<string>) =>
  eventually(expected, async () => (await request()).includes(expected));
const podYaml = (spec: string, metadata = 'name: a') =>
  `metadata: {${metadata}}, spec: {containers: [{name: c, image: i}], ${spec}}`;
const dryRunPod = (spec: string, metadata?: string) =>
  send('POST', `${namespacePath}/pods?dry`, podYaml(spec, metadata));
const mirrorPodMetadata = 'name: static, annotations: {kubernetes.io/config.mirror: a}';

t.test('built-in PriorityClasses and FlowSchemas are protected', async (t) => {
  t.match(
    await send('DELETE', '/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical'),
    /^403 .* cannot be deleted/,
  );
  const flowSchemaPath = '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/catch-all';
  await waitForResponse('must equal the fixed value', () =>
    send('PATCH', flowSchemaPath, 'spec: {matchingPrecedence: 5}'),
  );
});

t.test('the newest default IngressClass is used, and the name breaks a tie', async () => {
  const networkingPath = '/apis/networking.k8s.io/v1';
  const ingress = 'metadata: {name: a}, spec: {defaultBackend: {service: {name: a, port: {number: 1}}}}';
  for (const name of ['b', 'a']) {
    const defaultClassMetadata = `name: ${name}, annotations: {ingressclass.kubernetes.io/is-default-class: 'true'}`;
    await create(
      `${networkingPath}/ingressclasses`,
      `metadata: {${defaultClassMetadata}}, spec: {controller: a.io/b}`,
    );
    await waitForResponse(`"ingressClassName":"${name}"`, () =>
      send('POST', `${networkingPath}/namespaces/default/ingresses?dry`, ingress),
    );
  }
});

t.test('a RuntimeClass compares overheads by value, and drops redundant tolerations', async (t) => {
  await create(
    '/apis/node.k8s.io/v1/runtimeclasses',
    'metadata: {name: a}, handler: a, overhead: {podFixed: {memory: 1Ki}}, scheduling: {tolerations: [{operator: Exists}]}',
  );
  t.match(
    await dryRunPod('runtimeClassName: a, overhead: {memory: 1024}, tolerations: [{key: a}]'),
    '"tolerations":[{"operator":"Exists"}]',
  );
  t.match(await dryRunPod('runtimeClassName: a, overhead: {memory: 1}'), "Overhead doesn't match");
});

t.test('enforce-mountable-secrets also applies to init and ephemeral containers', async (t) => {
  await create(
    `${namespacePath}/serviceaccounts`,
    "metadata: {name: a, annotations: {kubernetes.io/enforce-mountable-secrets: 'True'}}",
  );
  const containersYaml = '[{name: e, image: i, envFrom: [{secretRef: {name: a}}]}]';
  t.match(
    await dryRunPod(`serviceAccountName: a, initContainers: ${containersYaml}`),
    'init container e with envFrom',
  );
  await create(`${namespacePath}/pods`, podYaml('serviceAccountName: a', 'name: b'));
  t.match(
    await send(
      'PATCH',
      `${namespacePath}/pods/b/ephemeralcontainers`,
      `spec: {ephemeralContainers: ${containersYaml}}`,
    ),
    /^500 ephemeral container e/,
  );
  t.match(
    await dryRunPod(
      'volumes: [{name: v, csi: {driver: a, nodePublishSecretRef: {name: a}}}]',
      mirrorPodMetadata,
    ),
    'may not reference secrets',
  );
});

t.test('subresources reject input that would have no effect', async (t) => {
  await create(`${namespacePath}/pods`, podYaml('nodeName: a', mirrorPodMetadata));
  const mirrorPodPath = `${namespacePath}/pods/static`;
  t.match(await send('PATCH', `${mirrorPodPath}/resize`), 'static pods cannot be resized');
  t.match(
    await send('PATCH', `${mirrorPodPath}/resize`, 'spec: {containers: [{name: d}]}'),
    'renamed or reordered',
  );
  t.match(await send('PATCH', `${mirrorPodPath}/ephemeralcontainers`), 'static pods do not support');
  t.match(await send('POST', `${mirrorPodPath}/eviction`), /^400/);
  t.match(
    await send(
      'POST',
      `${mirrorPodPath}/eviction`,
      'metadata: {name: static}, deleteOptions: {dryRun: [all]}',
    ),
    /^422/,
  );
  t.match(
    await send('POST', `${namespacePath}/serviceaccounts/default/token`, 'metadata: {uid: a}, spec: {}'),
    /^409/,
  );
});

t.test('a LimitRange counts sidecars, and does not block the deletion of a PVC', async (t) => {
  const claimsPath = `${namespacePath}/persistentvolumeclaims`;
  await create(
    claimsPath,
    'metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2}}}',
  );
  await create(
    `${namespacePath}/limitranges`,
    `metadata: {name: a}, spec: {limits: [{type: Container, default: {cpu: 2}}, {type: Pod, max: {cpu: 3}},
      {type: PersistentVolumeClaim, max: {storage: 1}}]}`,
  );
  await waitForResponse('but limit is 4', () =>
    dryRunPod('initContainers: [{name: s, image: i, restartPolicy: Always}]'),
  );
  await send('DELETE', `${claimsPath}/a`);
  t.match(await send('PATCH', `${claimsPath}/a`, 'metadata: {finalizers: null}'), /^200/);
});

t.test('a TLS Secret with a mismatched key pair gets a warning', async (t) => {
  const { admin: adminIdentity, reader: readerIdentity } = server.identities;
  const createTlsSecret = (certificate = '', key = '') =>
    send(
      'POST',
      `${namespacePath}/secrets?dry`,
      `metadata: {name: a}, type: kubernetes.io/tls, data: {tls.crt: ${btoa(certificate)}, tls.key: ${btoa(key)}}`,
    );
  t.match(await createTlsSecret(adminIdentity?.certPem, adminIdentity?.keyPem), /^201 {/);
  t.match(
    await createTlsSecret(adminIdentity?.keyPem, adminIdentity?.certPem),
    'PEM inputs may have been switched',
  );
  t.match(
    await createTlsSecret(adminIdentity?.certPem, readerIdentity?.keyPem),
    'private key does not match public key',
  );
});

t.test('the selectors of access reviews are checked', async (t) => {
  const reviewAccess = (selector: string) =>
    send(
      'POST',
      '/apis/authorization.k8s.io/v1/subjectaccessreviews',
      `spec: {user: a, resourceAttributes: {${selector}}}`,
    );
  t.match(await reviewAccess('labelSelector: {}'), 'requirements or rawSelector is required');
  t.match(await reviewAccess('fieldSelector: {rawSelector: a}'), 'fieldSelector ignored due to parse error');
});

t.test(
  "a policy's author needs read access to its params, and missing params deny even with Warn",
  async (t) => {
    const [rbacPath, ada] = ['/apis/rbac.authorization.k8s.io/v1', { name: 'ada', groups: [] }];
    await create(
      `${rbacPath}/clusterroles`,
      "metadata: {name: a}, rules: [{apiGroups: ['*'], resources: ['*'], verbs: [create]}]",
    );
    await create(
      `${rbacPath}/clusterrolebindings`,
      'metadata: {name: a}, roleRef: {kind: ClusterRole, name: a}, subjects: [{kind: User, name: ada}]',
    );
    const policy = `metadata: {name: a}, spec: {paramKind: {apiVersion: v1, kind: Secret}, validations: [{expression: 'true'}],
    matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], resources: [configmaps], operations: [CREATE]}]}}`;
    const binding =
      'metadata: {name: a}, spec: {policyName: a, validationActions: [Warn], paramRef: {name: a, parameterNotFoundAction: Deny}}';
    const [policiesPath, bindingsPath] = [
      `${admissionApiPath}/validatingadmissionpolicies`,
      `${admissionApiPath}/validatingadmissionpolicybindings`,
    ];
    await waitForResponse('must have "get" permission', () => send('POST', policiesPath, policy, ada));
    await create(policiesPath, policy);
    t.match(await send('POST', bindingsPath, binding, ada), 'on the object referenced by paramRef');
    await create(bindingsPath, binding);
    await waitForResponse('denied request: failed to configure binding', () =>
      send('POST', `${namespacePath}/configmaps?dry`, 'metadata: {name: a}'),
    );
  },
);

t.test('a new policy may use only the parameters and variables that it declares', async (t) => {
  const rule = "{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [secrets]}";
  const dryRunPolicy = (expression: string, fields = '') =>
    send(
      'POST',
      `${admissionApiPath}/validatingadmissionpolicies?dry`,
      `metadata: {name: names}, spec: {matchConstraints: {resourceRules: [${rule}]},
      validations: [{expression: '${expression} == 1'}], ${fields}}`,
    );
  const variables = "variables: [{name: a, expression: '1'}]";
  t.match(await dryRunPolicy('params.a'), /^422 .*undeclared reference to 'params'/);
  t.match(await dryRunPolicy('variables.a'), /^422 .*undeclared reference to 'variables'/);
  t.match(await dryRunPolicy('variables.b', variables), /^422 .*undefined field 'b'/);
  t.match(await dryRunPolicy('variables.a', variables), /^201/);
});

t.test('an access review with a name is rejected, and its uid is dropped', async (t) => {
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const spec = 'spec: {resourceAttributes: {verb: get}}';
  t.match(await send('POST', path, `metadata: {name: a}, ${spec}`), /^422 .*must be empty/);
  t.match(await send('POST', path, `metadata: {uid: a, labels: {}}, ${spec}`), /^201 (?!.*"uid")/);
});
