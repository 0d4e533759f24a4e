import {
  decodeObject,
  type FieldError,
  fieldErrors,
  hasFeature,
  isObject,
  normalizeObject,
  type ObjectMeta,
  reviewSelectorErrors,
  statusErrors,
  timestamp,
  trackUpdate,
} from '@kubelab/api';
import type { Attributes } from '../auth/attributes.js';
import type { Authorizer } from '../auth/authorize.js';
import { nodeRulesError } from '../auth/authorize.js';
import { joinErrors } from '../auth/rbac.js';
import type { Tokens } from '../auth/tokens/index.js';
import type { ApiCall, ApiReply } from '../request/contract.js';
import type { UserInfo } from '../request/scope.js';
import { parseBody, reply } from './negotiate.js';
import type { ObjectCall } from './objects.js';
import { parseReviewSelectors } from './review-selectors.js';

interface ReviewDependencies {
  readonly authorizer: Authorizer;
  readonly tokens: Tokens;
}

type Spec = Record<string, unknown>;

const authorizationGroup = 'authorization.k8s.io';

/**
 * Handles reviews: objects that ask who the caller is, what a user may do, or to whom a
 * token belongs. They are not stored.
 */
export async function handleReview(dependencies: ReviewDependencies, request: ObjectCall): Promise<ApiReply> {
  const { kind, call, form, world, scope, apiObjects } = request;
  const nowMs = world.clock.nowMs();
  const { object: sentReview } = decodeObject(kind, parseBody(call).value);
  normalizeObject(kind, sentReview);
  // Records managedFields, which the response includes although the review is not stored.
  trackUpdate({ kind, manager: scope.fieldManager, subresource: '', nowMs }, undefined, sentReview);
  const target = { ...request, name: sentReview.metadata.name };
  const object = hasFeature(world, 'ExcludeAdmissionWebhookVirtualResources')
    ? sentReview
    : (await apiObjects.admitRequestBody(scope, target, { bodyKind: kind, body: sentReview })).body;
  const spec = isObject(object.spec) ? object.spec : {};
  const status = (await handlers[kind.kind]?.(dependencies, call, spec, object.metadata)) ?? {};
  const metadata =
    kind.kind === 'SelfSubjectReview'
      ? { creationTimestamp: timestamp(nowMs) }
      : {
          ...object.metadata,
          uid: undefined,
          creationTimestamp: undefined,
          name: object.metadata.name || undefined,
          namespace: namespaceOf(call) || undefined,
        };
  return reply(call, 201, { ...object, metadata, status }, form);
}

const handlers: Readonly<
  Record<
    string,
    (
      dependencies: ReviewDependencies,
      call: ApiCall,
      spec: Spec,
      metadata: ObjectMeta,
    ) => object | Promise<object>
  >
> = {
  SelfSubjectReview: (_dependencies, { user }) => ({ userInfo: userStatus(user) }),
  TokenReview: ({ tokens }, _call, spec) => reviewToken(tokens, spec),
  SelfSubjectAccessReview: ({ authorizer }, { user }, spec, metadata) => {
    assertValid([...attributeErrors(spec), ...metadataErrors(metadata)]);
    return reviewAccess(authorizer, user, spec);
  },
  SubjectAccessReview: ({ authorizer }, _call, spec, metadata) => {
    assertValid([...attributeErrors(spec), ...subjectErrors(spec), ...metadataErrors(metadata)]);
    return reviewAccess(authorizer, subjectOf(spec), spec);
  },
  LocalSubjectAccessReview: ({ authorizer }, call, spec, metadata) => {
    assertValid([
      ...attributeErrors(spec),
      ...subjectErrors(spec),
      ...metadataErrors(metadata, 'must be empty except for namespace'),
      ...localReviewErrors(spec, namespaceOf(call)),
    ]);
    return reviewAccess(authorizer, subjectOf(spec), spec);
  },
  SelfSubjectRulesReview: ({ authorizer }, { user }, spec) => {
    const { namespace } = spec;
    if (typeof namespace !== 'string' || namespace === '')
      throw statusErrors.badRequest('no namespace on request');
    const rules = authorizer.rulesFor(user, namespace);
    const errors = authorizer.ruleErrors(user, namespace);
    const resourceRules = rules.filter((rule) => (rule.resources ?? []).length > 0);
    const nonResourceRules = rules.filter((rule) => (rule.nonResourceURLs ?? []).length > 0);
    return {
      resourceRules: resourceRules.map(({ verbs, apiGroups, resources, resourceNames }) => ({
        verbs,
        apiGroups,
        resources,
        ...(resourceNames === undefined ? {} : { resourceNames }),
      })),
      nonResourceRules: nonResourceRules.map(({ verbs, nonResourceURLs }) => ({ verbs, nonResourceURLs })),
      incomplete: errors.includes(nodeRulesError),
      ...(errors.length === 0 ? {} : { evaluationError: joinErrors(errors) }),
    };
  },
};

function userStatus({ name, groups, uid, extra }: UserInfo): object {
  return {
    username: name,
    ...(uid === undefined ? {} : { uid }),
    groups,
    ...(extra === undefined ? {} : { extra }),
  };
}

/** Authenticates a token for the requested audiences, which default to the apiserver's audiences. */
async function reviewToken(tokens: Tokens, spec: Spec): Promise<object> {
  const { token } = spec;
  if (typeof token !== 'string' || token === '')
    throw statusErrors.badRequest('token is required for TokenReview in authentication');
  const requestedAudiences = Array.isArray(spec.audiences) ? spec.audiences.map(String) : [];
  const result = await tokens.authenticate(
    token,
    requestedAudiences.length === 0 ? undefined : requestedAudiences,
  );
  if (!result.isValid)
    return {
      user: {},
      error:
        result.reason === 'invalid bearer token' ? result.reason : `[invalid bearer token, ${result.reason}]`,
    };
  return {
    authenticated: true,
    user: userStatus(result.user),
    audiences: result.audiences,
  };
}

function reviewAccess(authorizer: Authorizer, user: UserInfo, spec: Spec): object {
  const { allowed, reason } = authorizer.authorize(user, attributesOf(spec));
  const { evaluationError } = parseReviewSelectors(
    isObject(spec.resourceAttributes) ? spec.resourceAttributes : {},
  );
  return {
    allowed,
    ...(reason === '' ? {} : { reason }),
    ...(evaluationError === '' ? {} : { evaluationError }),
  };
}

/**
 * Returns the user whose access is reviewed. As in Kubernetes, the user gets only the groups that the spec
 * lists.
 */
function subjectOf(spec: Spec): UserInfo {
  const groups = Array.isArray(spec.groups) ? spec.groups.map(String) : [];
  return { name: stringField(spec, 'user'), groups };
}

/** The error has an empty kind, as in Kubernetes. */
function assertValid(errors: readonly FieldError[]): void {
  if (errors.length > 0) throw statusErrors.invalid({ group: authorizationGroup, kind: '' }, '', errors);
}

function attributeErrors(spec: Spec): FieldError[] {
  const { resourceAttributes: resource, nonResourceAttributes: nonResource } = spec;
  if (isObject(resource) && isObject(nonResource))
    return [
      fieldErrors.invalid(
        'spec.nonResourceAttributes',
        goNonResourceAttributes(spec),
        'cannot be specified in combination with resourceAttributes',
      ),
    ];
  if (isObject(resource)) return reviewSelectorErrors(resource);
  if (isObject(nonResource)) return [];
  return [
    fieldErrors.invalid(
      'spec.resourceAttributes',
      null,
      'exactly one of nonResourceAttributes or resourceAttributes must be specified',
    ),
  ];
}

/**
 * A review must have empty metadata. The fields that are not checked here are cleared or ignored by
 * Kubernetes.
 */
function metadataErrors(metadata: ObjectMeta, detail = 'must be empty'): FieldError[] {
  const {
    name,
    generateName,
    resourceVersion,
    generation,
    labels,
    annotations,
    ownerReferences,
    finalizers,
  } = metadata;
  const hasItems = [labels, annotations, ownerReferences, finalizers].some(
    (items) => Object.keys(items ?? {}).length > 0,
  );
  if (!hasItems && ![name, generateName, resourceVersion, generation].some(Boolean)) return [];
  const { managedFields, ...otherFields } = metadata;
  return [
    fieldErrors.invalid('metadata', { ...otherFields, name: name || undefined, managedFields }, detail),
  ];
}

function subjectErrors(spec: Spec): FieldError[] {
  const groups = Array.isArray(spec.groups) ? spec.groups : [];
  const name = stringField(spec, 'user');
  if (name !== '' || groups.length > 0) return [];
  return [fieldErrors.invalid('spec.user', name, 'at least one of user or group must be specified')];
}

function localReviewErrors(spec: Spec, namespace: string): FieldError[] {
  const resource = isObject(spec.resourceAttributes) ? spec.resourceAttributes : undefined;
  if (resource === undefined)
    return [
      fieldErrors.invalid(
        'spec.nonResourceAttributes',
        goNonResourceAttributes(spec),
        'disallowed on this kind of request',
      ),
    ];
  const requestedNamespace = stringField(resource, 'namespace');
  const field = 'spec.resourceAttributes.namespace';
  return requestedNamespace === namespace
    ? []
    : [fieldErrors.invalid(field, requestedNamespace, 'must match metadata.namespace')];
}

function attributesOf(spec: Spec): Attributes {
  const resource = isObject(spec.resourceAttributes) ? spec.resourceAttributes : undefined;
  const nonResource = isObject(spec.nonResourceAttributes) ? spec.nonResourceAttributes : {};
  if (resource === undefined)
    return { verb: stringField(nonResource, 'verb'), path: stringField(nonResource, 'path') };
  return {
    verb: stringField(resource, 'verb'),
    group: stringField(resource, 'group'),
    resource: stringField(resource, 'resource'),
    subresource: stringField(resource, 'subresource'),
    namespace: stringField(resource, 'namespace'),
    name: stringField(resource, 'name'),
    fieldSelector: parseReviewSelectors(resource).fieldSelector,
  };
}

/** Returns the nonResourceAttributes as Go prints them. */
function goNonResourceAttributes({ nonResourceAttributes: attributes }: Spec): object | null {
  return isObject(attributes)
    ? { Path: stringField(attributes, 'path'), Verb: stringField(attributes, 'verb') }
    : null;
}

function namespaceOf({ path }: ApiCall): string {
  return decodeURIComponent(/\/namespaces\/([^/]+)\//.exec(path)?.[1] ?? '');
}

function stringField(source: Spec, field: string): string {
  const value = source[field];
  return typeof value === 'string' ? value : '';
}
