import { KubectlError, type Session as KubectlSession } from '@kubelab/kubectl';
import type { Task } from '../../pods/system/contract.js';
import { enforceLengthLimit } from '../../pods/system/errors.js';
import { Pipe } from '../../pods/system/pipe.js';
import { runProgram } from '../../pods/system/task.js';
import type { BrowserKubectlVerb } from '../session.js';

/**
 * Returns the path of `[[NAMESPACE/]POD:]PATH`, and a function that runs a command in that pod, or locally.
 */
function parseLocation({ args, namespace: currentNamespace }: KubectlSession, task: Task, word: string) {
  const [, namespace = currentNamespace, pod, path = word] =
    /^(?:([\w-]+)\/)?([\w.-]+):(.*)$/.exec(word) ?? [];
  const execPrefix =
    pod === undefined
      ? []
      : ['kubectl', 'exec', '-i', pod, ...args.givenFlags, `--namespace=${namespace}`, '--'];
  const run = async (command: readonly string[], input = '') => {
    const output = { stdout: '', stderr: '' };
    const createWriter = (name: keyof typeof output) => (text: string) => {
      output[name] = enforceLengthLimit(output[name] + text);
    };
    const streams = { stdin: Pipe.of(input), stdout: createWriter('stdout'), stderr: createWriter('stderr') };
    if ((await runProgram({ ...task, ...streams }, [...execPrefix, ...command])) === 0) return output.stdout;
    throw new KubectlError(output.stderr.trimEnd().replace(/^find: /m, ''), { prefix: '' });
  };
  return { isLocal: pod === undefined, path: path.replace(/(?<=.)\/$/, ''), run };
}

/**
 * `kubectl cp` for the browser terminal. Like the real command, it uses `exec`, but it copies one file at a
 * time instead of using tar.
 */
export const cp: BrowserKubectlVerb = {
  name: 'cp',
  usage: '(PATH [NAMESPACE/]POD:PATH | [NAMESPACE/]POD:PATH PATH)',
  flags: ['-c, --container=NAME'],
  async run(kubectl, task) {
    const [source, target, extraLocation] = kubectl.args.positionals.map((word) =>
      parseLocation(kubectl, task, word),
    );
    if (!source?.path || !target?.path || extraLocation)
      throw new KubectlError('source and destination are required');
    if (source.isLocal === target.isLocal)
      throw new KubectlError(
        `one of src or dest must be a ${source.isLocal ? 'remote' : 'local'} file specification`,
      );
    const files = (await source.run(['find', source.path, '-type', 'f'])).split('\n').filter(Boolean);
    const isTargetFolder = (await target.run(['sh', '-c', 'test ! -d "$0" || echo yes', target.path])) !== '';
    const appendsSourceName = isTargetFolder && (source.isLocal || files[0] === source.path);
    const destination = appendsSourceName ? `${target.path}/${source.path.split('/').at(-1)}` : target.path;
    for (const file of files)
      await target.run(
        ['sh', '-c', 'cat > "$0"', `${destination}/${file.slice(source.path.length)}`],
        await source.run(['cat', file]),
      );
  },
};
