import { goText, isObject, type PolicyRule } from '@kubelab/api';
import { columns } from '@kubelab/terminal';
import { KubectlError } from '../contract.js';
import { ruleRows, ruleTitles } from '../describe/access.js';
import { resolveKind } from '../discovery.js';
import type { Session, Verb } from '../session.js';
import { nonResourceVerbPattern, resourceVerbPattern } from './create-access.js';

const encoder = new TextEncoder();

export const canI: Verb = {
  name: 'auth can-i',
  usage: '(VERB (TYPE[/NAME] | /PATH) | --list) [--as USER]',
  flags: ['-A, --all-namespaces', '--subresource=NAME', '--list', '-q, --quiet'],
  async run(session) {
    const { args } = session;
    if (args.isEnabled('list')) return printRules(session);
    const [verb, target, ...extraArgs] = args.positionals;
    if (verb === undefined || target === undefined || extraArgs.length > 0)
      throw new KubectlError('you must specify two arguments: verb resource or verb resource/resourceName.');
    const isNonResourceUrl = target.startsWith('/');
    if (isNonResourceUrl && args.text('subresource'))
      throw new KubectlError('--subresource can not be used with NonResourceURL');
    const spec = isNonResourceUrl
      ? { nonResourceAttributes: { verb, path: target } }
      : { resourceAttributes: { verb, ...(await resolveResourceAttributes(session, target)) } };
    if (
      isNonResourceUrl
        ? !nonResourceVerbPattern.test(verb)
        : !resourceVerbPattern.test(verb) && !args.isEnabled('all-namespaces')
    )
      session.warn(`Warning: verb '${verb}' is not a known verb\n`);
    const { allowed, reason, evaluationError } = await submitReview(session, 'SelfSubjectAccessReview', spec);
    if (!args.isEnabled('quiet'))
      session.print(allowed === true ? 'yes' : ['no', reason, evaluationError].filter(Boolean).join(' - '));
    // An empty error sets exit code 1 without printing a message.
    if (allowed !== true) throw new KubectlError('', { prefix: '' });
  },
};

export const whoAmI: Verb = {
  name: 'auth whoami',
  usage: '',
  flags: [],
  async run(session) {
    const { userInfo } = await submitReview(
      session,
      'SelfSubjectReview',
      undefined,
      'authentication.k8s.io/v1',
    );
    const { username, uid, groups, extra } = isObject(userInfo) ? userInfo : {};
    const extraRows = Object.entries(extra ?? {}).map(([key, values]) => [`Extra: ${key}`, values]);
    const rows = [
      ...Object.entries({ ATTRIBUTE: 'VALUE', Username: username, UID: uid, Groups: groups }),
      ...extraRows.sort(),
    ];
    for (const line of columns(rows.filter(([, value]) => value).map((row) => row.map(goText))))
      session.print(line);
  },
};

async function resolveResourceAttributes(session: Session, target: string) {
  const { args } = session;
  const [type = '', name] = target.split('/');
  const kind = type === '*' ? undefined : await resolveKind(session, type);
  const namespace = args.isEnabled('all-namespaces') ? undefined : session.namespace;
  if (kind === undefined && !['*', 'users', 'groups'].includes(type))
    session.warn(`Warning: the server doesn't have a resource type '${type}'\n`);
  if (kind?.namespaced === false && namespace !== undefined)
    session.warn(
      `Warning: resource '${kind.resource}' is not namespace scoped${kind.group && ` in group '${kind.group}'`}\n`,
    );
  return {
    namespace,
    name,
    group: kind?.group,
    resource: kind?.resource ?? type,
    subresource: args.text('subresource'),
  };
}

async function printRules(session: Session): Promise<void> {
  const { args } = session;
  if (args.positionals.length > 0) throw new KubectlError('list option must be specified with no arguments');
  if (args.isEnabled('quiet') || args.isEnabled('all-namespaces') || args.text('subresource'))
    throw new KubectlError(
      "list option can't be specified with neither quiet, all-namespaces nor subresource options",
    );
  const status = await submitReview(session, 'SelfSubjectRulesReview', { namespace: session.namespace });
  const rules = [status.resourceRules, status.nonResourceRules].flatMap((list): PolicyRule[] =>
    Array.isArray(list) ? list : [],
  );
  if (status.incomplete === true)
    session.warn(`Warning: the list may be incomplete: ${status.evaluationError}`);
  for (const line of columns([ruleTitles, ...ruleRows(rules)])) session.print(line);
}

/** Creates a review object, such as a SelfSubjectAccessReview, and returns the `status` of the response. */
async function submitReview(
  session: Session,
  kind: string,
  spec: object | undefined,
  apiVersion = 'authorization.k8s.io/v1',
): Promise<Readonly<Record<string, unknown>>> {
  const body = encoder.encode(JSON.stringify({ apiVersion, kind, spec }));
  const response = await session.send({
    method: 'POST',
    path: `/apis/${apiVersion}/${kind.toLowerCase()}s`,
    body,
  });
  if (isObject(response) && isObject(response.status)) return response.status;
  throw new KubectlError("the server's response is not an access review");
}
