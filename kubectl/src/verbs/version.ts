import { isObject } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import type { Verb } from '../session.js';

export const version: Verb = {
  name: 'version',
  usage: '',
  flags: ['--client'],
  async run(session) {
    if (session.args.words.length > 0)
      throw new KubectlError(`extra arguments: [${session.args.words.join(' ')}]`);
    session.print(`Client Version: the built-in kubectl of kubelab ${session.context.version}`);
    if (session.args.has('client')) return;
    const server = await session.send({ method: 'GET', path: '/version' });
    session.print(`Server Version: ${isObject(server) ? server.gitVersion : 'unknown'}`);
  },
};
