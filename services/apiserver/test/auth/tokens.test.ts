// Tests bearer tokens. `whoami` creates a SelfSubjectReview with a token, so 201 means that the token was
// accepted.

import { createHmac } from 'node:crypto';
import {
  generateSigningKeyPem,
  readSigningKey,
  signLegacyToken,
  signToken,
  type TokenClaims,
} from '@kubelab/pki/tokens';
import t from 'tap';
import { eventually, startReadyServer } from '../harness.js';
import {
  createServiceAccount,
  requestToken,
  sendRequest,
  serviceAccountsPath,
  whoami,
} from './token-support.js';

t.test('tokens of service accounts', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const uid = await createServiceAccount(server, 'robot');

  t.test('TokenRequest returns a token for the account that is valid for this API', async (t) => {
    const createResponse = await call('POST', `${serviceAccountsPath}/robot/token`, {
      body: { spec: { expirationSeconds: 1200 } },
    });
    t.equal(createResponse.code, 201);
    t.match(createResponse.json, {
      kind: 'TokenRequest',
      apiVersion: 'authentication.k8s.io/v1',
      metadata: { name: 'robot', namespace: 'default' },
      spec: { audiences: ['https://kubernetes.default.svc.cluster.local'], expirationSeconds: 1200 },
    });
    const remainingMs = Date.parse(String(createResponse.at('status.expirationTimestamp'))) - Date.now();
    t.ok(remainingMs > 1_100_000 && remainingMs <= 1_200_000, `${remainingMs} ms`);
    const token = String(createResponse.at('status.token'));
    const claims: unknown = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
    t.match(claims, {
      iss: 'https://kubernetes.default.svc.cluster.local',
      sub: 'system:serviceaccount:default:robot',
      aud: ['https://kubernetes.default.svc.cluster.local'],
      'kubernetes.io': { namespace: 'default', serviceaccount: { name: 'robot', uid } },
      jti: /^[-0-9a-f]{36}$/,
    });
    const selfReview = await whoami(server, token);
    t.match(selfReview.at('status.userInfo'), {
      username: 'system:serviceaccount:default:robot',
      uid,
      groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
      extra: { 'authentication.kubernetes.io/credential-id': [/^JTI=/] },
    });
    t.equal(
      (await sendRequest(server, '/api/v1/pods', { token })).code,
      403,
      'authenticated, not authorized',
    );
  });

  t.test("invalid arguments get Kubernetes' error messages", async (t) => {
    const tryTokenRequest = async (spec: object, metadata: object = {}) => {
      const response = await call('POST', `${serviceAccountsPath}/robot/token`, { body: { metadata, spec } });
      return [response.code, response.at('message')];
    };
    const errorPrefix =
      'TokenRequest.authentication.k8s.io "" is invalid: spec.expirationSeconds: Invalid value';
    t.strictSame(await tryTokenRequest({ expirationSeconds: 599 }), [
      422,
      `${errorPrefix}: 599: may not specify a duration less than 10 minutes`,
    ]);
    t.strictSame(await tryTokenRequest({ expirationSeconds: 2 ** 32 + 1 }), [
      422,
      `${errorPrefix}: 4294967297: may not specify a duration larger than 2^32 seconds`,
    ]);
    t.equal((await tryTokenRequest({}, { name: 'other' }))[0], 422);
    t.equal((await tryTokenRequest({}, { namespace: 'other' }))[0], 422);
    const specBoundTo = (kind: string, name: string, overrides: object = {}) => ({
      boundObjectRef: { apiVersion: 'v1', kind, name, ...overrides },
    });
    t.strictSame(await tryTokenRequest(specBoundTo('Pod', 'absent')), [404, 'pods "absent" not found']);
    t.strictSame(await tryTokenRequest(specBoundTo('ConfigMap', 'x')), [
      400,
      'cannot bind token to object of type /v1, Kind=ConfigMap',
    ]);
    await call('POST', '/api/v1/namespaces/default/secrets', { body: { metadata: { name: 'here' } } });
    t.strictSame(await tryTokenRequest(specBoundTo('Secret', 'here', { uid: 'other' })), [
      409,
      'Operation cannot be fulfilled on Secret "here": the UID in the bound object reference (other) does not match ' +
        'the UID in record. The object might have been deleted and then recreated',
    ]);
    t.equal((await call('POST', `${serviceAccountsPath}/absent/token`, { body: { spec: {} } })).code, 404);
    t.equal((await call('GET', `${serviceAccountsPath}/robot/token`)).code, 405);
  });

  t.test('a pod-bound token becomes invalid when the pod is deleted', async (t) => {
    const podsPath = '/api/v1/namespaces/default/pods';
    const spec = { serviceAccountName: 'robot', containers: [{ name: 'c', image: 'nginx' }] };
    const createPod = async () => {
      const createResponse = await call('POST', podsPath, { body: { metadata: { name: 'p' }, spec } });
      return String(createResponse.at('metadata.uid'));
    };
    const podUid = await createPod();
    await call('POST', '/api/v1/nodes', { body: { metadata: { name: 'n' } } });
    await call('POST', `${podsPath}/p/binding`, { body: { target: { kind: 'Node', name: 'n' } } });
    const token = await requestToken(server, 'robot', {
      // 3607 seconds is the lifetime of the token that admission adds to pods. The apiserver extends such
      // tokens to one year.
      expirationSeconds: 3607,
      boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: podUid },
    });
    t.match((await whoami(server, token)).at('status.userInfo.extra'), {
      'authentication.kubernetes.io/pod-name': ['p'],
      'authentication.kubernetes.io/pod-uid': [podUid],
      'authentication.kubernetes.io/node-name': ['n'],
    });
    const claims = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
    t.equal(
      claims.exp - claims.iat,
      365 * 86_400,
      'the lifetime is extended for clients that never reload it',
    );
    t.equal(claims['kubernetes.io'].warnafter - claims.iat, 3607);
    await createServiceAccount(server, 'second');
    const wrongAccountResponse = await call('POST', `${serviceAccountsPath}/second/token`, {
      body: { spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'p' } } },
    });
    t.equal(
      wrongAccountResponse.at('message'),
      'cannot bind token for serviceaccount "second" to pod running with different serviceaccount name.',
    );
    await call('DELETE', `${podsPath}/p`, { query: { gracePeriodSeconds: '0' } });
    await eventually('the pod is gone', async () => (await whoami(server, token)).code === 401);
    await createPod();
    t.equal((await whoami(server, token)).code, 401, 'a new pod of that name does not revive the token');
  });

  t.test('a token becomes invalid when its Secret, Node or ServiceAccount is deleted', async (t) => {
    await createServiceAccount(server, 'passing');
    await call('POST', '/api/v1/namespaces/default/secrets', { body: { metadata: { name: 'leash' } } });
    await call('POST', '/api/v1/nodes', { body: { metadata: { name: 'short' } } });
    const requestBoundToken = (kind: string, name: string) =>
      requestToken(server, 'passing', { boundObjectRef: { apiVersion: 'v1', kind, name } });
    const [secretToken, nodeToken, unboundToken] = [
      await requestBoundToken('Secret', 'leash'),
      await requestBoundToken('Node', 'short'),
      await requestToken(server, 'passing'),
    ];
    for (const token of [secretToken, nodeToken, unboundToken])
      t.equal((await whoami(server, token)).code, 201);
    await call('DELETE', '/api/v1/namespaces/default/secrets/leash');
    await eventually('the secret is gone', async () => (await whoami(server, secretToken)).code === 401);
    await call('DELETE', '/api/v1/nodes/short');
    await eventually('the node is gone', async () => (await whoami(server, nodeToken)).code === 401);
    await call('DELETE', `${serviceAccountsPath}/passing`);
    await eventually('the account is gone', async () => (await whoami(server, unboundToken)).code === 401);
    await createServiceAccount(server, 'passing');
    t.equal((await whoami(server, unboundToken)).code, 401, 'a new account does not revive the token');
  });

  t.test('expired, forged and malformed tokens are rejected', async (t) => {
    const { signingKey } = server.tokens.keys;
    const nowSeconds = Math.floor(Date.now() / 1000);
    const claims: TokenClaims = {
      namespace: 'default',
      serviceAccount: { name: 'robot', uid },
      audiences: server.tokens.audiences,
      issuedAt: nowSeconds - 100,
      expires: nowSeconds + 600,
      id: 'x',
    };
    const signWith = (
      overrides: Partial<TokenClaims> = {},
      key = signingKey,
      issuer = server.tokens.issuer,
    ) => signToken(key, issuer, { ...claims, ...overrides });
    const validToken = signWith();
    t.equal((await whoami(server, validToken)).code, 201);
    for (const skewed of [{ issuedAt: nowSeconds + 59 }, { expires: nowSeconds - 1 }])
      t.equal((await whoami(server, signWith(skewed))).code, 201, 'clocks may differ by a minute');
    const [jwtHeader = '', jwtPayload = '', signature = ''] = validToken.split('.');
    const base64url = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
    const publicPem = String(signingKey.publicKey.export({ type: 'spki', format: 'pem' }));
    const hmacInput = `${base64url({ alg: 'HS256', kid: signingKey.kid })}.${jwtPayload}`;
    const hmac = createHmac('sha256', publicPem).update(hmacInput).digest('base64url');
    const forgedPayload = base64url({
      ...JSON.parse(Buffer.from(jwtPayload, 'base64url').toString()),
      sub: 'root',
    });
    const invalidTokens: readonly (readonly [string, string])[] = [
      ['expired', signWith({ expires: nowSeconds - 61 })],
      ['not valid yet', signWith({ issuedAt: nowSeconds + 300 })],
      ['for another audience', signWith({ audiences: ['vault'] })],
      ['without an audience', signWith({ audiences: [] })],
      ['from another issuer', signWith({}, signingKey, 'https://elsewhere.example.com')],
      ['signed with another key', signWith({}, readSigningKey(generateSigningKeyPem()))],
      ['for an unknown account', signWith({ serviceAccount: { name: 'ghost', uid } })],
      ['with the wrong account uid', signWith({ serviceAccount: { name: 'robot', uid: 'other' } })],
      ['unsigned', `${jwtHeader}.${jwtPayload}.`],
      ['without an algorithm', `${base64url({ alg: 'none' })}.${jwtPayload}.`],
      ['signed with the public key', `${hmacInput}.${hmac}`],
      ['with other claims', `${jwtHeader}.${forgedPayload}.${signature}`],
      ['cut off', validToken.slice(0, -8)],
      ['with four parts', `${validToken}.x`],
      ['no JSON', `a.b.c`],
      ['very long', `${validToken}${'A'.repeat(12_000)}`],
      ['not a JWT', 'let-me-in'],
    ];
    for (const [title, token] of invalidTokens) {
      const response = await whoami(server, token);
      t.equal(response.code, 401, title);
      t.equal(response.at('message'), 'Unauthorized', title);
      t.equal(response.at('reason'), 'Unauthorized', title);
    }
  });

  t.test('TokenReview returns the user and the audiences of a token, or the error', async (t) => {
    const reviewToken = async (spec: object) => {
      const response = await call('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { body: { spec } });
      return { code: response.code, status: response.at('status'), message: response.at('message') };
    };
    const token = await requestToken(server, 'robot');
    const { code, status } = await reviewToken({ token });
    t.equal(code, 201);
    t.match(status, {
      authenticated: true,
      user: { username: 'system:serviceaccount:default:robot', uid },
      audiences: server.tokens.audiences,
    });
    const vaultToken = await requestToken(server, 'robot', { audiences: ['vault', 'db'] });
    t.equal((await whoami(server, vaultToken)).code, 401, 'the token is for other audiences');
    t.match((await reviewToken({ token: vaultToken, audiences: ['db', 'x'] })).status, {
      authenticated: true,
      audiences: ['db'],
    });
    t.strictSame((await reviewToken({ token: vaultToken })).status, {
      user: {},
      error:
        '[invalid bearer token, token audiences ["vault" "db"] is invalid for the target audiences ' +
        '["https://kubernetes.default.svc.cluster.local"]]',
    });
    t.strictSame((await reviewToken({ token: 'nonsense' })).status, {
      user: {},
      error: 'invalid bearer token',
    });
    t.equal((await reviewToken({})).code, 400);
  });

  t.test('a token from a Secret is valid as long as the Secret contains it', async (t) => {
    const legacyUid = await createServiceAccount(server, 'old');
    const secretsPath = '/api/v1/namespaces/default/secrets';
    const serviceAccount = { name: 'old', uid: legacyUid };
    const token = signLegacyToken(server.tokens.keys.signingKey, {
      namespace: 'default',
      secretName: 'old-token',
      serviceAccount,
    });
    t.equal((await whoami(server, token)).code, 401, 'no such Secret');
    await call('POST', secretsPath, {
      body: {
        metadata: { name: 'old-token', annotations: { 'kubernetes.io/service-account.name': 'old' } },
        type: 'kubernetes.io/service-account-token',
        data: { token: Buffer.from(token).toString('base64') },
      },
    });
    const selfReview = await whoami(server, token);
    t.match(selfReview.at('status.userInfo'), {
      username: 'system:serviceaccount:default:old',
      uid: legacyUid,
    });
    await call('PATCH', `${secretsPath}/old-token`, {
      headers: { 'content-type': 'application/merge-patch+json' },
      body: { data: { token: Buffer.from('another').toString('base64') } },
    });
    await eventually('the old token is rejected', async () => (await whoami(server, token)).code === 401);
  });

  t.test('a bootstrap token is a Secret in kube-system', async (t) => {
    const secretsPath = '/api/v1/namespaces/kube-system/secrets';
    const createBootstrapToken = (id: string, overrides: Record<string, string> = {}) =>
      call('POST', secretsPath, {
        body: {
          metadata: { name: `bootstrap-token-${id}` },
          type: 'bootstrap.kubernetes.io/token',
          stringData: {
            'token-id': id,
            'token-secret': '0123456789abcdef',
            'usage-bootstrap-authentication': 'true',
            ...overrides,
          },
        },
      });
    await createBootstrapToken('abc001', { 'auth-extra-groups': 'system:bootstrappers:workers' });
    await createBootstrapToken('abc002', { expiration: '2020-01-01T00:00:00Z' });
    await createBootstrapToken('abc003', { 'usage-bootstrap-authentication': 'false' });
    await createBootstrapToken('abc004', { 'auth-extra-groups': 'system:masters' });
    const authenticateAs = (id: string, secret = '0123456789abcdef') => whoami(server, `${id}.${secret}`);
    t.strictSame((await authenticateAs('abc001')).at('status.userInfo'), {
      username: 'system:bootstrap:abc001',
      groups: ['system:bootstrappers', 'system:bootstrappers:workers', 'system:authenticated'],
    });
    t.equal((await authenticateAs('abc001', '0123456789abcdee')).code, 401);
    const reviewFor = (...audiences: string[]) =>
      call('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
        body: { spec: { token: 'abc001.0123456789abcdef', audiences } },
      });
    const { audiences } = server.tokens;
    t.strictSame((await reviewFor('vault')).at('status'), { user: {}, error: 'invalid bearer token' });
    t.strictSame((await reviewFor('vault', ...audiences)).at('status.audiences'), audiences);
    for (const id of ['abc002', 'abc003', 'abc004', 'abc005'])
      t.equal((await authenticateAs(id)).code, 401, id);
  });

  t.test('OIDC discovery publishes the keys that verify tokens', async (t) => {
    const token = await requestToken(server, 'robot');
    const configuration = await sendRequest(server, '/.well-known/openid-configuration', { token });
    t.equal(configuration.code, 200);
    t.equal(configuration.at('issuer'), 'https://kubernetes.default.svc.cluster.local');
    const { port } = server.apiserver.secureAddress;
    t.equal(configuration.at('jwks_uri'), `https://127.0.0.1:${port}/openid/v1/jwks`);
    const keysUriFor = async (host: string) =>
      (await server.call('GET', '/.well-known/openid-configuration', { headers: { host } })).at('jwks_uri');
    t.equal(await keysUriFor('kubernetes.default.svc'), 'https://kubernetes.default.svc/openid/v1/jwks');
    t.equal(await keysUriFor('a/b'), 'https://127.0.0.1:6443/openid/v1/jwks');
    t.strictSame(configuration.at('id_token_signing_alg_values_supported'), ['ES256']);
    const keys = await sendRequest(server, '/openid/v1/jwks', { token });
    const { kid } = JSON.parse(Buffer.from(token.split('.')[0] ?? '', 'base64url').toString());
    t.match(keys.at('keys.0'), { use: 'sig', kty: 'EC', crv: 'P-256', alg: 'ES256', kid });
    t.equal((await sendRequest(server, '/openid/v1/jwks')).code, 403, 'anonymous users are refused');
  });

  t.test('requests without credentials are anonymous', async (t) => {
    const headers = { authorization: 'Basic YTpi' };
    const version = await sendRequest(server, '/version', { headers });
    t.equal(version.code, 200, 'Basic authentication is treated as anonymous');
    const response = await sendRequest(server, '/api/v1/pods');
    t.equal(response.code, 403);
    t.match(response.at('message'), /User "system:anonymous" cannot list resource "pods"/);
  });
});
