import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { tarHeader } from '@kubelab/kubelet/backup';
import { type OpenFile, writeArchive } from '../src/features/backup/archive.js';

export const manifest = {
  version: '1.0.0',
  created: '2026-12-01T10:00:00.000Z',
  withVolumes: true,
  withNodeData: true,
};
export const makeEntry = (path: string, type: 'directory' | 'file' | 'symlink') =>
  tarHeader({
    path,
    type,
    mode: 0o755,
    uid: 0,
    gid: 0,
    mtimeSeconds: 0,
    target: type === 'symlink' ? '/etc' : '',
  });

export function buildArchive(...entries: Buffer[]): Promise<Buffer> {
  const snapshot = { bytes: 8, chunks: Readable.from([Buffer.from('snapshot')]) };
  return buffer(writeArchive({ manifest, snapshot, volumes: Readable.from(entries), gaps: () => ['a gap'] }));
}

export function makeFile(bytes: Buffer): OpenFile {
  const read = async (position: number, length: number) => bytes.subarray(position, position + length);
  return { path: 'lab.tar', sizeBytes: bytes.length, read, close: async () => {} };
}
