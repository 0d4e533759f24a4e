import type { Container } from '@kubelab/api';
import { splitKeyValue } from '../arguments.js';
import { changeContainers } from '../container-changes.js';
import { KubectlError } from '../contract.js';
import { type Verb, writeFlags } from '../session.js';
import { splitObjectsAndChanges, targetFlags } from '../targets.js';

export const setImage: Verb = {
  name: 'set image',
  usage: 'TYPE/NAME CONTAINER=IMAGE...',
  flags: [...targetFlags, '--record', ...writeFlags],
  async run(session) {
    const [objectArgs, changes] = splitObjectsAndChanges(session.args.positionals, 'image');
    const imageByContainer = new Map(changes.map((change) => splitKeyValue(change, 'image')));
    if (imageByContainer.size === 0) throw new KubectlError('at least one image update is required');
    if (imageByContainer.size > 1 && imageByContainer.has('*'))
      throw new KubectlError(
        'all containers are already specified by *, but saw more than one container_name=container_image pairs',
      );
    const change = (containers: Container[]) => {
      for (const [name, image] of imageByContainer) {
        const matchingContainers = containers.filter((container) => name === '*' || container.name === name);
        if (matchingContainers.length === 0)
          session.errors.push(new KubectlError(`error: unable to find container named "${name}"`));
        for (const container of matchingContainers) container.image = image;
      }
    };
    await changeContainers(session, {
      objectArgs,
      change,
      action: 'patch image update to pod template:',
      outcome: 'image updated',
    });
  },
};
