import { KubectlError } from '../contract.js';
import { buildKustomization } from '../kustomize/build.js';
import type { Verb } from '../session.js';
import { yamlOutput } from '../yaml-output.js';

export const kustomize: Verb = {
  name: 'kustomize',
  usage: '[DIRECTORY]',
  flags: [],
  async run(session) {
    const [folder = '.', extraArg] = session.args.positionals;
    if (extraArg !== undefined) throw new KubectlError('specify one path to kustomization.yaml');
    session.print((await buildKustomization(session, folder)).map(yamlOutput).join('\n---\n'));
  },
};
