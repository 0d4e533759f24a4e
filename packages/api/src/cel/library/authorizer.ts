import { parseFieldSelector } from '../../selectors/selectors.js';
import type { Attributes, Decision, ResourceAttributes } from '../../shared/authorization.js';
import { constantCost } from '../cost.js';
import { declare, type Library } from '../functions.js';
import { EvaluationError, Opaque } from '../values.js';

interface UserInfo {
  readonly name: string;
  readonly groups: readonly string[];
}

type Authorize = (user: UserInfo, attributes: Attributes) => Decision;

/** A value in a CEL call chain such as `authorizer.group('apps').resource('deployments').check('get')`. */
abstract class Step extends Opaque {
  /** Compares by identity, because expressions only use these values to build an authorization check. */
  override equals(other: Opaque): boolean {
    return other === this;
  }
}

/** The variable `authorizer`, with which policies check the permissions of the user who sent the request. */
export class AuthorizerValue extends Step {
  override readonly typeName = 'kubernetes.authorization.Authorizer';
  readonly authorize: Authorize;
  readonly user: UserInfo;

  constructor(authorize: Authorize, user: UserInfo) {
    super();
    this.authorize = authorize;
    this.user = user;
  }
}

class PathCheck extends Step {
  override readonly typeName = 'kubernetes.authorization.PathCheck';
  /** The authorizer and user for the check. */
  readonly authorizer: AuthorizerValue;
  readonly path: string;
  constructor(authorizer: AuthorizerValue, path: string) {
    super();
    if (path.trim() === '') throw new EvaluationError('path must not be empty');
    this.authorizer = authorizer;
    this.path = path;
  }
}

class GroupCheck extends Step {
  override readonly typeName = 'kubernetes.authorization.GroupCheck';
  readonly authorizer: AuthorizerValue;
  readonly group: string;
  constructor(authorizer: AuthorizerValue, group: string) {
    super();
    this.authorizer = authorizer;
    this.group = group;
  }
}

type Resource = Omit<ResourceAttributes, 'verb'>;

/** An authorization check of a resource. `authorizer.requestResource` checks the request's resource. */
export class ResourceCheck extends Step {
  override readonly typeName = 'kubernetes.authorization.ResourceCheck';
  readonly authorizer: AuthorizerValue;
  readonly resource: Resource;

  constructor(authorizer: AuthorizerValue, resource: Resource) {
    super();
    this.authorizer = authorizer;
    this.resource = resource;
  }

  with(change: Partial<Resource>): ResourceCheck {
    return new ResourceCheck(this.authorizer, { ...this.resource, ...change });
  }
}

class DecisionValue extends Step {
  override readonly typeName = 'kubernetes.authorization.Decision';
  readonly decision: Decision;
  constructor(decision: Decision) {
    super();
    this.decision = decision;
  }
}

function createResourceCheck({ authorizer, group }: GroupCheck, resource: string): ResourceCheck {
  if (resource.trim() === '') throw new EvaluationError('resource must not be empty');
  return new ResourceCheck(authorizer, { group, resource, subresource: '', namespace: '', name: '' });
}

function serviceAccount({ authorize }: AuthorizerValue, namespace: string, name: string): AuthorizerValue {
  const groups = [`system:serviceaccounts`, `system:serviceaccounts:${namespace}`, 'system:authenticated'];
  return new AuthorizerValue(authorize, { name: `system:serviceaccount:${namespace}:${name}`, groups });
}

/** Like in Kubernetes, a selector that cannot be parsed is left out of the check. */
function withFieldSelector(check: ResourceCheck, text: string): ResourceCheck {
  try {
    return check.with({ fieldSelector: parseFieldSelector(text) });
  } catch {
    return check;
  }
}

const typePrefix = 'kubernetes.authorization';
/** At this cost, an expression can afford two authorization checks, as in Kubernetes. */
const checkCost = constantCost(350_000);

export const authorizerLibrary: Library = [
  declare(
    `${typePrefix}.Authorizer->path(string): ${typePrefix}.PathCheck`,
    (authorizer: AuthorizerValue, path: string) => new PathCheck(authorizer, path),
  ),
  declare(
    `${typePrefix}.Authorizer->group(string): ${typePrefix}.GroupCheck`,
    (authorizer: AuthorizerValue, group: string) => new GroupCheck(authorizer, group),
  ),
  declare(
    `${typePrefix}.Authorizer->serviceAccount(string, string): ${typePrefix}.Authorizer`,
    serviceAccount,
  ),
  declare(`${typePrefix}.GroupCheck->resource(string): ${typePrefix}.ResourceCheck`, createResourceCheck),
  ...(['subresource', 'namespace', 'name'] as const).map((field) =>
    declare(
      `${typePrefix}.ResourceCheck->${field}(string): ${typePrefix}.ResourceCheck`,
      (check: ResourceCheck, text: string) => check.with({ [field]: text }),
    ),
  ),
  declare(
    `${typePrefix}.ResourceCheck->fieldSelector(string): ${typePrefix}.ResourceCheck`,
    withFieldSelector,
  ),
  // No authorizer looks at label selectors.
  declare(
    `${typePrefix}.ResourceCheck->labelSelector(string): ${typePrefix}.ResourceCheck`,
    (check: ResourceCheck) => check,
  ),
  declare(
    `${typePrefix}.PathCheck->check(string): ${typePrefix}.Decision`,
    ({ authorizer, path }: PathCheck, verb: string) =>
      new DecisionValue(authorizer.authorize(authorizer.user, { verb, path })),
    checkCost,
  ),
  declare(
    `${typePrefix}.ResourceCheck->check(string): ${typePrefix}.Decision`,
    ({ authorizer, resource }: ResourceCheck, verb: string) =>
      new DecisionValue(authorizer.authorize(authorizer.user, { verb, ...resource })),
    checkCost,
  ),
  declare(`${typePrefix}.Decision->allowed(): bool`, ({ decision }: DecisionValue) => decision.allowed),
  declare(`${typePrefix}.Decision->reason(): string`, ({ decision }: DecisionValue) => decision.reason),
  declare(
    `${typePrefix}.Decision->errored(): bool`,
    ({ decision }: DecisionValue) => decision.error !== undefined,
  ),
  declare(`${typePrefix}.Decision->error(): string`, ({ decision }: DecisionValue) => decision.error ?? ''),
];
