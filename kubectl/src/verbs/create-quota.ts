import { knownKind } from '@kubelab/api';
import { parseResourceList } from '../arguments.js';
import { rethrowAsFailure } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

export const createQuota: Verb = {
  name: 'create quota|resourcequota',
  usage: 'NAME --hard=RESOURCE=AMOUNT,...',
  flags: ['--hard=RESOURCE=AMOUNT,...', '--scopes=SCOPE,...', ...writeFlags],
  async run(session) {
    const spec = {
      hard: parseResourceList(session.args.text('hard')),
      scopes: session.args.text('scopes')?.split(','),
    };
    await session
      .createNamed(knownKind('', 'v1', 'ResourceQuota'), { spec, status: {} })
      .catch(rethrowAsFailure('create quota:'));
  },
};
