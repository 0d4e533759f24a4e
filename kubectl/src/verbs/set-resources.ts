import type { ResourceRequirements } from '@kubelab/api';
import { labelsOf } from '../arguments.js';
import { changeContainers, containersFlag } from '../container-changes.js';
import { KubectlError } from '../contract.js';
import { failedTo } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';
import { chosenObjects, targetFlags } from '../targets.js';

export const setResources: Verb = {
  name: 'set resources',
  usage: 'TYPE/NAME [--requests=cpu=100m,memory=64Mi] [--limits=...]',
  flags: [
    containersFlag,
    '--requests=RESOURCE=AMOUNT,...',
    '--limits=RESOURCE=AMOUNT,...',
    ...targetFlags,
    ...writeFlags,
  ],
  async run(session) {
    const [requests, limits] = ['requests', 'limits'].map((flag) =>
      labelsOf(session.args.text(flag), 'resource'),
    );
    if (requests === undefined && limits === undefined)
      throw new KubectlError(
        'you must specify an update to requests or limits (in the form of --requests/--limits)',
      );
    const changed = (old: ResourceRequirements = {}) => ({
      ...old,
      ...(requests && { requests: { ...old.requests, ...requests } }),
      ...(limits && { limits: { ...old.limits, ...limits } }),
    });
    await session.each(await chosenObjects(session), async (found) => {
      const patched = await changeContainers(session, found, 'resources', changed).catch(
        failedTo('patch resources update to pod template'),
      );
      if (patched !== undefined) session.report(patched, 'resource requirements updated');
    });
  },
};
