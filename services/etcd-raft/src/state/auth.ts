import {
  ByteReader,
  ByteWriter,
  compareKeys,
  invalidArgument,
  type KeyRange,
  type StoreError,
  storeError,
} from '@kubelab/store';
import type { Permission } from '../etcd-server.js';
import type { BackendMeta } from '../mvcc/backend.js';
import { type AuthOperation, readPermission, readStrings, writePermission, writeStrings } from './entry.js';
import { coversRange, isValidRange, mergePermissions, type RangePermissions } from './permissions.js';

export interface User {
  readonly name: string;
  /** Empty for a user without a password, who is identified by a certificate only. */
  readonly passwordHash: string;
  /** Auth revision when the user was created or last got a new password. Earlier tokens are invalid. */
  readonly passwordRevision: number;
  readonly roles: readonly string[];
}

export interface Role {
  readonly name: string;
  readonly permissions: readonly Permission[];
}

/** The user on whose behalf a request is made. */
export interface Principal {
  readonly user: string | undefined;
  readonly authRevision: number;
  /** True if etcd itself makes the request, which then needs no user. */
  readonly internal: boolean;
}

/** Name of the user that must exist, and of the role that allows everything. */
export const rootName = 'root';

const userPrefix = 'auth/user/';
const rolePrefix = 'auth/role/';
const stateKey = 'auth/state';

const fullAccess: Permission = { type: 'readWrite', key: new Uint8Array(0), rangeEnd: new Uint8Array([0]) };

/**
 * Users, roles and permissions with etcd's rules (server/auth/store.go). They are replicated: only apply()
 * changes them, equally on every member. `revision` increases with each change. A request that was authorized
 * under an older revision is refused, so that no revoked permission can still be used.
 */
export class AuthStore {
  /** Returns the store's metadata table, in which users and roles are saved. */
  readonly #meta: () => BackendMeta;
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  readonly #permissionsByUser = new Map<string, RangePermissions>();
  #isEnabled = false;
  #revision = 1;
  #tokenKey: Uint8Array = new Uint8Array(0);

  constructor(meta: () => BackendMeta) {
    this.#meta = meta;
  }

  get enabled(): boolean {
    return this.#isEnabled;
  }

  get revision(): number {
    return this.#revision;
  }

  /** The key that signs tokens. It changes whenever authentication is enabled. */
  get tokenKey(): Uint8Array {
    return this.#tokenKey;
  }

  load(): void {
    this.#users.clear();
    this.#roles.clear();
    this.#permissionsByUser.clear();
    const meta = this.#meta();
    const state = meta.get(stateKey);
    const reader = state === undefined ? undefined : new ByteReader(state);
    this.#isEnabled = reader?.flags(1) === 1;
    this.#revision = reader?.uint() ?? 1;
    this.#tokenKey = new Uint8Array(reader?.bytes() ?? []);
    for (const [key, value] of meta.entries(userPrefix)) {
      const name = key.slice(userPrefix.length);
      this.#users.set(name, readUser(name, new ByteReader(value)));
    }
    for (const [key, value] of meta.entries(rolePrefix)) {
      const name = key.slice(rolePrefix.length);
      this.#roles.set(name, readRole(name, new ByteReader(new Uint8Array(value))));
    }
  }

  /** Adopts the settings of a saved snapshot, when a cluster is restored from it. */
  restoreSettings(state: {
    readonly enabled: boolean;
    readonly revision: number;
    readonly tokenKey: Uint8Array;
  }): void {
    this.#isEnabled = state.enabled;
    this.#revision = Math.max(1, state.revision);
    this.#tokenKey = new Uint8Array(state.tokenKey);
    this.#saveState();
  }

  getUser(name: string): User | undefined {
    return this.#users.get(name);
  }

  /** The role root allows everything, whatever permissions it was granted. */
  getRole(name: string): Role | undefined {
    const role = this.#roles.get(name);
    return role === undefined || name !== rootName ? role : { name, permissions: [fullAccess] };
  }

  userNames(): readonly string[] {
    return [...this.#users.keys()].sort();
  }

  roleNames(): readonly string[] {
    return [...this.#roles.keys()].sort();
  }

  /* ------------------------------------------------------------ authorization */

  /** Refuses a request without a user, with an unknown user, or authorized before the last change. */
  checkUser(principal: Principal): StoreError | undefined {
    const lookup = this.#resolveUser(principal);
    return 'error' in lookup ? lookup.error : undefined;
  }

  checkAdmin(principal: Principal): StoreError | undefined {
    const lookup = this.#resolveUser(principal);
    if ('error' in lookup) return lookup.error;
    return lookup.user === undefined || isRoot(lookup.user) ? undefined : storeError('permissionDenied');
  }

  checkRange(principal: Principal, range: KeyRange, access: 'read' | 'write'): StoreError | undefined {
    const lookup = this.#resolveUser(principal);
    if ('error' in lookup) return lookup.error;
    if (lookup.user === undefined || isRoot(lookup.user)) return undefined;
    const isPermitted = coversRange(this.#permissionsOf(lookup.user)[access], range);
    return isPermitted ? undefined : storeError('permissionDenied');
  }

  /**
   * Looks up the request's user. The result's `user` is undefined if authentication is disabled or the
   * request is internal.
   */
  #resolveUser(principal: Principal): { readonly user: User | undefined } | { readonly error: StoreError } {
    if (!this.#isEnabled || principal.internal) return { user: undefined };
    if (principal.user === undefined || principal.user === '') return { error: storeError('userEmpty') };
    if (principal.authRevision < this.#revision) return { error: storeError('authOldRevision') };
    const user = this.#users.get(principal.user);
    return user === undefined ? { error: storeError('permissionDenied') } : { user };
  }

  #permissionsOf(user: User): RangePermissions {
    const cachedPermissions = this.#permissionsByUser.get(user.name);
    if (cachedPermissions !== undefined) return cachedPermissions;
    const mergedPermissions = mergePermissions(
      user.roles.flatMap((role) => this.#roles.get(role)?.permissions ?? []),
    );
    this.#permissionsByUser.set(user.name, mergedPermissions);
    return mergedPermissions;
  }

  /* ------------------------------------------------------------ changes */

  /** Applies a change. If the change is refused, returns the error and leaves the state as it was. */
  apply(operation: AuthOperation): StoreError | undefined {
    switch (operation.type) {
      case 'enable':
        return this.#enable(operation.tokenKey);
      case 'disable':
        return this.#disable();
      case 'userAdd':
        return this.#userAdd(operation);
      case 'userDelete':
        return this.#userDelete(operation.user);
      case 'userChangePassword':
        return this.#userChangePassword(operation);
      case 'userGrantRole':
        return this.#userGrantRole(operation);
      case 'userRevokeRole':
        return this.#userRevokeRole(operation);
      case 'roleAdd':
        return this.#roleAdd(operation.role);
      case 'roleDelete':
        return this.#roleDelete(operation.role);
      case 'roleGrantPermission':
        return this.#roleGrantPermission(operation);
      case 'roleRevokePermission':
        return this.#roleRevokePermission(operation);
      default:
        return operation satisfies never;
    }
  }

  #enable(tokenKey: Uint8Array): StoreError | undefined {
    if (this.#isEnabled) return undefined;
    const root = this.#users.get(rootName);
    if (root === undefined) return storeError('rootUserMissing');
    if (!isRoot(root)) return storeError('rootRoleMissing');
    this.#isEnabled = true;
    this.#tokenKey = new Uint8Array(tokenKey);
    this.#saveState();
    return undefined;
  }

  #disable(): undefined {
    if (!this.#isEnabled) return;
    this.#isEnabled = false;
    this.#bumpRevision();
  }

  #userAdd({
    user: name,
    passwordHash,
  }: AuthOperation & { readonly type: 'userAdd' }): StoreError | undefined {
    if (name === '') return storeError('userEmpty');
    if (this.#users.has(name)) return storeError('userExists');
    this.#bumpRevision();
    this.#saveUser({ name, passwordHash, passwordRevision: this.#revision, roles: [] });
    return undefined;
  }

  #userDelete(name: string): StoreError | undefined {
    if (this.#isEnabled && name === rootName) return invalidManagementError();
    if (!this.#users.delete(name)) return storeError('userNotFound');
    this.#meta().delete(userPrefix + name);
    this.#bumpRevision();
    return undefined;
  }

  #userChangePassword(
    operation: AuthOperation & { readonly type: 'userChangePassword' },
  ): StoreError | undefined {
    const user = this.#users.get(operation.user);
    if (user === undefined) return storeError('userNotFound');
    this.#bumpRevision();
    const { passwordHash } = operation;
    this.#saveUser({ ...user, passwordHash, passwordRevision: this.#revision });
    return undefined;
  }

  #userGrantRole({
    user: name,
    role,
  }: {
    readonly user: string;
    readonly role: string;
  }): StoreError | undefined {
    const user = this.#users.get(name);
    if (user === undefined) return storeError('userNotFound');
    // The role root can be granted without being defined.
    if (role !== rootName && !this.#roles.has(role)) return storeError('roleNotFound');
    if (user.roles.includes(role)) return undefined;
    this.#bumpRevision();
    this.#saveUser({ ...user, roles: [...user.roles, role].sort() });
    return undefined;
  }

  #userRevokeRole({
    user: name,
    role,
  }: {
    readonly user: string;
    readonly role: string;
  }): StoreError | undefined {
    if (this.#isEnabled && name === rootName && role === rootName) return invalidManagementError();
    const user = this.#users.get(name);
    if (user === undefined) return storeError('userNotFound');
    if (!user.roles.includes(role)) return storeError('roleNotGranted');
    this.#bumpRevision();
    this.#saveUser({ ...user, roles: user.roles.filter((grantedRole) => grantedRole !== role) });
    return undefined;
  }

  #roleAdd(name: string): StoreError | undefined {
    if (name === '') return storeError('roleEmpty');
    if (this.#roles.has(name)) return storeError('roleExists');
    this.#bumpRevision();
    this.#saveRole({ name, permissions: [] });
    return undefined;
  }

  #roleDelete(name: string): StoreError | undefined {
    if (this.#isEnabled && name === rootName) return invalidManagementError();
    if (!this.#roles.delete(name)) return storeError('roleNotFound');
    this.#meta().delete(rolePrefix + name);
    for (const user of this.#users.values())
      if (user.roles.includes(name))
        this.#saveUser({ ...user, roles: user.roles.filter((role) => role !== name) });
    this.#bumpRevision();
    return undefined;
  }

  #roleGrantPermission(
    operation: AuthOperation & { readonly type: 'roleGrantPermission' },
  ): StoreError | undefined {
    if (!isValidRange(operation.permission)) return invalidManagementError();
    const role = this.#roles.get(operation.role);
    if (role === undefined) return storeError('roleNotFound');
    const permission = copyPermission(operation.permission);
    const otherPermissions = role.permissions.filter((grant) => !isSameRange(grant, permission));
    this.#bumpRevision();
    const permissions = [...otherPermissions, permission].sort(compareRanges);
    this.#saveRole({ ...role, permissions });
    return undefined;
  }

  #roleRevokePermission(
    operation: AuthOperation & { readonly type: 'roleRevokePermission' },
  ): StoreError | undefined {
    const role = this.#roles.get(operation.role);
    if (role === undefined) return storeError('roleNotFound');
    const permissions = role.permissions.filter((grant) => !isSameRange(grant, operation));
    if (permissions.length === role.permissions.length) return storeError('permissionNotGranted');
    this.#bumpRevision();
    this.#saveRole({ ...role, permissions });
    return undefined;
  }

  #bumpRevision(): void {
    this.#revision += 1;
    this.#permissionsByUser.clear();
    this.#saveState();
  }

  #saveState(): void {
    const writer = new ByteWriter(64).u8(this.#isEnabled ? 1 : 0).uint(this.#revision);
    this.#meta().put(stateKey, writer.bytes(this.#tokenKey).finish());
  }

  #saveUser(user: User): void {
    this.#users.set(user.name, user);
    const writer = new ByteWriter(160).text(user.passwordHash).uint(user.passwordRevision);
    writeStrings(writer, user.roles);
    this.#meta().put(userPrefix + user.name, writer.finish());
  }

  #saveRole(role: Role): void {
    this.#roles.set(role.name, role);
    const writer = new ByteWriter(160).uint(role.permissions.length);
    for (const permission of role.permissions) writePermission(writer, permission);
    this.#meta().put(rolePrefix + role.name, writer.finish());
  }
}

function readUser(name: string, reader: ByteReader): User {
  return {
    name,
    passwordHash: reader.text(),
    passwordRevision: reader.uint(),
    roles: readStrings(reader),
  };
}

function readRole(name: string, reader: ByteReader): Role {
  return { name, permissions: Array.from({ length: reader.count() }, () => readPermission(reader)) };
}

function isRoot(user: User): boolean {
  return user.roles.includes(rootName);
}

function invalidManagementError(): StoreError {
  return invalidArgument('invalid auth management');
}

const noKey = new Uint8Array(0);

function isSameRange(a: KeyRange, b: KeyRange): boolean {
  return compareRanges(a, b) === 0;
}

function compareRanges(a: KeyRange, b: KeyRange): number {
  return compareKeys(a.key, b.key) || compareKeys(a.rangeEnd ?? noKey, b.rangeEnd ?? noKey);
}

/** Copies the keys, because in an entry they are views of the log's memory. */
function copyPermission({ type, key, rangeEnd }: Permission): Permission {
  const permission = { type, key: new Uint8Array(key) };
  return rangeEnd === undefined ? permission : { ...permission, rangeEnd: new Uint8Array(rangeEnd) };
}
