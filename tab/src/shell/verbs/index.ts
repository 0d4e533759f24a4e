import { KubectlError } from '@kubelab/kubectl';
import { runProgram } from '../../pods/system/task.js';
import type { BrowserKubectlVerb } from '../session.js';
import { configVerbs } from './config.js';
import { cp } from './cp.js';
import { portForward, proxy } from './forwarding.js';

const completion: BrowserKubectlVerb = {
  name: 'completion',
  usage: 'SHELL',
  flags: [],
  run: async (kubectl) =>
    kubectl.print('# Tab completion is built into this terminal, so no script is needed.'),
};

const dump: BrowserKubectlVerb = {
  name: 'cluster-info dump',
  usage: '',
  flags: ['-A, --all-namespaces'],
  async run(kubectl, task) {
    const kinds = 'nodes,events,rc,services,daemonsets,deployments,replicasets,pods';
    const exitCode = await runProgram(task, [
      'kubectl',
      'get',
      kinds,
      '--output=json',
      ...kubectl.args.givenFlags,
    ]);
    kubectl.warn('In a browser tab, the dump is one list of objects, without logs.');
    if (exitCode !== 0) throw new KubectlError('', { prefix: '', exitCode });
  },
};

/** The kubectl subcommands that have a separate implementation for the browser terminal. */
export const browserKubectlVerbs: readonly BrowserKubectlVerb[] = [
  portForward,
  proxy,
  cp,
  ...configVerbs,
  dump,
  completion,
];
