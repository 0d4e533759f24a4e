import { WireError } from '@kubelab/wire';
import type { Identity } from '@kubelab/world';

/** Authorizes RPCs to a simulated kubelet: throws unless the caller's certificate belongs to an apiserver. */
export function requireApiserver({ organizations, commonName }: Identity): void {
  if (!organizations.includes('kubelab:apiservers'))
    throw new WireError(
      'permissionDenied',
      `${commonName} is not an apiserver; only API servers may call a kubelet`,
    );
}
