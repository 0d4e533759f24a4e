import type { FaultType, WithDuration } from '../fault-type.js';
import { formField } from '../form.js';

/**
 * Replaces the component's certificate with an expired certificate, and restarts the component. Other
 * components then reject TLS connections from and to that component. The fault is over when the component has
 * a valid certificate again, whoever renewed it.
 */
export interface CertificateFault extends WithDuration {
  readonly kind: 'certificate';
  readonly target: string;
}

/**
 * Defines this fault for the chaos engine, the CLI and the dashboard. `healableInstances` resolves the
 * target, and refuses an instance that is needed to heal the fault.
 */
export const certificateFaultType: FaultType<CertificateFault> = {
  kind: 'certificate',
  parse: (fields) => ({ kind: 'certificate', target: fields.readTarget('target') }),
  describe: ({ target }) => `certificate of ${target}: expired`,
  effects: ({ kind, target }, cluster) =>
    cluster.healableInstances(target).map((instance) => ({ kind, at: instance })),
  command: {
    examples: ['certificate apiserver-0'],
    // This fault does not support --whole-node. The flag is passed to the parser, which rejects it instead of
    // silently ignoring it.
    toFields: (positionals, { wholeNode }) => ({ target: positionals.join(' '), wholeNode }),
  },
  dashboardForm: {
    title: 'Certificate',
    description: 'The certificate has expired, so other components reject this component’s connections.',
    fields: [formField.target('apiserver-0')],
    submitButtonLabel: ({ target }) => `Expire the certificate of ${target}`,
  },
};
