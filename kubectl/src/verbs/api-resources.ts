import { groupVersionOf, type KindInfo, qualifiedResource } from '@kubelab/api';
import { UnsupportedUsageError } from '../contract.js';
import { fetchServedKinds, preferredVersions } from '../discovery.js';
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
    if (args.positionals.length > 0)
      throw session.usageError(`unexpected arguments: [${args.positionals.join(' ')}]`);
    const outputFormat = args.text('output') ?? '';
    if (!['', 'wide', 'name'].includes(outputFormat))
      throw new UnsupportedUsageError(`--output ${outputFormat}`);
    const sortField = args.text('sort-by');
    if (sortField && sortField !== 'name' && sortField !== 'kind')
      throw new UnsupportedUsageError(`--sort-by ${sortField}`);
    const sortKey = ({ group, kind, resource }: KindInfo) =>
      ({ name: resource, kind })[sortField ?? ''] ?? `${group} ${resource}`;
    const kinds = preferredVersions(await fetchServedKinds(session))
      .filter(({ group }) => group === (args.allValues('api-group').at(-1) ?? group))
      .filter(
        ({ namespaced }) =>
          args.text('namespaced') === undefined || namespaced === args.isEnabled('namespaced'),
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
    const visibleColumns = (row: string[]) => (outputFormat === 'wide' ? row : row.slice(0, -2));
    const tableLines = createTableFormatter(args)(visibleColumns(header), rows.map(visibleColumns));
    for (const line of outputFormat === 'name' ? kinds.map(qualifiedResource) : tableLines)
      session.print(line);
  },
};

export const apiVersions: Verb = {
  name: 'api-versions',
  usage: '',
  flags: [],
  async run(session) {
    const { positionals } = session.args;
    if (positionals.length > 0) throw session.usageError(`unexpected arguments: [${positionals.join(' ')}]`);
    for (const version of new Set((await fetchServedKinds(session)).map(groupVersionOf).sort()))
      session.print(version);
  },
};
