import { WireError } from '@kubelab/wire';
import type { Identity } from '@kubelab/world';

export function requireApiserver({ organizations, commonName }: Identity): void {
  if (!organizations.includes('kubelab:apiservers'))
    throw new WireError('permissionDenied', `${commonName} is not an apiserver`);
}
