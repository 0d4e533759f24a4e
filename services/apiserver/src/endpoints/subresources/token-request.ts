import {
  decodeAs,
  type FieldError,
  fieldErrors,
  isObject,
  type KubeObject,
  nodeKind,
  type Pod,
  podKind,
  secretKind,
  statusErrors,
  timestamp,
  tokenRequestKind,
  trackUpdate,
} from '@kubelab/api';
import { type BoundObject, signToken, type TokenClaims } from '@kubelab/pki/tokens';
import { assertTokenForOwnPod } from '../../admission/node-restriction.js';
import type { Authorizer } from '../../auth/authorize.js';
import type { Tokens } from '../../auth/tokens/index.js';
import type { ApiReply } from '../../request/contract.js';
import { parseBody, reply } from '../negotiate.js';
import type { ObjectCall } from '../objects.js';

const group = 'authentication.k8s.io';
const defaultLifetimeSeconds = 3_600;
const lifetimeSecondsMin = 600;
const lifetimeSecondsMax = 2 ** 32;
/**
 * The token lifetime in the volumes that admission adds. Old clients read such a token only once, so it stays
 * valid for a year. Its claim `warnafter` names the time by which it should have been renewed (KEP-1205,
 * `--service-account-extend-token-expiration`).
 */
const projectedTokenSeconds = 3_607;
const extendedSeconds = 365 * 86_400;

interface TokenRequestSpec {
  readonly audiences: readonly string[];
  /** The audiences in the request. If there are none, the token is for the apiserver. */
  readonly requestedAudiences: readonly string[];
  readonly lifetimeSeconds: number;
  readonly boundRef: { apiVersion: string; kind: string; name: string; uid: string } | undefined;
}

/**
 * POST serviceaccounts/NAME/token: creates a token for the account. The token expires, and becomes invalid
 * when the object to which it is bound is deleted
 * (https://kubernetes.io/docs/reference/kubernetes-api/authentication-resources/token-request-v1/).
 */
export async function createToken(
  request: ObjectCall,
  tokens: Tokens,
  authorizer: Authorizer,
): Promise<ApiReply> {
  const { kind, namespace, name, call, form, apiObjects, scope, world } = request;
  const { value } = parseBody(call);
  const { object } = decodeAs(
    tokenRequestKind.schema,
    value,
    'TokenRequest in version "v1" cannot be handled as a TokenRequest',
  );
  const metadata = isObject(object.metadata) ? object.metadata : {};
  checkMetadata(metadata, { namespace, name });
  const { body } = await apiObjects.admitRequestBody(scope, request, {
    bodyKind: tokenRequestKind,
    body: object,
  });
  const spec = readSpec(body.spec, tokens.config.audiences);
  const { boundRef, requestedAudiences } = spec;
  if (apiObjects.restrictsNodes)
    assertTokenForOwnPod(authorizer, scope.user, {
      kind,
      namespace,
      name,
      boundObject: boundRef,
      audiences: requestedAudiences,
    });
  const account = await getAccount(request, body.metadata.uid);
  checkLifetime(spec.lifetimeSeconds);
  const bound = await resolveBoundObjects(request, spec.boundRef);
  const nowSeconds = Math.floor(world.clock.nowMs() / 1000);
  const isExtended =
    bound.pod !== undefined &&
    spec.lifetimeSeconds === projectedTokenSeconds &&
    spec.audiences.every((audience) => tokens.config.audiences.includes(audience));
  const claims: TokenClaims = {
    namespace,
    serviceAccount: { name, uid: account.metadata.uid ?? '' },
    ...bound,
    audiences: spec.audiences,
    issuedAt: nowSeconds,
    expires: nowSeconds + (isExtended ? extendedSeconds : spec.lifetimeSeconds),
    warnAfter: isExtended ? nowSeconds + spec.lifetimeSeconds : undefined,
    id: world.random.uuid(),
  };
  const tokenRequest: KubeObject = {
    ...body,
    spec: { ...(isObject(body.spec) ? body.spec : {}), expirationSeconds: spec.lifetimeSeconds },
  };
  const writeContext = { manager: scope.fieldManager, subresource: 'token', nowMs: nowSeconds * 1000 };
  trackUpdate({ kind: tokenRequestKind, ...writeContext }, undefined, tokenRequest);
  const response = {
    kind: 'TokenRequest',
    apiVersion: `${group}/v1`,
    metadata: {
      ...tokenRequest.metadata,
      uid: account.metadata.uid,
      creationTimestamp: timestamp(nowSeconds * 1000),
    },
    spec: {
      audiences: spec.audiences,
      expirationSeconds: spec.lifetimeSeconds,
      boundObjectRef: boundRef === undefined ? null : { ...boundRef, uid: boundRef.uid || undefined },
    },
    status: {
      token: scope.dryRun
        ? ''
        : signToken(tokens.config.signer ?? tokens.config.keys.signingKey, tokens.config.issuer, claims),
      expirationTimestamp: timestamp((nowSeconds + spec.lifetimeSeconds) * 1000),
    },
  };
  return reply(call, 201, response, form);
}

async function getAccount({ apiObjects, kind, namespace, name }: ObjectCall, uid = ''): Promise<KubeObject> {
  const account = await apiObjects.get({ kind, namespace, name });
  if (uid === '' || uid === account.metadata.uid) return account;
  const why = `the UID in the token request (${uid}) does not match the UID of the service account (${account.metadata.uid})`;
  throw statusErrors.conflict({ group, resource: 'TokenRequest' }, name, why);
}

function checkMetadata(
  metadata: Record<string, unknown>,
  account: { readonly namespace: string; readonly name: string },
): void {
  const differs = (sent: unknown, actual: string) =>
    typeof sent === 'string' && sent !== '' && sent !== actual;
  const errors: FieldError[] = [];
  if (differs(metadata.name, account.name))
    errors.push(
      fieldErrors.invalid('metadata.name', metadata.name, 'must match the service account name if specified'),
    );
  if (differs(metadata.namespace, account.namespace))
    errors.push(
      fieldErrors.invalid(
        'metadata.namespace',
        metadata.namespace,
        'must match the service account namespace if specified',
      ),
    );
  if (errors.length > 0) throw statusErrors.invalid({ group, kind: 'TokenRequest' }, account.name, errors);
}

function checkLifetime(lifetimeSeconds: number): void {
  const errors: FieldError[] = [];
  const field = 'spec.expirationSeconds';
  if (lifetimeSeconds < lifetimeSecondsMin)
    errors.push(
      fieldErrors.invalid(field, lifetimeSeconds, 'may not specify a duration less than 10 minutes'),
    );
  if (lifetimeSeconds > lifetimeSecondsMax)
    errors.push(
      fieldErrors.invalid(field, lifetimeSeconds, 'may not specify a duration larger than 2^32 seconds'),
    );
  if (errors.length > 0) throw statusErrors.invalid({ group, kind: 'TokenRequest' }, '', errors);
}

function readSpec(value: unknown, defaultAudiences: readonly string[]): TokenRequestSpec {
  const spec = isObject(value) ? value : {};
  const lifetimeSeconds =
    typeof spec.expirationSeconds === 'number' ? spec.expirationSeconds : defaultLifetimeSeconds;
  const audiences = Array.isArray(spec.audiences) ? spec.audiences.map(String) : [];
  const bound = isObject(spec.boundObjectRef) ? spec.boundObjectRef : undefined;
  const boundField = (name: string) => (typeof bound?.[name] === 'string' ? bound[name] : '');
  return {
    audiences: audiences.length === 0 ? defaultAudiences : audiences,
    requestedAudiences: audiences,
    lifetimeSeconds,
    boundRef:
      bound === undefined
        ? undefined
        : {
            apiVersion: boundField('apiVersion'),
            kind: boundField('kind'),
            name: boundField('name'),
            uid: boundField('uid'),
          },
  };
}

type BoundClaims = Pick<TokenClaims, 'pod' | 'secret' | 'node'>;

async function resolveBoundObjects(
  { apiObjects, namespace, name }: ObjectCall,
  bound: TokenRequestSpec['boundRef'],
): Promise<BoundClaims> {
  if (bound === undefined) return {};
  const getBoundObject = async (kind: typeof podKind, objectNamespace: string) => {
    const object = await apiObjects.get({ kind, namespace: objectNamespace, name: bound.name });
    if (bound.uid !== '' && bound.uid !== object.metadata.uid) throw uidConflict(bound);
    return object;
  };
  switch (bound.apiVersion.includes('/') ? '' : bound.kind) {
    case 'Pod': {
      const pod = (await apiObjects.get({ kind: podKind, namespace, name: bound.name })) as Pod;
      if (pod.spec?.serviceAccountName !== name)
        throw statusErrors.badRequest(
          `cannot bind token for serviceaccount "${name}" to pod running with different serviceaccount name.`,
        );
      if (bound.uid !== '' && bound.uid !== pod.metadata.uid) throw uidConflict(bound);
      const nodeName = pod.spec.nodeName ?? '';
      if (nodeName === '') return { pod: toBoundObject(pod) };
      // The token contains the node's name even if the node no longer exists.
      const uid = (await apiObjects.storage.get(nodeKind, '', nodeName))?.metadata.uid;
      return { pod: toBoundObject(pod), node: { name: nodeName, uid } };
    }
    case 'Node':
      return { node: toBoundObject(await getBoundObject(nodeKind, '')) };
    case 'Secret':
      return { secret: toBoundObject(await getBoundObject(secretKind, namespace)) };
    default: {
      const [apiGroup = '', version = ''] = bound.apiVersion.includes('/')
        ? bound.apiVersion.split('/')
        : ['', bound.apiVersion];
      throw statusErrors.badRequest(
        `cannot bind token to object of type ${apiGroup}/${version}, Kind=${bound.kind}`,
      );
    }
  }
}

function toBoundObject({ metadata }: KubeObject): BoundObject {
  return { name: metadata.name, uid: metadata.uid ?? '' };
}

function uidConflict({ kind, name, uid }: NonNullable<TokenRequestSpec['boundRef']>) {
  const mismatch = `the UID in the bound object reference (${uid}) does not match the UID in record`;
  return statusErrors.conflict(
    { group: '', resource: kind },
    name,
    `${mismatch}. The object might have been deleted and then recreated`,
  );
}
