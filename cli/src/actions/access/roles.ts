import { yamlText } from '@kubelab/api/yaml-text';
import { rolesForExternalCluster } from '@kubelab/apiserver/roles';
import type { CommandHost } from '../../host/command-host.js';

/** Prints, as YAML, the RBAC objects that kubelab needs in an external Kubernetes cluster. */
export function printRoles({ terminal }: CommandHost): void {
  const documents = rolesForExternalCluster().map((object) => `---\n${yamlText(object).trimEnd()}`);
  for (const line of documents.join('\n').split('\n')) terminal.print(line);
}
