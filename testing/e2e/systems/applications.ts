import { createAuthority, issueCertificate } from '@kubelab/pki';
import type { Test } from 'tap';
import { curl } from '../src/http.js';
import { until } from '../src/run.js';
import { type Session, timeoutMs } from './session.js';

const nginxManifest = (registry: string) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: nginx }
spec:
  selector: { matchLabels: { app: nginx } }
  template:
    metadata: { labels: { app: nginx } }
    spec:
      containers:
        - { name: nginx, image: '${registry}/nginx', readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1 } }
---
apiVersion: v1
kind: Service
metadata: { name: nginx }
spec: { type: NodePort, selector: { app: nginx }, ports: [{ port: 80, nodePort: 30081 }] }
`;

/**
 * PostgreSQL accepts a root-owned TLS key if the key is group-readable. These are the two ways in which Helm
 * charts grant that access: with a non-root user, or with only fsGroup.
 */
const databases = [
  { name: 'as-user', securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 2_000 }, keyMode: 0o400 },
  { name: 'from-root', securityContext: { fsGroup: 999 }, keyMode: 0o640 },
];

const postgresManifest = (
  registry: string,
  { name, securityContext, keyMode }: (typeof databases)[number],
) => `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ${name} }
spec:
  serviceName: ${name}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      securityContext: ${JSON.stringify(securityContext)}
      volumes: [{ name: tls, secret: { secretName: postgres-tls, defaultMode: ${keyMode} } }]
      containers:
        - name: postgres
          image: ${registry}/postgres
          args: [-c, ssl=on, -c, ssl_cert_file=/tls/tls.crt, -c, ssl_key_file=/tls/tls.key]
          readinessProbe:
            exec: { command: [psql, -h, 127.0.0.1, -U, postgres, -c, select 1] }
            periodSeconds: 1
          volumeMounts: [{ name: tls, mountPath: /tls }, { name: data, mountPath: /var/lib/postgresql/data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { selector: { app: ${name} }, ports: [{ port: 5432 }] }
`;

/**
 * A pod under the restricted Pod Security Standard that prints its privileges and lists pods through the API.
 */
const podListerManifest = (registry: string) => `
apiVersion: v1
kind: Namespace
metadata: { name: restricted, labels: { pod-security.kubernetes.io/enforce: restricted } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: lister, namespace: restricted }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: lister, namespace: restricted }
rules: [{ apiGroups: [''], resources: [pods], verbs: [list] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: lister, namespace: restricted }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: lister }
subjects: [{ kind: ServiceAccount, name: lister, namespace: restricted }]
---
apiVersion: v1
kind: Pod
metadata: { name: lister, namespace: restricted }
spec:
  serviceAccountName: lister
  restartPolicy: Never
  securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: lister
      image: ${registry}/curl
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      workingDir: /var/run/secrets/kubernetes.io/serviceaccount
      command: [sh, -ec]
      args:
        - |
          id -u
          cat /proc/self/status
          curl --silent --show-error --fail --cacert ca.crt --header "Authorization: Bearer $(cat token)" \\
            https://kubernetes.default.svc/api/v1/namespaces/restricted/pods
`;

async function buildTlsSecret(): Promise<string> {
  const certificateOptions = (serial: number) => ({
    nowMs: Date.now(),
    days: 1,
    serialNumber: Uint8Array.of(serial),
  });
  const authority = await createAuthority('databases', certificateOptions(1));
  const subject = { commonName: 'postgres', organizations: [], hosts: databases.map(({ name }) => name) };
  const { certPem, keyPem } = await issueCertificate(authority, subject, certificateOptions(2));
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'postgres-tls' },
    type: 'kubernetes.io/tls',
    stringData: { 'ca.crt': authority.certPem, 'tls.crt': certPem, 'tls.key': keyPem },
  });
}

/** Runs a statement through the database's Service, with TLS and a check of the certificate. */
async function query(session: Session, name: string, statement: string): Promise<string> {
  const connectionString = `host=${name} user=postgres sslmode=verify-full sslrootcert=/tls/ca.crt`;
  const psql = (text: string) => session.exec(`${name}-0`, 'psql', connectionString, '-At', '-c', text);
  await session.kubectlWait('rollout', 'status', `statefulset/${name}`);
  await until(`${name} answers behind its Service`, () => psql('select 1'), { timeoutMs });
  return psql(statement);
}

async function assertNginx(t: Test, session: Session): Promise<void> {
  await session.kubectlWait('rollout', 'status', 'deployment/nginx');
  const response = await until('nginx responds', () => curl('http://127.0.0.1:30081/'), { timeoutMs });
  t.strictSame(response, { code: 200, body: 'Welcome to nginx!\n' }, 'nginx behind its Service');
}

async function assertPodLister(t: Test, { kubectl }: Session): Promise<void> {
  const podArgs = ['--namespace=restricted', 'pod/lister'];
  const terminalPhase = async () =>
    /Succeeded|Failed/.exec(await kubectl('get', ...podArgs, '-o=jsonpath={.status.phase}'))?.[0];
  t.equal(await until('the restricted pod terminates', terminalPhase, { timeoutMs }), 'Succeeded');
  const logs = await kubectl('logs', ...podArgs);
  // The pod runs as UID 100, with no capabilities, no privilege escalation, and a seccomp filter.
  t.match(logs, /^100\n.*CapBnd:\s+0+\n.*NoNewPrivs:\s+1\nSeccomp:\s+2\n/s, 'the pod is restricted');
  t.match(logs, /"kind": ?"PodList".*"name": ?"lister"/s, 'the pod can list pods');
}

/** Runs typical manifests for nginx, PostgreSQL and a pod that calls the API. */
export async function runApplications(t: Test, session: Session): Promise<void> {
  const { registry } = session;
  const statefulSets = databases.map((database) => postgresManifest(registry, database));
  await session.apply(
    [nginxManifest(registry), await buildTlsSecret(), ...statefulSets, podListerManifest(registry)].join(
      '\n---\n',
    ),
  );
  await assertNginx(t, session);
  for (const { name } of databases) {
    const tlsQuery = 'select ssl from pg_stat_ssl where pid = pg_backend_pid()';
    t.equal(await query(session, name, tlsQuery), 't\n', `postgres ${name} speaks TLS`);
    await query(session, name, `create table notes as select 'kept by ${name}' as note`);
  }
  await assertPodLister(t, session);

  await session.kubelab('down');
  await session.up();
  for (const { name } of databases)
    t.equal(
      await query(session, name, 'table notes'),
      `kept by ${name}\n`,
      'the data survives a cluster restart',
    );
  await assertNginx(t, session);
}
