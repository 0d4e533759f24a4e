import type { Container } from '@kubelab/api';
import { keyAndValue } from '../arguments.js';
import { KubectlError } from '../contract.js';
import { failedTo } from '../errors.js';
import { podSpecOf } from '../pods.js';
import { type Verb, writeFlags } from '../session.js';
import { chosenObjects, objectsAndChanges, targetFlags } from '../targets.js';

export const setImage: Verb = {
  name: 'set image',
  usage: 'TYPE/NAME CONTAINER=IMAGE...',
  flags: [...targetFlags, ...writeFlags],
  async run(session) {
    const [words, changes] = objectsAndChanges(session.args.words);
    const images = new Map(changes.map((change) => keyAndValue(change, 'image')));
    if (images.size === 0) throw new KubectlError('at least one image update is required');
    const changed = (containers: readonly Container[]) =>
      containers.flatMap(({ name, image: old }) => {
        const image = images.get(name) ?? images.get('*') ?? old;
        return image === old ? [] : [{ name, image }];
      });
    await session.each(await chosenObjects(session, words), async (found) => {
      const { path, ...lists } = podSpecOf(found);
      for (const name of images.keys())
        if (
          name !== '*' &&
          !Object.values(lists)
            .flat()
            .some((container) => container.name === name)
        )
          session.errors.push(new KubectlError(`unable to find container named "${name}"`));
      const updates = Object.entries(lists)
        .map(([key, list]) => [key, changed(list)] as const)
        .filter(([, list]) => list.length > 0);
      if (updates.length === 0) return;
      const patch = path.reduceRight<object>((inner, key) => ({ [key]: inner }), Object.fromEntries(updates));
      const patched = await session
        .patch(found, 'strategic', patch)
        .catch(failedTo('patch image update to pod template:'));
      session.report(patched, 'image updated');
    });
  },
};
