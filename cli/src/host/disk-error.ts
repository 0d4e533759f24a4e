import type { DiskError } from '@kubelab/world';

/** Describes a problem with a path that the user has named. */
export function diskErrorText({ code, path, message }: DiskError): string {
  if (code === 'notFound') return `${path} does not exist`;
  if (code === 'permission') return `${path}: permission denied`;
  if (code === 'notDirectory') return `${path}: a part of this path is not a directory`;
  return `${path}: ${message}`;
}
