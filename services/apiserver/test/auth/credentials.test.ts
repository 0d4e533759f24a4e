import { generateKeyPairSync } from 'node:crypto';
import { generateSigningKeyPem, parseServiceAccountKeys } from '@kubelab/pki/tokens';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { anonymousUser, authenticate, bearerToken, type Credentials } from '../../src/auth/authenticate.js';
import { defaultTokenConfig } from '../../src/auth/tokens/index.js';
import { readStaticTokens } from '../../src/auth/tokens/static-tokens.js';
import type { ApiCall } from '../../src/request/contract.js';
import { WriteTraceSampler } from '../../src/request/write-trace-sampler.js';
import { serveHttps } from '../../src/transport/https.adapter.js';
import { startReadyServer } from '../harness.js';
import { openTestStore } from '../test-store.js';
import { createServiceAccount, requestToken, sendRequest, whoami } from './token-support.js';

t.test('after a key rotation, an apiserver still accepts tokens signed with the previous key', async (t) => {
  const store = await openTestStore(createRealWorld({ host: 'test' }));
  const oldKeyServer = await startReadyServer(store, 'apiserver-0');
  t.teardown(() => oldKeyServer.stop());
  const keyPem = generateSigningKeyPem();
  const previousPublicKey = String(
    oldKeyServer.tokens.keys.signingKey.publicKey.export({ type: 'spki', format: 'pem' }),
  );
  const rotatedConfig = { ...oldKeyServer.tokens, keys: parseServiceAccountKeys(keyPem, previousPublicKey) };
  const newKeyServer = await startReadyServer(store, 'apiserver-1', rotatedConfig);
  t.teardown(() => newKeyServer.stop());
  await createServiceAccount(oldKeyServer, 'robot');
  const [oldKeyToken, newKeyToken] = [
    await requestToken(oldKeyServer, 'robot'),
    await requestToken(newKeyServer, 'robot'),
  ];
  // `whoami` creates a SelfSubjectReview, so 201 means that the token was accepted.
  t.equal((await whoami(newKeyServer, oldKeyToken)).code, 201, 'a token of the previous key is accepted');
  t.equal((await whoami(newKeyServer, newKeyToken)).code, 201);
  t.equal((await whoami(oldKeyServer, newKeyToken)).code, 401, 'an apiserver without the new key rejects it');
});

t.test('a cluster may use RSA keys', async (t) => {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = String(privateKey.export({ type: 'pkcs1', format: 'pem' }));
  const server = await startReadyServer(undefined, undefined, {
    ...defaultTokenConfig(),
    keys: parseServiceAccountKeys(pem, ''),
  });
  t.teardown(() => server.stop());
  await createServiceAccount(server, 'robot');
  const token = await requestToken(server, 'robot');
  t.match(Buffer.from(token.split('.')[0] ?? '', 'base64url').toString(), /"alg":"RS256"/);
  t.equal((await whoami(server, token)).code, 201);
});

t.test('a static token file authenticates users, and its errors do not reveal tokens', async (t) => {
  const tokenFileText = 'secret-1,ann,7,"devs,ops"\n\n# nobody\nsecret-2,bob,8\n';
  const staticTokens = readStaticTokens(tokenFileText);
  const server = await startReadyServer(undefined, undefined, { ...defaultTokenConfig(), staticTokens });
  t.teardown(() => server.stop());
  t.strictSame((await whoami(server, 'secret-1')).at('status.userInfo'), {
    username: 'ann',
    uid: '7',
    groups: ['devs', 'ops', 'system:authenticated'],
  });
  t.strictSame((await whoami(server, 'secret-2')).at('status.userInfo.groups'), ['system:authenticated']);
  t.equal((await whoami(server, 'secret-3')).code, 401);
  t.notMatch(JSON.stringify([...staticTokens]), /secret-1/, 'tokens are not stored in plain text');
  t.throws(() => readStaticTokens('a,b,1\nc,d,2,"devs,ops\n'), { message: 'line 2: a quote is not closed' });
  try {
    readStaticTokens('only-a-token');
    t.fail('a line with only one field should be rejected');
  } catch (error) {
    t.match(String(error), /line 1/);
    t.notMatch(String(error), /only-a-token/);
  }
});

t.test('the request handler never sees the bearer token', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const tls = server.identities['apiserver-0'];
  if (tls === undefined) throw new Error('no certificate');
  const { messages, log, tracer } = silentTelemetry(server.world, 'apiserver', 'apiserver-9');
  const handledCalls: ApiCall[] = [];
  const httpsServer = await serveHttps({
    world: server.world,
    address: { host: '127.0.0.1', port: 0 },
    tls,
    name: 'apiserver-9',
    messages,
    tracer,
    writeSampler: new WriteTraceSampler(server.world.clock, 0),
    log,
    authenticate: async () => anonymousUser,
    handler: async (call) => {
      handledCalls.push(call);
      return { code: 200, headers: {}, body: new Uint8Array(0) };
    },
  });
  t.teardown(() => httpsServer.close());
  const response = await sendRequest(
    { ...server, apiserver: { ...server.apiserver, secureAddress: httpsServer.address } },
    '/x',
    {
      token: 'very-secret',
      headers: { 'x-other': 'shown' },
    },
  );
  t.equal(response.code, 200);
  t.equal(handledCalls[0]?.headers['x-other'], 'shown');
  const { signal: _signal, ...callFields } = handledCalls[0] ?? {};
  t.notMatch(JSON.stringify(callFields), /very-secret/);
});

t.test('certificates are tried first, then tokens, then the anonymous user', async (t) => {
  const ann = { name: 'ann', groups: [] };
  const bob = { name: 'bob', groups: [] };
  const tokenAuthenticator = {
    authenticate: async (token: string) =>
      token === 'good'
        ? { isValid: true as const, user: bob, audiences: [] }
        : { isValid: false as const, reason: 'unknown' },
  };
  const cases: readonly (readonly [Partial<Credentials>, unknown])[] = [
    // Each case has credentials and the expected user, which is undefined if authentication must fail.
    [{ certificate: ann, authorization: 'Bearer good' }, ann],
    [{ certificate: ann, authorization: 'Bearer bad' }, ann],
    [{ authorization: 'Bearer good' }, bob],
    [{ authorization: 'bearer good' }, bob],
    [{ authorization: 'Bearer bad' }, undefined],
    [{ authorization: 'Bearer ' }, anonymousUser],
    [{ authorization: 'Basic x' }, anonymousUser],
    [{}, anonymousUser],
    [{ certificate: 'invalid' }, undefined],
    [{ certificate: 'invalid', authorization: 'Bearer good' }, bob],
  ];
  for (const [partialCredentials, expected] of cases) {
    const credentials = { certificate: undefined, authorization: '', ...partialCredentials };
    t.strictSame(
      await authenticate(tokenAuthenticator, credentials),
      expected,
      JSON.stringify(partialCredentials),
    );
  }
  const protocols = `v4.channel.k8s.io, base64url.bearer.authorization.k8s.io.${Buffer.from('good').toString('base64url')}`;
  t.equal(
    bearerToken({ certificate: undefined, authorization: '', webSocketProtocols: protocols }),
    'good',
    'browsers send the token as a WebSocket subprotocol',
  );
});
