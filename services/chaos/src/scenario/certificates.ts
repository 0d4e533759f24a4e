import { isObject, type KubeObject } from '@kubelab/api';
import type { World } from '@kubelab/world';
import type { ScenarioDependencies } from './dependencies.js';
import type { Step } from './scenario.js';

/**
 * Issues certificates for a scenario's webhooks and injects their CA bundles, like cert-manager, so that
 * scenario files need no private keys.
 */
export class Certificates {
  /** Base64-encoded CA certificates, keyed by `NAME.NAMESPACE` of the webhook's Service. */
  readonly #caBundles = new Map<string, string>();

  /** Issues a serving certificate, and returns the Secret that contains it for the webhook server. */
  async issue({ issueCertificate }: ScenarioDependencies, { service, target }: Step & { do: 'certificate' }) {
    const { name, namespace = 'default' } = target;
    const { caPem, certPem, keyPem } = await issueCertificate(`${service}.${namespace}.svc`);
    this.#caBundles.set(`${service}.${namespace}`, btoa(caPem));
    const data = { 'tls.crt': btoa(certPem), 'tls.key': btoa(keyPem) };
    return { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, data };
  }

  /** Adds `caBundle` to the webhooks whose Service has a certificate. */
  withCaBundles(object: KubeObject): KubeObject {
    if (!('webhooks' in object) || !Array.isArray(object.webhooks)) return object;
    const patchedObject = {
      ...object,
      webhooks: object.webhooks.map((webhook: unknown) => this.#withCaBundle(webhook)),
    };
    return patchedObject;
  }

  #withCaBundle(webhook: unknown): unknown {
    if (!isObject(webhook) || !isObject(webhook.clientConfig)) return webhook;
    const { service } = webhook.clientConfig;
    const caBundle = isObject(service) && this.#caBundles.get(`${service.name}.${service.namespace}`);
    return caBundle ? { ...webhook, clientConfig: { caBundle, ...webhook.clientConfig } } : webhook;
  }
}

export async function createServerCertificate(
  { clock, random }: World,
  host: string,
): ReturnType<ScenarioDependencies['issueCertificate']> {
  const { createAuthority, issueCertificate } = await import('@kubelab/pki');
  const makeIssueOptions = () => ({ nowMs: clock.nowMs(), days: 7, serialNumber: random.bytes(16) });
  const authority = await createAuthority('kubelab scenario', makeIssueOptions());
  const subject = { commonName: 'webhook', organizations: [], hosts: [host] };
  return { caPem: authority.certPem, ...(await issueCertificate(authority, subject, makeIssueOptions())) };
}
