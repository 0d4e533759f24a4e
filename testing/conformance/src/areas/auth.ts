// Conformance checks for service accounts, tokens, CSRs and access reviews. Each check receives a `Lab`: an
// API client with a separate namespace, named `lab.id`.

import { createPublicKey, type JsonWebKey, verify } from 'node:crypto';
import { propertiesOf } from '@kubelab/world/helpers';
import type { ApiObject } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, formatValue, including } from '../match.js';
import { createUnscheduledPod, exec, runInPod, startPod, untilRunning } from '../pods.js';
import { testCondition } from '../verbs.js';

const check = checkFactoryFor('auth');
const needs = ['nodes'] as const;
const tokenFolder = '/var/run/secrets/kubernetes.io/serviceaccount';

/** A base64-encoded CSR for `CN=lab`. The checks do not need its private key. */
const certificateRequest =
  'LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlISk1IQUNBUUF3RGpFTU1Bb0dBMVVFQXd3RGJHRmlNRmt3RXdZSEtvWkl6ajBDQVFZSUtvWkl6ajBEQVFjRApRZ0FFOVlvT1duNjNDMEVpa2RRQ1BSM2E1Y0tGTTBzeEt5MmQrditsR0FHMjdTK0Q4eEhwR0hrZU5yZXdSSC9TCnQ4VG5mK1NxenlCaDdtUjkvYXVIbE96a2RLQUFNQW9HQ0NxR1NNNDlCQU1DQTBrQU1FWUNJUUQ4SGQrZ1h3UkYKL2o0NWlYWmVlQkNQdmFvakNBcEY1OWtOZjVyV0JqdmxVUUloQU5SaWNESktNM1lrTFVFT3VSUlBBaTdpY3NLUgpYMjZ0UFdtZnZheklXQ2JBCi0tLS0tRU5EIENFUlRJRklDQVRFIFJFUVVFU1QtLS0tLQo=';

async function requestToken(lab: Lab, spec: object = {}): Promise<string> {
  const { apiVersion, kind } = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest' };
  await lab.untilMatches('serviceaccounts', 'default', {});
  const path = lab.path('serviceaccounts', 'default', { sub: 'token' });
  return String(
    fieldAt(await lab.request('POST', path, { body: { apiVersion, kind, spec } }), 'status.token'),
  );
}

/** Decodes a JWT's header (index 0) or claims (index 1). */
function decodeJwtPart(token: string, index: number): unknown {
  return JSON.parse(Buffer.from(token.split('.')[index] ?? '', 'base64url').toString());
}

async function postReview(lab: Lab, group: string, plural: string, body: object): Promise<unknown> {
  return lab.request('POST', `/apis/${group}.k8s.io/v1/${plural}`, { body });
}

function withCondition(type: string) {
  return (current: ApiObject) => ({
    ...current,
    status: { ...propertiesOf(current.status), conditions: [{ ...testCondition, type }] },
  });
}

async function checkCsrSubresources(lab: Lab): Promise<void> {
  const plural = 'certificatesigningrequests';
  const spec = { request: certificateRequest, signerName: 'example.com/lab', usages: ['digital signature'] };
  const watch = await lab.watch(plural, { labelSelector: `lab=${lab.id}` });
  await lab.create(plural, { metadata: { labels: { lab: lab.id } }, spec });
  await watch.until({ type: 'ADDED' });
  const withAnnotation = (value: string) => ({ metadata: { annotations: { lab: value } } });
  expect(await lab.patch(plural, lab.id, withAnnotation('patched')), withAnnotation('patched'));
  // Approves last: the patches replace all conditions, which is forbidden once the request is approved.
  for (const sub of ['status', 'approval']) {
    expect(await lab.read(plural, lab.id, { sub }), { metadata: { name: lab.id } }, `GET of /${sub}`);
    const type = sub === 'approval' ? 'ApprovalPatch' : 'StatusPatch';
    const status = { conditions: [{ ...testCondition, type }] };
    const change = { ...withAnnotation(sub), status };
    expect(await lab.patch(plural, lab.id, change, { sub }), withAnnotation(sub), `PATCH of /${sub}`);
    const expectedStatus = { status: { conditions: including({ type }) } };
    expect(await lab.read(plural, lab.id), expectedStatus, `after PATCH of /${sub}`);
    const putConditionType = sub === 'approval' ? 'Approved' : 'StatusUpdate';
    const response = await lab.replace(plural, lab.id, withCondition(putConditionType), { sub });
    expect(response, { status: { conditions: including({ type: putConditionType }) } }, `PUT of /${sub}`);
  }
  await lab.removeByLabel(plural, `lab=${lab.id}`);
  await watch.until({ type: 'DELETED' });
}

/**
 * Whether the token is mounted, for each combination of automountServiceAccountToken on the ServiceAccount
 * and on the pod.
 */
const automountCases = [undefined, true, false].flatMap((account) =>
  [undefined, true, false].map((pod) => ({ account, pod, isMounted: pod ?? account ?? true })),
);

export const authChecks: readonly ConformanceCheck[] = [
  check('certificate requests take approvals and status', checkCsrSubresources),
  check('the keys of tokens are published', async (lab) => {
    const token = await requestToken(lab);
    const headers = { Authorization: `Bearer ${token}` };
    const configuration = await lab.request('GET', '/.well-known/openid-configuration');
    expect(configuration, { issuer: fieldAt(decodeJwtPart(token, 1), 'iss'), jwks_uri: /^https:/ });
    const keys = fieldAt(
      await lab.request('GET', new URL(String(fieldAt(configuration, 'jwks_uri'))).pathname, { headers }),
      'keys',
    );
    const { kid, alg } = decodeJwtPart(token, 0) as { kid: string; alg: string };
    const jwk = (keys as (JsonWebKey & { kid: string })[]).find((candidate) => candidate.kid === kid);
    if (jwk === undefined) throw new Error(`no key ${kid} in ${formatValue(keys)}`);
    const [jwtHeader, body, signature = ''] = token.split('.');
    const key = { key: createPublicKey({ key: jwk, format: 'jwk' }), dsaEncoding: 'ieee-p1363' as const };
    const isValid = verify(
      `sha${alg.slice(2)}`,
      Buffer.from(`${jwtHeader}.${body}`),
      key,
      Buffer.from(signature, 'base64url'),
    );
    expect(isValid, true, 'the signature');
  }),
  check('pods can do without a token', async (lab) => {
    for (const [index, { account, pod, isMounted }] of automountCases.entries()) {
      const name = `account-${index}`;
      const automountField = (automountServiceAccountToken?: boolean) =>
        automountServiceAccountToken === undefined ? {} : { automountServiceAccountToken };
      await lab.create('serviceaccounts', { metadata: { name }, ...automountField(account) });
      const createdPod = await createUnscheduledPod(lab, {
        name,
        spec: { serviceAccountName: name, ...automountField(pod) },
      });
      const hasToken = JSON.stringify(fieldAt(createdPod, 'spec.containers.0.volumeMounts') ?? []).includes(
        tokenFolder,
      );
      expect(hasToken, isMounted, `account ${account}, pod ${pod}`);
    }
  }),
  check('a token is authenticated by a TokenReview', async (lab) => {
    const tokenReview = await postReview(lab, 'authentication', 'tokenreviews', {
      spec: { token: await requestToken(lab) },
    });
    const username = `system:serviceaccount:${lab.id}:default`;
    expect(tokenReview, { status: { authenticated: true, user: { username } } });
  }),
  check("every namespace has the cluster's certificate, and gets it back", async (lab) => {
    const name = 'kube-root-ca.crt';
    const hasCertificate = {
      data: (data: object) => /BEGIN CERT/.test(String(propertiesOf(data)['ca.crt'])),
    };
    const { metadata } = await lab.untilMatches('configmaps', name, hasCertificate);
    await lab.remove('configmaps', name);
    await lab.untilMatches('configmaps', name, { metadata: { uid: (uid: string) => uid !== metadata.uid } });
    await lab.patch('configmaps', name, { data: { 'ca.crt': 'spoiled' } });
    await lab.untilMatches('configmaps', name, hasCertificate);
  }),
  check(
    'containers have the token, the certificate and the namespace',
    async (lab) => {
      await startPod(lab);
      await untilRunning(lab);
      const readMountedFile = async (file: string) =>
        (await exec(lab, ['cat', `${tokenFolder}/${file}`])).out;
      expect(await readMountedFile('namespace'), lab.id);
      expect(await readMountedFile('ca.crt'), /BEGIN CERTIFICATE/);
      expect(decodeJwtPart(await readMountedFile('token'), 1), {
        sub: `system:serviceaccount:${lab.id}:default`,
      });
    },
    { needs },
  ),
  check(
    'a projected token is for its audience',
    async (lab) => {
      const source = { serviceAccountToken: { audience: 'lab', path: 'token', expirationSeconds: 3_600 } };
      const volumes = [{ name: 'token', projected: { sources: [source] } }];
      const volumeMounts = [{ name: 'token', mountPath: '/lab' }];
      const token = await runInPod(lab, ['cat', '/lab/token'], {
        container: { volumeMounts },
        spec: { volumes },
      });
      expect(decodeJwtPart(token, 1), { aud: ['lab'] });
    },
    { needs },
  ),
  check('reviews of access agree with what happens', async (lab) => {
    const user = `system:serviceaccount:${lab.id}:default`;
    const groups = ['system:serviceaccounts', `system:serviceaccounts:${lab.id}`, 'system:authenticated'];
    const subjects = [{ kind: 'ServiceAccount', name: 'default', namespace: lab.id }];
    await lab.create('roles', {
      metadata: { name: 'reads' },
      rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['list'] }],
    });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'reads' };
    await lab.create('rolebindings', { metadata: { name: 'reads' }, subjects, roleRef });
    for (const [resource, isAllowed] of [
      ['configmaps', true],
      ['secrets', false],
    ] as const) {
      const resourceAttributes = { verb: 'list', resource, namespace: lab.id };
      const body = { metadata: { namespace: lab.id }, spec: { user, groups, resourceAttributes } };
      const expectedReview = { status: { allowed: isAllowed || absent } };
      const isExpected = (value: unknown) => Boolean(fieldAt(value, 'status.allowed')) === isAllowed;
      const path = `/apis/authorization.k8s.io/v1/namespaces/${lab.id}/localsubjectaccessreviews`;
      await lab.retryUntilNoProblem(async () => {
        const clusterReview = await postReview(lab, 'authorization', 'subjectaccessreviews', {
          spec: body.spec,
        });
        const localReview = await lab.request('POST', path, { body });
        return isExpected(clusterReview) && isExpected(localReview)
          ? undefined
          : `${resource}: not ${formatValue(expectedReview)}`;
      }, 'the reviews');
      const headers = { 'Impersonate-User': user };
      const { code } = await lab.rawRequest('GET', lab.path(resource), { headers });
      expect(code, isAllowed ? 200 : 403, `a list of ${resource}`);
    }
  }),
];
