import { type CertificateKeyPair, createAuthority, groups, issueCertificate, kubeconfig } from '@kubelab/pki';
import type { TlsMaterial, World } from '@kubelab/world';
import type { Kubeconfig, KubeconfigObject } from './contract.js';
import { ClusterOptionError } from './errors.js';

/**
 * The validity of certificates in days. They are not renewed, because a cluster only lives as long as its
 * test suite.
 */
const validityDays = 7;
const kubeconfigsMax = 1_000;

/**
 * Issues the certificates of one cluster. Each cluster has its own certificate authority, whose key is only
 * in this process's memory. Keys are P-256, which takes 1 ms to generate.
 */
export class Credentials {
  readonly caPem: string;
  /** Signs the cluster's certificates and approved certificate requests. */
  readonly authority: CertificateKeyPair;
  readonly #world: World;
  #kubeconfigCount = 0;

  private constructor(world: World, authority: CertificateKeyPair) {
    this.#world = world;
    this.authority = authority;
    this.caPem = authority.certPem;
  }

  static async create(world: World): Promise<Credentials> {
    return new Credentials(world, await createAuthority('kubelab-ca', issueOptions(world)));
  }

  /** Issues a certificate for a server or client that uses real TLS connections. */
  async issue(identity: TlsMaterial['identity'], hosts: readonly string[] = []): Promise<TlsMaterial> {
    const { certPem, keyPem } = await issueCertificate(
      this.authority,
      { ...identity, hosts },
      issueOptions(this.#world),
    );
    return { caPem: this.caPem, certPem, keyPem, identity };
  }

  /**
   * Returns an identity without a certificate, for a component on the in-process network,
   * which does not check certificates.
   */
  inProcessIdentity(commonName: string, organizations: readonly string[] = []): TlsMaterial {
    return { caPem: this.caPem, certPem: '', keyPem: '', identity: { commonName, organizations } };
  }

  async kubeconfig(options: {
    readonly cluster: string;
    readonly server: string;
    readonly directory: string;
    readonly user: string;
    readonly groups: readonly string[];
  }): Promise<Kubeconfig> {
    if (this.#kubeconfigCount >= kubeconfigsMax)
      throw new ClusterOptionError(`a cluster can create at most ${kubeconfigsMax} kubeconfigs`);
    this.#kubeconfigCount += 1;
    const { cluster, server, directory, user } = options;
    const fileName = this.#kubeconfigCount === 1 ? 'kubeconfig' : `kubeconfig-${this.#kubeconfigCount}`;
    const tls = await this.issue({ commonName: user, organizations: options.groups });
    // Replaces characters that YAML could misread. `userName` only names the entry in the kubeconfig; the
    // certificate has the real user name.
    const userName = user.replaceAll(/[^-\w.@]/g, '-');
    const text = kubeconfig({ ...tls, server, clusterName: cluster, userName });
    const path = `${directory}/${fileName}`;
    await this.#world.disk.writeFileAtomic(path, text, { mode: 0o600 });
    return { path, text, object: toKubeconfigObject(tls, { cluster, server, user: userName }) };
  }
}

export const adminUser = { user: 'kubernetes-admin', groups: [groups.masters, groups.operators] };

function toKubeconfigObject(
  tls: TlsMaterial,
  names: { readonly cluster: string; readonly server: string; readonly user: string },
): KubeconfigObject {
  const { cluster, server, user } = names;
  const contextName = `${user}@${cluster}`;
  return {
    clusters: [{ name: cluster, server, caData: toBase64(tls.caPem), skipTLSVerify: false }],
    users: [{ name: user, certData: toBase64(tls.certPem), keyData: toBase64(tls.keyPem) }],
    contexts: [{ name: contextName, cluster, user }],
    currentContext: contextName,
  };
}

function toBase64(text: string): string {
  return Buffer.from(text).toString('base64');
}

function issueOptions({ clock, random }: World) {
  return { nowMs: clock.nowMs(), days: validityDays, serialNumber: random.bytes(16) };
}
