import { type ResponseHeader, storeError } from '@kubelab/store';
import type { AuthServer, Caller } from '../../etcd-server.js';
import type { AuthOperation } from '../../state/entry.js';
import type { PasswordHasher } from '../../state/passwords.adapter.js';
import {
  authenticateCaller,
  type ServerDependencies,
  submitCommand,
  throwIfError,
  waitForReadIndex,
} from './dependencies.js';

const tokenKeyBytes = 32;
const saltBytes = 16;

/**
 * Implements etcd's Auth API. Changes to users and roles are replicated through the Raft log, which only
 * contains the hashes of passwords.
 */
export function createAuthServer(dependencies: ServerDependencies, hasher: PasswordHasher): AuthServer {
  const { random } = dependencies.world;
  const submitChange = (operation: AuthOperation, caller: Caller): Promise<ResponseHeader> =>
    submitCommand(dependencies, { type: 'auth', operation }, caller);
  const hashPassword = (password: string) => hasher.hash(password, random.bytes(saltBytes));
  return {
    enable: (caller) => submitChange({ type: 'enable', tokenKey: random.bytes(tokenKeyBytes) }, caller),
    disable: (caller) => submitChange({ type: 'disable' }, caller),
    authenticate: (name, password, { signal }) =>
      authenticate(dependencies, hasher, { name, password, signal }),
    userAdd: async ({ name, password, noPassword }, caller) => {
      if (name === '') throw storeError('userEmpty');
      await authorizeAdmin(dependencies, caller);
      const passwordHash = noPassword ? '' : await hashPassword(password);
      return submitChange({ type: 'userAdd', user: name, passwordHash }, caller);
    },
    userChangePassword: async (user, password, caller) => {
      await authorizeAdmin(dependencies, caller);
      // A user without a password is identified by its certificate only, and cannot be given a password.
      const hasNoPassword = dependencies.state.auth.getUser(user)?.passwordHash === '';
      const passwordHash = hasNoPassword ? '' : await hashPassword(password);
      return submitChange({ type: 'userChangePassword', user, passwordHash }, caller);
    },
    userDelete: (user, caller) => submitChange({ type: 'userDelete', user }, caller),
    userGrantRole: (user, role, caller) => submitChange({ type: 'userGrantRole', user, role }, caller),
    userRevokeRole: (user, role, caller) => submitChange({ type: 'userRevokeRole', user, role }, caller),
    roleAdd: (role, caller) => submitChange({ type: 'roleAdd', role }, caller),
    roleDelete: (role, caller) => submitChange({ type: 'roleDelete', role }, caller),
    roleGrantPermission: (role, permission, caller) =>
      submitChange({ type: 'roleGrantPermission', role, permission }, caller),
    roleRevokePermission: (role, range, caller) =>
      submitChange({ type: 'roleRevokePermission', role, ...range }, caller),
    ...createReadHandlers(dependencies),
  };
}

/** Checks the caller before a password is hashed, because hashing is slow. */
async function authorizeAdmin(dependencies: ServerDependencies, caller: Caller): Promise<void> {
  await waitForReadIndex(dependencies);
  throwIfError(dependencies.state.auth.checkAdmin(authenticateCaller(dependencies, caller)));
}

function createReadHandlers(
  dependencies: ServerDependencies,
): Pick<AuthServer, 'status' | 'userGet' | 'userList' | 'roleGet' | 'roleList'> {
  const { auth } = dependencies.state;
  /** `isSelf` returns true if the user requests their own data, which needs no admin permissions. */
  const authorize = async (caller: Caller, isSelf: (user: string) => boolean = () => false) => {
    await waitForReadIndex(dependencies);
    const origin = authenticateCaller(dependencies, caller);
    const authError = auth.checkAdmin(origin);
    if (authError?.code === 'permissionDenied' && origin.user !== undefined && isSelf(origin.user)) return;
    throwIfError(authError);
  };
  return {
    status: async (caller) => {
      await authorize(caller, () => true);
      return { header: dependencies.header(), enabled: auth.enabled, authRevision: auth.revision };
    },
    userGet: async (name, caller) => {
      await authorize(caller, (user) => user === name);
      const user = auth.getUser(name);
      if (user === undefined) throw storeError('userNotFound');
      return { header: dependencies.header(), roles: user.roles };
    },
    userList: async (caller) => {
      await authorize(caller);
      return { header: dependencies.header(), users: auth.userNames() };
    },
    roleGet: async (name, caller) => {
      await authorize(caller, (user) => auth.getUser(user)?.roles.includes(name) === true);
      const role = auth.getRole(name);
      if (role === undefined) throw storeError('roleNotFound');
      return { header: dependencies.header(), permissions: role.permissions };
    },
    roleList: async (caller) => {
      await authorize(caller);
      return { header: dependencies.header(), roles: auth.roleNames() };
    },
  };
}

/**
 * Checks a password and issues a token. Neither the error nor the time taken reveals whether the user exists.
 */
async function authenticate(
  dependencies: ServerDependencies,
  hasher: PasswordHasher,
  {
    name,
    password,
    signal,
  }: { readonly name: string; readonly password: string; readonly signal: AbortSignal },
): Promise<{ readonly header: ResponseHeader; readonly token: string }> {
  const { auth } = dependencies.state;
  await waitForReadIndex(dependencies);
  for (;;) {
    if (!auth.enabled) throw storeError('authNotEnabled');
    const passwordHash = auth.getUser(name)?.passwordHash ?? '';
    const isPasswordValid = await hasher.matches(password, passwordHash, signal);
    // Hashing takes a while, so the password may have been changed meanwhile.
    if ((auth.getUser(name)?.passwordHash ?? '') !== passwordHash) continue;
    if (!auth.enabled) throw storeError('authNotEnabled');
    if (!isPasswordValid) throw storeError('authFailed');
    return {
      header: dependencies.header(),
      token: dependencies.tokens.issue(name, dependencies.world.clock.nowMs()),
    };
  }
}
