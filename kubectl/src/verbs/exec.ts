import { KubectlError } from '../contract.js';
import { containerFlag, execOrAttach, resolvePods, streamFlags } from '../pods.js';
import type { Verb } from '../session.js';

export const exec: Verb = {
  name: 'exec',
  usage: '(POD | TYPE/NAME) [-c CONTAINER] [-it] -- COMMAND...',
  flags: [containerFlag, ...streamFlags],
  async run(session) {
    const { positionals, command } = session.args;
    if (positionals.length > 1)
      throw new KubectlError(
        'exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- [COMMAND] instead',
      );
    if (command.length === 0)
      throw new KubectlError('you must specify at least one command for the container');
    const [pod] = await resolvePods(session, positionals[0]);
    const phase = pod.status?.phase;
    if (phase === 'Succeeded' || phase === 'Failed')
      throw new KubectlError(`cannot exec into a container in a completed pod; current phase is ${phase}`);
    const exitCode = await execOrAttach(session, pod, command);
    if (exitCode !== 0)
      throw new KubectlError(`command terminated with exit code ${exitCode}`, { prefix: '', exitCode });
  },
};
