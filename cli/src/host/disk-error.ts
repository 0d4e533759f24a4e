import { DiskError, type DiskErrorCode } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';

const reasons: Readonly<Partial<Record<DiskErrorCode, string>>> = {
  notFound: 'no such file or directory',
  permission: 'permission denied',
  notDirectory: 'a part of this path is not a directory',
  noSpace: 'the disk or your quota is full',
  readOnly: 'the file system is read-only',
};

/** Says why a disk operation failed, without Node.js' error codes such as EACCES. */
export function diskErrorReason({ code, message, cause }: DiskError): string {
  return codeOf(cause) === 'EISDIR' ? 'it is a directory; specify a file' : (reasons[code] ?? message);
}

/** A handler for `catch` that rethrows all other errors. */
export function ignoreDiskError(error: unknown): undefined {
  if (!(error instanceof DiskError)) throw error;
}

/** Describes a problem with a path. */
export function diskErrorText(error: DiskError): string {
  const { code, path, message } = error;
  if (code === 'notFound') return `${path} does not exist`;
  const reason = diskErrorReason(error);
  return reason === message && message.includes(path) ? message : `${path}: ${reason}`;
}
