import type {
  ControllerDependencies,
  ControllerOf,
  ControllerRunContext,
  WatchProcess,
} from '@kubelab/client';
import type { CertificateKeyPair } from '@kubelab/pki';
import type { SigningKey } from '@kubelab/pki/tokens';

export { runControllers } from '@kubelab/client';

/** The dependencies of every controller. */
export interface ControllerContext extends ControllerDependencies, ControllerRunContext {
  readonly options: ControllerOptions;
  /** Detects that another component's process, such as a kubelet, has exited. Optional. */
  readonly watchProcess?: WatchProcess | undefined;
}

export type Controller = ControllerOf<ControllerContext>;

export interface ControllerOptions {
  /** A node that sends no heartbeat for longer than this is unreachable. Kubernetes: 40 s. */
  readonly nodeMonitorGraceMs: number;
  /**
   * If a kubelet has exited and no new one starts within this time, its node is unreachable. Default: 5 s.
   */
  readonly nodeRestartGraceMs?: number | undefined;
  /** The folder on each node for volumes of the provisioner kubelab.dev/local. An absolute path. */
  readonly localVolumeDir: string;
  /** The CA that is published in the ConfigMap kube-root-ca.crt. */
  readonly caPem: string;
  /** Is published in kube-root-ca.crt too, if `caPem` did not sign the apiserver's certificate. */
  readonly servingCertPem?: string | undefined;
  /** Signs certificate requests. If not set, approved requests wait for another signer. */
  readonly signer?: CertificateKeyPair | undefined;
  /** Signs the tokens that are stored in Secrets. If not set, no such tokens are created. */
  readonly tokenKey?: SigningKey | undefined;
  /**
   * If there are more terminated pods than this, some are removed. 0 disables the limit. The default is
   * 12,500, as in Kubernetes.
   */
  readonly terminatedPodsMax?: number | undefined;
}
