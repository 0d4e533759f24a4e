import { serviceKind } from '@kubelab/api';
import { parseLabels } from '../arguments.js';
import { KubectlError } from '../contract.js';
import { type Verb, writeFlags } from '../session.js';
import { readSelectedObjects } from '../targets.js';

export const setSelector: Verb = {
  name: 'set selector',
  usage: 'service NAME KEY=VALUE,...',
  flags: writeFlags,
  async run(session) {
    const { positionals } = session.args;
    const value = parseLabels(
      positionals
        .at(-1)
        ?.replaceAll('==', '=')
        .replace(/ *([=,]) */g, '$1'),
    );
    await session.tryEach(
      await readSelectedObjects(session, { objectArgs: positionals.slice(0, -1) }),
      async (service) => {
        if (service.kind !== serviceKind)
          throw new KubectlError('setting a selector is only supported for Services');
        session.report(
          await session.patch(service, 'json', [{ op: 'add', path: '/spec/selector', value }]),
          'selector updated',
        );
      },
    );
  },
};
