import { groupVersionOf, type KindInfo, qualifiedResource } from '@kubelab/api';
import { RefusedError } from '../contract.js';
import { preferred, servedKinds } from '../discovery.js';
import { continuedTable } from '../printers.js';
import type { Verb } from '../session.js';

export const apiResources: Verb = {
  name: 'api-resources',
  usage: '',
  flags: ['--api-group=GROUP', '--namespaced', '-o, --output=wide|name', '--no-headers'],
  async run(session) {
    const { args } = session;
    if (args.words.length > 0) throw session.usageError(`unexpected arguments: [${args.words.join(' ')}]`);
    const output = args.text('output') ?? '';
    if (!['', 'wide', 'name'].includes(output)) throw new RefusedError(`--output ${output}`);
    const key = ({ group, resource }: KindInfo) => `${group} ${resource}`;
    const kinds = preferred(await servedKinds(session))
      .filter(({ group }) => group === (args.all('api-group').at(-1) ?? group))
      .filter(
        ({ namespaced }) => args.text('namespaced') === undefined || namespaced === args.has('namespaced'),
      )
      .sort((a, b) => (key(a) < key(b) ? -1 : 1));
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
    const shown = (row: string[]) => (output === 'wide' ? row : row.slice(0, -2));
    const table = continuedTable(args)(shown(header), rows.map(shown));
    for (const line of output === 'name' ? kinds.map(qualifiedResource) : table) session.print(line);
  },
};
