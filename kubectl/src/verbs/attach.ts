import { attachTo } from '../attachment.js';
import { KubectlError } from '../contract.js';
import { containerFlag, resolvePods, selectContainer, streamFlags } from '../pods.js';
import type { Verb } from '../session.js';

export const attach: Verb = {
  name: 'attach',
  usage: '(POD | TYPE/NAME) [-c CONTAINER] [-it]',
  flags: [containerFlag, ...streamFlags],
  async run(session) {
    const { args } = session;
    const [pod] = await resolvePods(session, args.positionals.join('/'));
    const phase = pod.status?.phase;
    if (phase === 'Succeeded' || phase === 'Failed')
      throw new KubectlError(`cannot attach a container in a completed pod; current phase is ${phase}`);
    const containerName = selectContainer(session, pod);
    const { containers = [], ephemeralContainers = [] } = pod.spec ?? {};
    const hasTty = [...containers, ...ephemeralContainers].some(
      (container) => container.name === containerName && container.tty,
    );
    if (args.isEnabled('tty') && !hasTty)
      session.warn(`error: Unable to use a TTY - container ${containerName} did not allocate one`);
    args.add('tty', String(hasTty));
    await attachTo(session, pod, containerName);
  },
};
