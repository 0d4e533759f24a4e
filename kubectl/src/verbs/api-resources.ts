import { groupVersionOf, type KindInfo, qualifiedResource } from '@kubelab/api';
import { RefusedError } from '../contract.js';
import { preferredVersions, servedKinds } from '../discovery.js';
import { createTableFormatter } from '../printers.js';
import type { Verb } from '../session.js';

export const apiResources: Verb = {
  name: 'api-resources',
  usage: '',
  flags: [
    '--api-group=GROUP',
    '--namespaced',
    '-o, --output=wide|name',
    '--no-headers',
    '--verbs=VERBS',
    '--sort-by=name|kind',
  ],
  async run(session) {
    const { args } = session;
    if (args.positionals.length > 0) throw session.usageError(`unexpected arguments: [${args.positionals.join(' ')}]`);
    const output = args.text('output') ?? '';
    if (!['', 'wide', 'name'].includes(output)) throw new RefusedError(`--output ${output}`);
    const order = args.text('sort-by');
    if (order && order !== 'name' && order !== 'kind') throw new RefusedError(`--sort-by ${order}`);
    const sortKey = ({ group, kind, resource }: KindInfo) =>
      ({ name: resource, kind })[order ?? ''] ?? `${group} ${resource}`;
    const kinds = preferredVersions(await servedKinds(session))
      .filter(({ group }) => group === (args.allValues('api-group').at(-1) ?? group))
      .filter(
        ({ namespaced }) => args.text('namespaced') === undefined || namespaced === args.isEnabled('namespaced'),
      )
      .filter(({ verbs }) => args.list('verbs').every((verb) => verbs.includes(verb)))
      .sort((a, b) => Number(sortKey(a) > sortKey(b)) - Number(sortKey(a) < sortKey(b)));
    const header = ['NAME', 'SHORTNAMES', 'APIVERSION', 'NAMESPACED', 'KIND', 'VERBS', 'CATEGORIES'];
    const rows = kinds.map((kind) =>
      [
        kind.resource,
        kind.shortNames,
        groupVersionOf(kind),
        kind.namespaced,
        kind.kind,
        kind.verbs,
        kind.categories,
      ].map(String),
    );
    const visibleColumns = (row: string[]) => (output === 'wide' ? row : row.slice(0, -2));
    const table = createTableFormatter(args)(visibleColumns(header), rows.map(visibleColumns));
    for (const line of output === 'name' ? kinds.map(qualifiedResource) : table) session.print(line);
  },
};

export const apiVersions: Verb = {
  name: 'api-versions',
  usage: '',
  flags: [],
  async run(session) {
    const { positionals } = session.args;
    if (positionals.length > 0) throw session.usageError(`unexpected arguments: [${positionals.join(' ')}]`);
    for (const version of new Set((await servedKinds(session)).map(groupVersionOf).sort()))
      session.print(version);
  },
};
