import { createHash } from 'node:crypto';
import type { ClusterTrustBundle } from '@kubelab/api';
import { ignoringNotFound } from '@kubelab/client';
import type { Controller } from '../../controller.js';
import { trustBundleKind } from '../../kinds.js';

const signerName = 'kubernetes.io/kube-apiserver-serving';

/** Publishes the CA of the apiservers as the only ClusterTrustBundle of its signer (KEP-3257). */
export const trustBundlePublisher: Controller = {
  name: 'kube-apiserver-serving-clustertrustbundle-publisher',
  feature: 'ClusterTrustBundle',
  workers: 1,
  start: (context, queue) => {
    const bundles = context.informer<ClusterTrustBundle>(trustBundleKind);
    const client = context.client.for<ClusterTrustBundle>(trustBundleKind);
    const hasOurSigner = ({ spec }: ClusterTrustBundle) => spec.signerName === signerName;
    const enqueue = (bundle: ClusterTrustBundle) => hasOurSigner(bundle) && queue.add(signerName);
    const spec = { signerName, trustBundle: context.options.caPem };
    // A simulated cluster has no CA.
    if (spec.trustBundle !== '') {
      bundles.addHandlers({ changed: enqueue, deleted: enqueue });
      queue.add(signerName);
    }
    return async (_key, callContext) => {
      const hash = createHash('sha256').update(spec.trustBundle).digest('hex').slice(0, 24);
      const name = `${signerName.replace('/', ':')}:${hash}`;
      const existingBundle = bundles.get(name);
      const emptyBundle = {
        apiVersion: 'certificates.k8s.io/v1',
        kind: trustBundleKind.kind,
        metadata: { name },
      };
      if (existingBundle === undefined) await client.create({ ...emptyBundle, spec }, callContext);
      else if (existingBundle.spec.trustBundle !== spec.trustBundle)
        await client.update({ ...existingBundle, spec }, callContext);
      for (const bundle of bundles.list().filter(hasOurSigner))
        if (bundle.metadata.name !== name) await ignoringNotFound(client.delete(bundle, {}, callContext));
      return undefined;
    };
  },
};
