import { isObject } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import type { Verb } from '../session.js';
import { yamlOutput } from '../yaml-output.js';

export const version: Verb = {
  name: 'version',
  usage: '',
  flags: ['--client', '-o, --output=yaml|json'],
  async run(session) {
    if (session.args.positionals.length > 0)
      throw new KubectlError(`extra arguments: [${session.args.positionals.join(' ')}]`);
    const outputFormat = session.args.text('output');
    if (outputFormat && outputFormat !== 'yaml' && outputFormat !== 'json')
      throw new KubectlError("--output must be 'yaml' or 'json'");
    const gitVersion = `the built-in kubectl of kubelab ${session.context.version}`;
    if (!outputFormat) session.print(`Client Version: ${gitVersion}`);
    const serverVersion = session.args.isEnabled('client')
      ? undefined
      : await session.send({ method: 'GET', path: '/version' });
    const versions = { clientVersion: { gitVersion }, serverVersion };
    if (outputFormat)
      session.print(
        outputFormat === 'json' ? JSON.stringify(versions, null, 2) : `${yamlOutput(versions)}\n`,
      );
    else if (isObject(serverVersion)) session.print(`Server Version: ${serverVersion.gitVersion}`);
  },
};
