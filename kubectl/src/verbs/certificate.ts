import { type CertificateSigningRequest, timestamp } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import type { Verb } from '../session.js';
import { readSelectedObjects } from '../targets.js';

/** Builds `kubectl certificate approve` or `kubectl certificate deny`. */
const createDecisionVerb = (action: 'Approve' | 'Deny', type: 'Approved' | 'Denied'): Verb => ({
  name: `certificate ${action.toLowerCase()}`,
  usage: 'NAME...',
  flags: [],
  fieldManager: 'kubectl',
  async run(session) {
    const csrNames = session.args.positionals.map((word) =>
      word.replace(/^(csr|certificatesigningrequest[\w.]*)\//, ''),
    );
    await session.tryEach(
      await readSelectedObjects(session, { objectArgs: ['csr', ...csrNames] }),
      async (csr) => {
        const { status }: Partial<CertificateSigningRequest> = csr.object;
        const { conditions = [] } = status ?? {};
        const previousDecision = conditions.find((existing) =>
          ['Approved', 'Denied'].includes(existing.type),
        )?.type;
        if ((previousDecision ?? type) !== type)
          throw new KubectlError(
            `certificate signing request "${csr.object.metadata.name}" is already ${previousDecision}`,
          );
        const condition = {
          type,
          status: 'True',
          reason: `Kubectl${action}`,
          message: `This CSR was ${type.toLowerCase()} by kubectl certificate ${action.toLowerCase()}.`,
          lastUpdateTime: timestamp(session.context.clock.nowMs()),
        };
        const updatedCsr = { ...csr.object, status: { ...status, conditions: [...conditions, condition] } };
        if (previousDecision === undefined)
          await session.client.for(csr.kind).put(updatedCsr.metadata, 'approval', updatedCsr);
        session.report(csr, type.toLowerCase());
      },
    );
  },
});

export const certificateDecisions: readonly Verb[] = [
  createDecisionVerb('Approve', 'Approved'),
  createDecisionVerb('Deny', 'Denied'),
];
