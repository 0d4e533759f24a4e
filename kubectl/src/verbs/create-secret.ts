import { secretKind } from '@kubelab/api';
import { dataFlags, dataOf, dataUsage, encoded } from '../data-sources.js';
import { failedTo } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

export const createSecret: Verb = {
  name: 'create secret generic',
  usage: dataUsage,
  flags: [...dataFlags, '--type=TYPE', ...writeFlags],
  async run(session) {
    const metadata = { name: session.newName() };
    const data = encoded(await dataOf(session, 'Secret'));
    await session
      .create(secretKind, {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata,
        type: session.args.text('type'),
        data,
      })
      .catch(failedTo('create secret'));
  },
};
