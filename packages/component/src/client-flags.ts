import { FlagError, type FlagSpec, type Flags } from './flags.js';

/**
 * Flags of the scheduler and the controller-manager. With these flags, the component connects to any
 * Kubernetes apiserver, or runs an external program in its place.
 */
export const clientFlags = {
  kubeconfig: {
    kind: 'path',
    description:
      "connect to this kubeconfig's apiserver over HTTPS; no other flag is then required, and no port is opened without --cert-file",
    default: '',
  },
  program: {
    kind: 'path',
    description: 'run this program instead (docs/tasks/custom-components.md)',
    default: '',
  },
  'program-args': { kind: 'string', description: "the program's arguments, as a JSON list", default: '[]' },
  'program-dir': {
    kind: 'path',
    description: "the program's working directory, as an absolute path",
    default: '',
  },
  'program-failure-ms': {
    kind: 'int',
    description: 'if the program never becomes ready, report its error for this long before exiting',
    default: '0',
  },
} as const satisfies Readonly<Record<string, FlagSpec>>;

/** Returns the program that the flags name, if any. Throws FlagError. */
export function programConfigOf(flags: Flags<typeof clientFlags>) {
  const { program: path, 'program-dir': directory } = flags;
  if (path === '') return undefined;
  if (flags.kubeconfig !== '') throw new FlagError('--program cannot be combined with --kubeconfig');
  if (!path.startsWith('/') || !directory.startsWith('/'))
    throw new FlagError('--program and --program-dir must both be absolute paths');
  return {
    path,
    directory,
    args: parseProgramArgs(flags['program-args']),
    failureMs: flags['program-failure-ms'],
  };
}

function parseProgramArgs(json: string): string[] {
  try {
    const parsedArgs: unknown = JSON.parse(json);
    if (Array.isArray(parsedArgs) && parsedArgs.every((item) => typeof item === 'string')) return parsedArgs;
  } catch {
    // Not JSON: the message below applies.
  }
  throw new FlagError('--program-args must be a JSON list of strings, such as ["--v=2"]');
}

/**
 * With --kubeconfig, the flags that connect a component to a kubelab cluster are optional. Returns the
 * arguments with defaults for them. `generateName` must return a unique name, because that name is the holder
 * identity in leader election.
 */
export function withKubeconfigDefaults(
  args: readonly string[],
  generateName: () => string,
): readonly string[] {
  const hasFlag = (flag: string) => args.some((argument) => argument.split('=')[0] === `--${flag}`);
  const isEmptyKubeconfigFlag = (argument: string, index: number) =>
    argument === '--kubeconfig=' || (argument === '--kubeconfig' && args[index + 1] === '');
  if (!hasFlag('kubeconfig') || args.some(isEmptyKubeconfigFlag)) return args;
  const noServerFlags = ['--listen=127.0.0.1:0', '--ca-file=', '--cert-file=', '--key-file='];
  return [
    `--name=${generateName()}`,
    '--apiserver=',
    ...(hasFlag('cert-file') ? [] : noServerFlags),
    ...args,
  ];
}
