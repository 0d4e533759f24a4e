import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readAuditFlags } from '@kubelab/apiserver';
import type { ApiTransport } from '@kubelab/client';
import { httpsTransport } from '@kubelab/client/https';
import { startRealControlPlane } from '@kubelab/e2e';
import { createRealWorld } from '@kubelab/world';
import { startAdaptedCluster } from 'kubelab/adapted-cluster';

const auditPolicy = fileURLToPath(new URL('../../../audit-policy.yaml', import.meta.url));

/** An apiserver with controllers and a scheduler, and without nodes. */
export interface ControlPlane {
  /** Both have the rights of the administrator. */
  readonly transport: ApiTransport;
  readonly kubeconfig: string;
  readonly auditLog: string;
  stop(): Promise<void>;
}

/** Starts Kubernetes with the settings of kubeadm, and with higher rate limits. */
export async function startKubernetes(): Promise<ControlPlane> {
  const plane = await startRealControlPlane([
    '--allow-privileged',
    `--audit-policy-file=${auditPolicy}`,
    '--audit-log-path=audit.log',
    '--enable-admission-plugins=NodeRestriction',
    '--enable-bootstrap-token-auth',
  ]);
  const common = ['--leader-elect=false', '--kube-api-qps=1000', '--kube-api-burst=1000'];
  await plane.startControllers({
    scheduler: common,
    controllerManager: [...common, '--controllers=*,bootstrapsigner,tokencleaner'],
  });
  return {
    transport: plane.client.transport,
    kubeconfig: plane.kubeconfig('admin'),
    auditLog: join(plane.directory, 'audit.log'),
    stop: plane.stop,
  };
}

/** Starts kubelab in this process, with the Service addresses and the tolerations of the other side. */
export async function startKubelab(): Promise<ControlPlane> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-audit-'));
  const auditLog = join(directory, 'audit.log');
  const audit = await readAuditFlags(
    createRealWorld({ host: 'compare' }),
    { policyFile: auditPolicy, logPath: auditLog },
    () => undefined,
  );
  const cluster = await startAdaptedCluster(
    { readyTimeoutMs: 120_000 },
    {
      configure: (usual) => ({ ...usual, audit, serviceCidr: '10.96.0.0/16', defaultTolerationSeconds: 300 }),
    },
  );
  const kubeconfig = await cluster.kubeconfigFor({ user: 'kubernetes-admin', groups: ['system:masters'] });
  const [user] = kubeconfig.object.users;
  const tls = { ca: cluster.caPem, cert: atob(user?.certData ?? ''), key: atob(user?.keyData ?? '') };
  const transport = httpsTransport({ url: cluster.url, tls, userAgent: 'compare', broken: (error) => error });
  // Like kind, kubelab brings a default StorageClass. Kubernetes alone has none.
  await transport.request({ method: 'DELETE', path: '/apis/storage.k8s.io/v1/storageclasses' });
  const stop = () => cluster.stop().finally(() => rmSync(directory, { recursive: true }));
  return { transport, kubeconfig: kubeconfig.path, auditLog, stop };
}
