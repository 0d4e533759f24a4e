import { type Service, serviceKind } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import type { Verb } from '../session.js';

export const clusterInfo: Verb = {
  name: 'cluster-info',
  usage: '',
  flags: [],
  async run(session) {
    const { server } = session.connection;
    if (session.args.positionals.length > 0)
      throw new KubectlError('cluster-info of the built-in kubectl takes no arguments');
    const namespace = session.args.text('namespace') ?? 'kube-system';
    const options = { namespace, labelSelector: 'kubernetes.io/cluster-service=true' };
    const { items } = await session.client.for<Service>(serviceKind).list(options);
    session.print(`Kubernetes control plane is running at ${server}`);
    for (const {
      metadata: { name, labels },
      spec,
    } of items) {
      const serviceAndPort = [name, spec?.ports?.[0]?.name].filter(Boolean).join(':');
      session.print(
        `${labels?.['kubernetes.io/name'] ?? name} is running at ${server}/api/v1/namespaces/${namespace}/services/${serviceAndPort}/proxy`,
      );
    }
  },
};
