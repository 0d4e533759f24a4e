import t from 'tap';
import { MetaMap } from '../../src/mvcc/backend.js';
import { AuthStore, type Principal } from '../../src/state/auth.js';
import { createPasswordHasher } from '../../src/state/passwords.adapter.js';
import { coversRange, mergePermissions } from '../../src/state/permissions.js';
import { Tokens, tokenTtlMs } from '../../src/state/tokens.js';

const key = (text: string) => new Uint8Array(Buffer.from(text));
const tokenKey = new Uint8Array(32).fill(7);

function createAuthStore(): { readonly auth: AuthStore; readonly reopen: () => AuthStore } {
  const meta = new MetaMap();
  const open = () => {
    const auth = new AuthStore(() => meta);
    auth.load();
    return auth;
  };
  return { auth: open(), reopen: open };
}

function principalOf(auth: AuthStore, user: string): Principal {
  return { user, authRevision: auth.revision, internal: false };
}

function addRoot(auth: AuthStore): void {
  auth.apply({ type: 'userAdd', user: 'root', passwordHash: '' });
  auth.apply({ type: 'userGrantRole', user: 'root', role: 'root' });
}

t.test('authentication needs a root user with the role root', async (t) => {
  const { auth } = createAuthStore();
  t.equal(auth.apply({ type: 'enable', tokenKey })?.message, 'etcdserver: root user does not exist');
  auth.apply({ type: 'userAdd', user: 'root', passwordHash: '' });
  t.equal(auth.apply({ type: 'enable', tokenKey })?.message, 'etcdserver: root user does not have root role');
  auth.apply({ type: 'userGrantRole', user: 'root', role: 'root' });
  t.equal(auth.apply({ type: 'enable', tokenKey }), undefined);
  t.ok(auth.enabled);
  const expectedMessage = 'etcdserver: invalid auth management';
  t.equal(auth.apply({ type: 'userDelete', user: 'root' })?.message, expectedMessage);
  t.equal(auth.apply({ type: 'userRevokeRole', user: 'root', role: 'root' })?.message, expectedMessage);
  const { revision } = auth;
  t.equal(auth.apply({ type: 'disable' }), undefined);
  t.equal(auth.revision, revision + 1);
});

t.test("invalid requests are refused with etcd's error messages, and change nothing", async (t) => {
  const { auth } = createAuthStore();
  auth.apply({ type: 'userAdd', user: 'a', passwordHash: '' });
  auth.apply({ type: 'roleAdd', role: 'r' });
  const { revision } = auth;
  const errorOf = (operation: Parameters<AuthStore['apply']>[0]) => auth.apply(operation)?.message;
  t.equal(errorOf({ type: 'userAdd', user: '', passwordHash: '' }), 'etcdserver: user name is empty');
  t.equal(errorOf({ type: 'userAdd', user: 'a', passwordHash: '' }), 'etcdserver: user name already exists');
  t.equal(errorOf({ type: 'userDelete', user: 'b' }), 'etcdserver: user name not found');
  t.equal(errorOf({ type: 'userGrantRole', user: 'a', role: 'x' }), 'etcdserver: role name not found');
  t.equal(
    errorOf({ type: 'userRevokeRole', user: 'a', role: 'r' }),
    'etcdserver: role is not granted to the user',
  );
  t.equal(errorOf({ type: 'roleAdd', role: '' }), 'etcdserver: role name is empty');
  t.equal(errorOf({ type: 'roleAdd', role: 'r' }), 'etcdserver: role name already exists');
  t.equal(errorOf({ type: 'roleDelete', role: 'x' }), 'etcdserver: role name not found');
  t.equal(
    errorOf({ type: 'roleRevokePermission', role: 'r', key: key('k') }),
    'etcdserver: permission is not granted to the role',
  );
  const reversedRange = { type: 'read', key: key('b'), rangeEnd: key('a') } as const;
  t.equal(
    errorOf({ type: 'roleGrantPermission', role: 'r', permission: reversedRange }),
    'etcdserver: invalid auth management',
  );
  t.equal(auth.revision, revision);
});

t.test('permissions apply to the granted ranges until they are revoked, also after a restart', async (t) => {
  const { auth, reopen } = createAuthStore();
  addRoot(auth);
  auth.apply({ type: 'roleAdd', role: 'app' });
  const permission = { type: 'readWrite', key: key('app/'), rangeEnd: key('app0') } as const;
  auth.apply({ type: 'roleGrantPermission', role: 'app', permission });
  auth.apply({ type: 'roleGrantPermission', role: 'app', permission: { type: 'read', key: key('shared') } });
  auth.apply({ type: 'userAdd', user: 'alice', passwordHash: '' });
  auth.apply({ type: 'userGrantRole', user: 'alice', role: 'app' });
  auth.apply({ type: 'enable', tokenKey });
  for (const store of [auth, reopen()]) {
    const alice = principalOf(store, 'alice');
    t.equal(store.checkRange(alice, { key: key('app/1') }, 'write'), undefined);
    t.equal(store.checkRange(alice, { key: key('app/'), rangeEnd: key('app0') }, 'read'), undefined);
    t.equal(
      store.checkRange(alice, { key: key('app/'), rangeEnd: key('app1') }, 'read')?.code,
      'permissionDenied',
    );
    t.equal(store.checkRange(alice, { key: key('shared') }, 'read'), undefined);
    t.equal(
      store.checkRange(alice, { key: key('shared') }, 'write')?.message,
      'etcdserver: permission denied',
    );
    t.equal(store.checkAdmin(alice)?.code, 'permissionDenied');
    t.equal(store.checkAdmin(principalOf(store, 'root')), undefined);
    t.equal(store.checkRange(principalOf(store, 'root'), { key: key('z') }, 'write'), undefined);
    t.equal(
      store.checkRange(principalOf(store, 'bob'), { key: key('app/1') }, 'read')?.code,
      'permissionDenied',
    );
    const anonymousUser = { user: undefined, authRevision: store.revision, internal: false };
    t.equal(store.checkUser(anonymousUser)?.message, 'etcdserver: user name is empty');
    t.equal(store.checkUser({ ...anonymousUser, internal: true }), undefined);
  }
  const stalePrincipal = principalOf(auth, 'alice');
  auth.apply({
    type: 'roleRevokePermission',
    role: 'app',
    key: permission.key,
    rangeEnd: permission.rangeEnd,
  });
  t.equal(
    auth.checkRange(stalePrincipal, { key: key('app/1') }, 'read')?.message,
    'etcdserver: revision of auth store is old',
  );
  t.equal(
    auth.checkRange(principalOf(auth, 'alice'), { key: key('app/1') }, 'read')?.code,
    'permissionDenied',
  );
  auth.apply({ type: 'roleDelete', role: 'app' });
  t.strictSame(auth.getUser('alice')?.roles, []);
});

t.test('adjacent permission ranges cover a request that spans both; ranges with a gap do not', async (t) => {
  const range = (from: string, to: string) => ({ type: 'read', key: key(from), rangeEnd: key(to) }) as const;
  const { read } = mergePermissions([range('m', 'q'), range('a', 'f'), range('f', 'h'), range('n', 'o')]);
  t.ok(coversRange(read, { key: key('b'), rangeEnd: key('g') }));
  t.ok(coversRange(read, { key: key('m'), rangeEnd: key('q') }));
  t.notOk(coversRange(read, { key: key('g'), rangeEnd: key('n') }));
  t.notOk(coversRange(read, { key: key('m'), rangeEnd: new Uint8Array([0]) }));
  const openEndedAccess = mergePermissions([
    { type: 'readWrite', key: key('a'), rangeEnd: new Uint8Array([0]) },
  ]);
  t.ok(coversRange(openEndedAccess.write, { key: key('m'), rangeEnd: new Uint8Array([0]) }));
});

t.test('a token identifies its user at any member until it expires or is revoked', async (t) => {
  const { auth, reopen } = createAuthStore();
  addRoot(auth);
  auth.apply({ type: 'userAdd', user: 'älice.x', passwordHash: 'one' });
  auth.apply({ type: 'enable', tokenKey });
  const token = new Tokens(auth).issue('älice.x', 1_000);
  const otherMember = reopen();
  const tokens = new Tokens(otherMember);
  t.equal(tokens.verify(token, 1_000), 'älice.x');
  t.equal(tokens.verify(token, 1_000 + tokenTtlMs), undefined);
  t.equal(tokens.verify(`${token}x`, 1_000), undefined);
  t.equal(
    tokens.verify(token.replace(/^[^.]+/, Buffer.from('root').toString('base64url')), 1_000),
    undefined,
  );
  t.equal(tokens.verify('nonsense', 1_000), undefined);
  otherMember.apply({ type: 'userChangePassword', user: 'älice.x', passwordHash: 'two' });
  t.equal(tokens.verify(token, 1_000), undefined);
  const rootToken = tokens.issue('root', 1_000);
  t.equal(tokens.verify(rootToken, 1_000), 'root');
  otherMember.apply({ type: 'disable' });
  otherMember.apply({ type: 'enable', tokenKey: new Uint8Array(32).fill(8) });
  t.equal(tokens.verify(rootToken, 1_000), undefined);
});

t.test("each use extends a token's lifetime, even while many other tokens are issued", async (t) => {
  const { auth } = createAuthStore();
  addRoot(auth);
  auth.apply({ type: 'enable', tokenKey });
  const tokens = new Tokens(auth);
  const [activeToken, idleToken] = [tokens.issue('root', 0), tokens.issue('root', 1)];
  const useIntervalMs = tokenTtlMs - 1_000;
  t.equal(tokens.verify(idleToken, 1), 'root');
  for (let nowMs = 0; nowMs < 4 * tokenTtlMs; nowMs += useIntervalMs) {
    for (let index = 0; index < 600; index += 1) tokens.verify(tokens.issue('root', nowMs + index), nowMs);
    t.equal(tokens.verify(activeToken, nowMs), 'root');
  }
  t.equal(tokens.verify(idleToken, 2 * tokenTtlMs), undefined);
  t.equal(tokens.verify(activeToken, 6 * tokenTtlMs), undefined);
});

t.test('a password matches only its own hash, and a missing hash matches nothing', async (t) => {
  const hasher = createPasswordHasher();
  const hash = await hasher.hash('secret', new Uint8Array(16));
  t.notMatch(hash, 'secret');
  t.equal(await hasher.matches('secret', hash), true);
  t.equal(await hasher.matches('Secret', hash), false);
  t.equal(await hasher.matches('', ''), false);
});

t.test('logins wait in a limited queue, and cancelled ones are not hashed', async (t) => {
  const hasher = createPasswordHasher();
  const cancellation = new AbortController();
  // The hasher computes two hashes at a time and queues 100 more, so 150 logins overflow its queue.
  const logins = Array.from({ length: 150 }, () => hasher.matches('secret', '', cancellation.signal));
  await t.rejects(hasher.matches('secret', ''), { code: 'tooManyRequests' });
  cancellation.abort();
  const completedLogins = (await Promise.allSettled(logins)).filter(({ status }) => status === 'fulfilled');
  t.equal(completedLogins.length, 2, 'only the logins that were already being hashed finish');
  t.equal(await hasher.matches('secret', ''), false);
});
