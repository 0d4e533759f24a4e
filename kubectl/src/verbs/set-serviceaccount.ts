import { changeContainers } from '../container-changes.js';
import { KubectlError } from '../contract.js';
import { podSpecOf } from '../pods.js';
import { type Verb, writeFlags } from '../session.js';

export const setServiceAccount: Verb = {
  name: 'set serviceaccount|sa',
  usage: 'TYPE NAME SERVICE_ACCOUNT',
  flags: writeFlags,
  async run(session) {
    const { positionals } = session.args;
    if (positionals.length === 0) throw new KubectlError('serviceaccount is required');
    await changeContainers(session, {
      objectArgs: positionals.slice(0, -1),
      change: (_containers, workload) =>
        Object.assign(podSpecOf(workload).spec, { serviceAccountName: positionals.at(-1) }),
      action: 'patch ServiceAccountName',
      outcome: 'serviceaccount updated',
    });
  },
};
