import type { Container, ResourceRequirements } from '@kubelab/api';
import { parseResourceList } from '../arguments.js';
import { changeContainers, containersFlag } from '../container-changes.js';
import { KubectlError } from '../contract.js';
import { type Verb, writeFlags } from '../session.js';
import { targetFlags } from '../targets.js';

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
      parseResourceList(session.args.text(flag)),
    );
    if (requests === undefined && limits === undefined)
      throw new KubectlError(
        'you must specify an update to requests or limits (in the form of --requests/--limits)',
      );
    const mergeResources = (currentResources: ResourceRequirements = {}) => ({
      ...currentResources,
      ...(requests && { requests: { ...currentResources.requests, ...requests } }),
      ...(limits && { limits: { ...currentResources.limits, ...limits } }),
    });
    const change = (containers: Container[]) => {
      if (containers.length === 0)
        throw new KubectlError(
          `error: unable to find container named ${session.args.text('containers') ?? ''}`,
        );
      for (const container of containers) container.resources = mergeResources(container.resources);
    };
    await changeContainers(session, {
      objectArgs: session.args.positionals,
      change,
      action: 'patch resources update to pod template',
      outcome: 'resource requirements updated',
    });
  },
};
