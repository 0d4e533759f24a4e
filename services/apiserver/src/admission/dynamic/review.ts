import {
  groupVersionOf,
  isKubeObject,
  isObject,
  jsonText,
  type KindInfo,
  type KubeObject,
  parseExact,
  type Status,
} from '@kubelab/api';
import type { ReviewedAttributes } from '../contract.js';
import { convertObject } from './equivalents.js';

/**
 * AdmissionReview of admission.k8s.io/v1
 * (https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/).
 */
const apiVersion = 'admission.k8s.io/v1';
const optionKinds = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions' } as const;

/**
 * The request of an AdmissionReview without its objects. Expressions use it too. `as` is the
 * version that the matching rule names.
 */
export function requestOf(attributes: ReviewedAttributes, as: KindInfo): Record<string, unknown> {
  const { scope, operation, kind, bodyKind, subresource, object } = attributes;
  const { user, dryRun } = scope;
  const resourceOf = ({ group, version, resource }: KindInfo) => ({ group, version, resource });
  const kindOf = (versionKind: KindInfo) => {
    const { group, version, kind: name } = bodyKind ?? versionKind;
    return operation === 'CONNECT'
      ? { group: '', version: 'v1', kind: object.kind }
      : { group, version, kind: name };
  };
  const sub = subresource === '' ? {} : { subResource: subresource, requestSubResource: subresource };
  const { namespace = '' } = object.metadata;
  return {
    kind: kindOf(as),
    resource: resourceOf(as),
    requestKind: kindOf(kind),
    requestResource: resourceOf(kind),
    ...sub,
    name: object.metadata.name,
    // For admission, a Namespace's namespace is its own name.
    ...(kind.namespaced ? { namespace } : isNamespace(kind) ? { namespace: object.metadata.name } : {}),
    operation,
    userInfo: {
      username: user.name,
      ...(user.uid === undefined ? {} : { uid: user.uid }),
      groups: [...user.groups],
      ...(user.extra === undefined ? {} : { extra: user.extra }),
    },
    dryRun,
    options: optionsOf(attributes),
  };
}

function optionsOf(attributes: ReviewedAttributes): object | null {
  const { operation, scope, options } = attributes;
  if (operation === 'CONNECT') return null;
  const { uid, resourceVersion } = options?.preconditions ?? {};
  const preconditions =
    uid === undefined && resourceVersion === undefined ? undefined : { uid, resourceVersion };
  const given = { ...(operation === 'DELETE' ? { ...options, preconditions } : scope.sentOptions) };
  return {
    kind: optionKinds[operation],
    apiVersion: 'meta.k8s.io/v1',
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
    ...(scope.dryRun ? { dryRun: ['All'] } : {}),
  };
}

function isNamespace({ group, kind }: KindInfo): boolean {
  return group === '' && kind === 'Namespace';
}

/** The objects of the request in the version `as`. */
export async function objectsOf(
  { operation, object, old, kind, bodyKind }: ReviewedAttributes,
  as: KindInfo,
): Promise<{ readonly object: object | null; readonly oldObject: object | null }> {
  if (operation === 'CONNECT') {
    const { metadata: _target, ...options } = object;
    return { object: options, oldObject: null };
  }
  const shown = bodyKind ?? as;
  const typed = async (original: KubeObject) => ({
    ...(await convertObject(original, bodyKind ?? kind, shown)),
    apiVersion: groupVersionOf(shown),
    kind: shown.kind,
  });
  return {
    object: operation === 'DELETE' ? null : await typed(object),
    oldObject: old === undefined ? null : await typed(old),
  };
}

export async function reviewOf(attributes: ReviewedAttributes, as: KindInfo, uid: string): Promise<string> {
  const { object, oldObject } = await objectsOf(attributes, as);
  const isNamed =
    attributes.object.metadata.name !== '' && attributes.scope.request?.verb !== 'deletecollection';
  const request = {
    uid,
    ...requestOf(attributes, as),
    name: isNamed ? attributes.object.metadata.name : undefined,
    object: withoutEmptyName(object),
    oldObject,
  };
  return jsonText({ kind: 'AdmissionReview', apiVersion, request });
}

/** Omits an empty name. It occurs because mutating webhooks run before a name is generated. */
function withoutEmptyName(object: object | null): object | null {
  if (!isKubeObject(object) || object.metadata.name !== '') return object;
  return { ...object, metadata: { ...object.metadata, name: undefined } };
}

export interface ReviewAnswer {
  readonly allowed: boolean;
  readonly status: {
    readonly code?: number;
    readonly message?: string;
    readonly reason?: string;
    readonly details?: Status['details'];
  };
  readonly warnings: readonly string[];
  readonly auditAnnotations: Readonly<Record<string, unknown>>;
  /** JSON patch (RFC 6902). Undefined if nothing changes. */
  readonly patch: unknown;
}

/** Parses the response to the review `uid`. Throws an Error with the reason if it is invalid. */
export function parseAnswer(text: string, uid: string): ReviewAnswer {
  const body: unknown = JSON.parse(text);
  const fieldOf = (value: unknown, key: string): unknown => (isObject(value) ? value[key] : undefined);
  const received = `${String(fieldOf(body, 'apiVersion') ?? '')}, Kind=${String(fieldOf(body, 'kind') ?? '')}`;
  if (received !== `${apiVersion}, Kind=AdmissionReview`)
    throw new Error(`expected webhook response of ${apiVersion}, Kind=AdmissionReview, got ${received}`);
  const response = fieldOf(body, 'response');
  if (!isObject(response)) throw new Error('webhook response was absent');
  if (response.uid !== uid)
    throw new Error(`expected response.uid="${uid}", got "${String(response.uid ?? '')}"`);
  const status = fieldOf(response, 'status');
  const { code, message, reason, details } = isObject(status) ? status : {};
  const warnings = Array.isArray(response.warnings) ? response.warnings.map(String) : [];
  return {
    allowed: response.allowed === true,
    status: {
      ...(typeof code === 'number' ? { code } : {}),
      ...(typeof message === 'string' ? { message } : {}),
      ...(typeof reason === 'string' ? { reason } : {}),
      ...(isObject(details) ? { details } : {}),
    },
    warnings,
    auditAnnotations: isObject(response.auditAnnotations) ? response.auditAnnotations : {},
    patch: patchOf(response),
  };
}

function patchOf({ patch, patchType }: Record<string, unknown>): unknown {
  if (patch === undefined || patch === null || patch === '') {
    if (patchType !== undefined)
      throw new Error('webhook returned response.patchType but not response.patch');
    return undefined;
  }
  if (patchType !== 'JSONPatch')
    throw new Error(`webhook returned invalid response.patchType of "${String(patchType ?? '')}"`);
  return parseExact(Buffer.from(String(patch), 'base64').toString('utf8'));
}
