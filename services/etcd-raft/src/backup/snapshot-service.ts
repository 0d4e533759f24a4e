import { StoreError, toWireError } from '@kubelab/store';
import { noBytes, type WireService } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';
import { appendHash, hashBytes } from '../bolt/with-hash.js';
import type { EtcdServer } from '../etcd-server.js';
import { checkMethodAccess } from '../server/wire/access.js';
import { backupMethods } from './contract.js';

/** Serves snapshots for `kubelab backup`. */
export function snapshotService(server: EtcdServer): WireService {
  return {
    authorize: (peer, method) => {
      const accessError = checkMethodAccess(peer, method);
      if (accessError !== undefined) throw toWireError(accessError);
    },
    stream: {
      [backupMethods.snapshot]: async (stream, { head }, { peer, trace, signal }) => {
        const caller = { identity: peer, token: undefined, trace, signal };
        try {
          // After a linearizable read, this member has applied every acknowledged write.
          if (propertiesOf(head).serializable !== true)
            await server.range({ key: Uint8Array.of(0), countOnly: true }, caller);
          const { header, bytes, chunks } = await server.snapshot(caller);
          stream.send({ head: { revision: header.revision, bytes: bytes + hashBytes }, payload: noBytes });
          for await (const payload of appendHash(chunks)) {
            await stream.waitUntilWritable();
            if (!stream.send({ head: null, payload })) return;
          }
        } catch (error) {
          throw error instanceof StoreError ? toWireError(error) : error;
        }
      },
    },
  };
}
