// The user's side of the kind `api`: its parser, its description and its part of the schema.
import {
  type ApiFault,
  apiEffects,
  apiFaultCodes,
  apiFaultExemptions,
  apiVerbs,
  possibleVerbs,
} from '../api-fault.js';
import { FaultError, type Fields, faultLimits, namespaceForm, show } from '../fields.js';
import { formatDuration } from '../quantities.js';
import { list, text, whole } from '../schema.js';

type Effect = Pick<ApiFault, 'effect' | 'code' | 'retryAfterSeconds' | 'delayMs' | 'revision'>;

const resourceForm = /^[a-z][-a-z0-9]*(\.[-a-z0-9]+)*(\/([a-z]+|\*))?$/;

export function parseApiFault(fields: Fields): ApiFault {
  const effect = parseEffect(fields);
  const fault: ApiFault = {
    kind: 'api',
    ...effect,
    ...fields.filter('user', 'the name of a user'),
    ...fields.filter('group', 'the name of a group of users'),
    ...fields.filter('serviceAccount', 'NAMESPACE/NAME, such as shop/operator', /^[-a-z0-9]+\/[-a-z0-9.]+$/),
    ...fields.filter('userAgent', 'the beginning of a User-Agent'),
    ...parseVerbs(fields, effect),
    ...fields.filter(
      'resource',
      'a plural in lower case, such as pods, deployments.apps or widgets/status',
      resourceForm,
    ),
    ...fields.filter('namespace', 'the name of a namespace', namespaceForm),
    ...fields.filter('name', "an object's name, or its beginning and *", /^([^*]+\*?|\*)$/),
    ...fields.whole('skip', { least: 0, most: faultLimits.requestsMax }),
    ...fields.whole('count', { least: 1, most: faultLimits.requestsMax }),
  };
  const { user, serviceAccount, resource = '' } = fault;
  if (user !== undefined && serviceAccount !== undefined)
    throw new FaultError(fields.path('serviceAccount'), 'set either a user or a service account');
  if (user !== undefined && apiFaultExemptions.users.includes(user))
    throw new FaultError(fields.path('user'), `faults never hit ${user}, so that they can be healed`);
  if (/\.([^/]+)/.exec(resource)?.[1] === apiFaultExemptions.apiGroup)
    throw new FaultError(fields.path('resource'), `faults never hit ${resource}, so that they can be healed`);
  if (/\/[a-z]/.test(resource) && !possibleVerbs(effect).includes('update'))
    throw new FaultError(
      fields.path('resource'),
      `${fault.effect} is for watches and lists, which subresources do not have`,
    );
  return fault;
}

function parseEffect(fields: Fields): Effect {
  const effect = fields.choice('effect', apiEffects);
  const parsed: Effect = {
    effect,
    ...(effect === 'fail' ? { code: fields.choice('code', apiFaultCodes) } : {}),
    ...fields.whole('retryAfterSeconds', { least: 1, most: faultLimits.delayMsMax / 1_000 }),
    ...fields.duration('delay', { least: 1, most: faultLimits.delayMsMax }),
    ...fields.whole('revision', { least: 1, most: Number.MAX_SAFE_INTEGER }),
  };
  const onlyFor = (field: string, use: string) => new FaultError(fields.path(field), `is only for ${use}`);
  const needsDelay = effect === 'delay' || effect === 'lagWatch';
  if (effect !== 'fail' && fields.take('code') !== undefined) throw onlyFor('code', 'the effect fail');
  if (parsed.code !== 429 && parsed.retryAfterSeconds !== undefined)
    throw onlyFor('retryAfterSeconds', 'the code 429');
  if (effect !== 'staleList' && parsed.revision !== undefined)
    throw onlyFor('revision', 'the effect staleList');
  if (!needsDelay && effect !== 'holdWatch' && parsed.delayMs !== undefined)
    throw onlyFor('delay', 'the effects delay, lagWatch and holdWatch');
  if (needsDelay && parsed.delayMs === undefined)
    throw new FaultError(fields.path('delay'), `the effect ${effect} needs a time, such as 2s`);
  return parsed;
}

function parseVerbs(fields: Fields, effect: Effect): Pick<ApiFault, 'verbs'> {
  const possible = possibleVerbs(effect);
  const verbs = fields.names('verbs', apiVerbs.length, 'verbs: [update, patch]')?.map((given) => {
    const verb = possible.find((known) => known === given);
    if (verb !== undefined) return verb;
    const cause = effect.code === undefined ? `the effect ${effect.effect}` : `the code ${effect.code}`;
    throw new FaultError(
      fields.path('verbs'),
      `${cause} is possible for ${possible.join(', ')}, not for ${show(given)}`,
    );
  });
  return verbs === undefined ? {} : { verbs };
}

/** `API for user ann (update widgets in shop): requests fail with 409, 3 times` */
export function describeApiFault(fault: ApiFault): string {
  const { verbs, resource, name, namespace, skip = 0, count } = fault;
  const parts = [verbs?.join(', '), resource, name && `named ${name}`, namespace && `in ${namespace}`];
  const requests = parts.filter((part) => part !== undefined).join(' ');
  return [
    `API for ${describeClients(fault)}`,
    requests === '' ? '' : ` (${requests})`,
    `: ${describeEffect(fault)}`,
    count === undefined ? '' : `, ${count === 1 ? 'once' : `${count} times`}`,
    skip === 0 ? '' : `, after skipping ${skip}`,
  ].join('');
}

export function describeClients({ user, serviceAccount, group, userAgent }: ApiFault): string {
  const parts = [
    user && `user ${user}`,
    serviceAccount && `service account ${serviceAccount}`,
    group && `group ${group}`,
    userAgent && `agent ${userAgent}`,
  ];
  return parts.filter((part) => part !== undefined).join(', ') || 'all clients';
}

function describeEffect({ effect, code, delayMs = 0, revision }: Effect): string {
  const delay = formatDuration(delayMs);
  const texts: Record<Effect['effect'], string> = {
    fail: `requests fail with ${code}`,
    loseAnswer: 'answers are lost',
    delay: `requests are ${delay} late`,
    holdWatch: delayMs === 0 ? 'watches are held' : `watches are held and end with 410 after ${delay}`,
    lagWatch: `watches are ${delay} behind`,
    staleList: revision === undefined ? 'lists are stale' : `lists show revision ${revision}`,
  };
  return texts[effect];
}

/** The fields of a spec that no other kind has. */
export const apiFaultProperties = {
  effect: { ...text('For api: the effect on each request that matches.'), enum: [...apiEffects] },
  user: text('For api: only requests of this user.'),
  group: text('For api: only requests of users in this group.'),
  serviceAccount: text('For api: only requests of this service account, as NAMESPACE/NAME.'),
  userAgent: text('For api: only requests whose User-Agent begins with this text.'),
  verbs: list({ type: 'string', enum: [...apiVerbs] }, apiVerbs.length, 'For api: only these verbs.'),
  resource: text('For api: only this resource, such as pods, deployments.apps or widgets/status.'),
  skip: whole(0, 'For api: so many matching requests pass before the first is hit.'),
  code: { type: 'integer', enum: [...apiFaultCodes], description: 'For the effect fail: the HTTP status.' },
  retryAfterSeconds: whole(1, 'For the code 429: the value of Retry-After. Default: 1.'),
  revision: whole(1, 'For the effect staleList: a resourceVersion. Default: that of the injection.'),
};

export const apiFaultRules = [
  {
    rule: "self.kind != 'api' || has(self.effect)",
    message: `a fault of kind api needs an effect: ${apiEffects.join(', ')}`,
  },
  {
    rule: "!has(self.effect) || self.effect != 'fail' || has(self.code)",
    message: `the effect fail needs a code: ${apiFaultCodes.join(', ')}`,
  },
  {
    rule: "!has(self.effect) || !(self.effect in ['delay', 'lagWatch']) || has(self.delay)",
    message: 'this effect needs a delay, such as 2s',
  },
];
