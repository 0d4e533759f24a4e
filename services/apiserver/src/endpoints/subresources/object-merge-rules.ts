// A merge rule defines which fields an update through a subresource may change. `merge` combines the stored
// object with the one in the request.

import { isObject } from '@kubelab/api';
import type { MergeRule } from '../../objects/merge-rules.js';

/** A Namespace's /finalize changes everything but the status. */
export const finalizeMergeRule: MergeRule = {
  subresource: 'finalize',
  merge: (_kind, { status }, sent) => {
    const { status: _status, ...rest } = sent;
    return status === undefined ? rest : { ...rest, status };
  },
};

/** A CertificateSigningRequest's /approval changes the metadata and the conditions. */
export const approvalMergeRule: MergeRule = {
  subresource: 'approval',
  merge: (_kind, old, { metadata, status }) => {
    const { conditions = [] } = isObject(status) ? status : {};
    return { ...old, metadata, status: Object.assign({}, old.status, { conditions }) };
  },
};
