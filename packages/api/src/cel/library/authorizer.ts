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

function resourceOf({ authorizer, group }: GroupCheck, resource: string): ResourceCheck {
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

const prefix = 'kubernetes.authorization';
/** At this cost, an expression can afford two authorization checks, as in Kubernetes. */
const checkCost = constantCost(350_000);

export const authorizerLibrary: Library = [
  declare(
    `${prefix}.Authorizer->path(string): ${prefix}.PathCheck`,
    (authorizer: AuthorizerValue, path: string) => new PathCheck(authorizer, path),
  ),
  declare(
    `${prefix}.Authorizer->group(string): ${prefix}.GroupCheck`,
    (authorizer: AuthorizerValue, group: string) => new GroupCheck(authorizer, group),
  ),
  declare(`${prefix}.Authorizer->serviceAccount(string, string): ${prefix}.Authorizer`, serviceAccount),
  declare(`${prefix}.GroupCheck->resource(string): ${prefix}.ResourceCheck`, resourceOf),
  ...(['subresource', 'namespace', 'name'] as const).map((field) =>
    declare(
      `${prefix}.ResourceCheck->${field}(string): ${prefix}.ResourceCheck`,
      (check: ResourceCheck, text: string) => check.with({ [field]: text }),
    ),
  ),
  declare(`${prefix}.ResourceCheck->fieldSelector(string): ${prefix}.ResourceCheck`, withFieldSelector),
  // No authorizer looks at label selectors.
  declare(
    `${prefix}.ResourceCheck->labelSelector(string): ${prefix}.ResourceCheck`,
    (check: ResourceCheck) => check,
  ),
  declare(
    `${prefix}.PathCheck->check(string): ${prefix}.Decision`,
    ({ authorizer, path }: PathCheck, verb: string) => new DecisionValue(authorizer.authorize(authorizer.user, { verb, path })),
    checkCost,
  ),
  declare(
    `${prefix}.ResourceCheck->check(string): ${prefix}.Decision`,
    ({ authorizer, resource }: ResourceCheck, verb: string) =>
      new DecisionValue(authorizer.authorize(authorizer.user, { verb, ...resource })),
    checkCost,
  ),
  declare(`${prefix}.Decision->allowed(): bool`, ({ decision }: DecisionValue) => decision.allowed),
  declare(`${prefix}.Decision->reason(): string`, ({ decision }: DecisionValue) => decision.reason),
  declare(
    `${prefix}.Decision->errored(): bool`,
    ({ decision }: DecisionValue) => decision.error !== undefined,
  ),
  declare(`${prefix}.Decision->error(): string`, ({ decision }: DecisionValue) => decision.error ?? ''),
];
