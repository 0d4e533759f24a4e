import { groupVersionOf, type KindInfo, qualifiedResource } from '@kubelab/api';
import { columns } from '@kubelab/terminal';
import { KubectlError } from '../contract.js';
import { preferred, servedKinds } from '../discovery.js';
import type { Verb } from '../session.js';

export const apiResources: Verb = {
  name: 'api-resources',
  usage: '',
  flags: ['--api-group=GROUP', '--namespaced', '-o, --output=wide|name', '--no-headers'],
  async run(session) {
    const { args } = session;
    const output = args.text('output') ?? '';
    if (!['', 'wide', 'name'].includes(output)) throw new KubectlError(`--output ${output} is not available`);
    const key = ({ group, resource }: KindInfo) => `${group} ${resource}`;
    const kinds = preferred(await servedKinds(session))
      .filter(({ group }) => group === (args.text('api-group') ?? group))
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
    const table = (args.has('no-headers') ? rows : [header, ...rows]).map((row) =>
      output === 'wide' ? row : row.slice(0, -2),
    );
    for (const line of output === 'name' ? kinds.map(qualifiedResource) : columns(table)) session.print(line);
  },
};
