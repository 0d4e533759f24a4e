import { access, constants, open, stat } from 'node:fs/promises';

/**
 * The magic numbers of executable formats, in hexadecimal. Mach-O has one for single-architecture binaries
 * and one for universal binaries.
 */
const formats = [
  ['script', /^2321/],
  ['elf', /^7f454c46/],
  ['mach-o', /^(cffaedfe|cafebabe)/],
] as const;

/** The format and permissions of the file given to `kubelab add --program`. */
export interface ProgramFile {
  readonly format: (typeof formats)[number][0] | undefined;
  /** Whether the user of this process may execute the file. */
  readonly isExecutable: boolean;
  /** Whether the file mode grants this permission to "others". */
  allowsOthers(permission: 'read' | 'execute'): boolean;
}

const hasAccess = (path: string, mode: number) =>
  access(path, mode).then(
    () => true,
    () => false,
  );

export async function inspectFile(path: string): Promise<ProgramFile | 'missing' | 'noFile' | 'unreadable'> {
  if (!(await hasAccess(path, constants.F_OK))) return 'missing';
  const stats = await stat(path);
  if (!stats.isFile()) return 'noFile';
  if (!(await hasAccess(path, constants.R_OK))) return 'unreadable';
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(4), 0, 4, 0).finally(() => file.close());
  return {
    format: formats.find(([, magicPattern]) => magicPattern.test(buffer.toString('hex')))?.[0],
    isExecutable: await hasAccess(path, constants.X_OK),
    allowsOthers: (permission) =>
      (stats.mode & (permission === 'read' ? constants.S_IROTH : constants.S_IXOTH)) !== 0,
  };
}
