// Cases that determine the user: impersonation, and the issuing and validation of tokens.

import type { RandomChoice } from '../../random/pick.js';
import type { AccessCase, CaseGenerator } from '../contract.js';
import { issuer, pickNode, pickUser } from '../identities.js';
import { userRequest } from './requests.js';

const authenticationPath = '/apis/authentication.k8s.io/v1';
const whoami = { method: 'POST', path: `${authenticationPath}/selfsubjectreviews`, body: {} };

export const impersonation: CaseGenerator = (pick) => {
  const account = `system:serviceaccount:${pick('a:a', 'a:a', 'b:a', 'a:b', 'a', 'a:a:a', 'A:a', 'a:a_b')}`;
  const pickGroup = () =>
    pick(
      'devs',
      'devs',
      'devs,ops',
      'system:masters',
      'system:nodes',
      'system:authenticated',
      'system:unauthenticated',
    );
  const extraKey = pick('scope', 'Scope', 'a.test%2Fb', 'a%zz');
  return {
    ...pick<Omit<AccessCase, 'as'>>(whoami, whoami, userRequest(pick)),
    as: pick('deputy', 'deputy', 'admin', pickUser(pick)),
    headers: {
      'impersonate-user': pick('ann', 'bob', account, account, 'system:anonymous', 'system:node:a'),
      ...pick<object>({}, { 'impersonate-group': pick([pickGroup()], [pickGroup(), pickGroup()]) }),
      ...pick<object>({}, {}, { 'impersonate-uid': pick('a', 'b') }),
      ...pick<object>({}, {}, { [`impersonate-extra-${extraKey}`]: pick(['a'], ['a', 'b']) }),
    },
  };
};

const pickAudiences = (pick: RandomChoice): string[] =>
  pick([], [], [issuer], ['vault'], [pick('driver', 'other')], pick(['vault', issuer], [issuer, 'vault']));

/** Times stay 30 s away from the limit of the tolerated clock skew, so that delays do not matter. */
function pickClaims(pick: RandomChoice): Record<string, unknown> {
  const pickReference = (resource: string) => {
    const valid = { name: 'a', uid: `uid(${resource}/a)` };
    return pick(valid, valid, valid, valid, pick({ ...valid, name: 'new' }, { ...valid, uid: 'old' }));
  };
  const [pod, node, secret, serviceaccount] = ['pods', 'nodes', 'secrets', 'serviceaccounts'].map(
    pickReference,
  );
  const start = pick(-3_600, -3_600, 0, 30, 90);
  return {
    iss: pick(issuer, issuer, issuer, pick(issuer, issuer, 'https://other.test')),
    sub: `system:serviceaccount:a:${serviceaccount?.name}`,
    aud: pick<unknown>(issuer, [issuer], [issuer, 'vault'], ['vault', issuer], ['vault']),
    iat: start,
    nbf: start,
    exp: pick(3_600, 3_600, 30, -30, -90),
    jti: pick('a', undefined),
    'kubernetes.io': {
      namespace: 'a',
      serviceaccount,
      ...pick<object>({}, { pod }, { pod, node }, { node }, { secret }),
    },
  };
}

export const tokenUse: CaseGenerator = (pick) => {
  const bootstrapToken = `${pick('normal', 'normal', 'lapsed', 'unused', 'absent')}.abcdefghijklmno${pick('p', 'p', 'x')}`;
  const token = pick(
    'signed',
    'signed',
    'signed',
    bootstrapToken,
    pick('ann', 'legacy', 'legacy', 'unknown'),
  );
  const claims = token === 'signed' ? { claims: pickClaims(pick) } : {};
  const spec = { token: `token(${token})`, audiences: pickAudiences(pick) };
  const review = { as: 'admin', method: 'POST', path: `${authenticationPath}/tokenreviews`, body: { spec } };
  return { ...pick<AccessCase>(review, review, { as: token, ...whoami }), ...claims };
};

export const tokenRequest: CaseGenerator = (pick) => {
  const account = pick('a', 'a', 'a', 'b');
  const kind = pick('Pod', 'Pod', 'Pod', pick('Secret', 'Node', 'ConfigMap'));
  const name = pick(account, account, account, pick('a', 'b', 'pending', 'new'));
  const uid = `uid(${kind.toLowerCase()}s/${name})`;
  const reference = { apiVersion: 'v1', kind, name, uid: pick(uid, uid, uid, pick(uid, '', 'old')) };
  const spec = {
    audiences: pickAudiences(pick),
    expirationSeconds: pick(undefined, 600, 3_607, 3_607, pick(599, 86_400, 2 ** 32 + 1)),
    boundObjectRef: pick(reference, reference, reference, reference, undefined),
  };
  return {
    as: pick(pickNode(pick), pickNode(pick), 'strongNode', 'admin', pickUser(pick)),
    method: 'POST',
    path: `/api/v1/namespaces/a/serviceaccounts/${account}/token`,
    body: { spec },
  };
};
