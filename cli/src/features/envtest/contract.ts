/*
 * controller-runtime's envtest runs the programs `etcd` and `kube-apiserver` of one folder
 * (docs/tasks/envtest.md). It reads the flags of each from `--help`, starts it, polls `/health` or
 * `/healthz`, and stops it with SIGTERM.
 *
 * kubelab replaces both. Its `kube-apiserver` stores objects in memory. Its `etcd` is a stub that only
 * reports its data directory. The apiserver saves a snapshot there when it stops, and loads the snapshot when
 * it restarts.
 */

/** In this header of `/health`, `etcd` sends the absolute path of its data folder, percent-encoded. */
export const dataDirectoryHeader = 'kubelab-data-directory';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Reports a flag or a value that has no effect. */
export type Warn = (message: string) => void;

export interface Server {
  stop(): Promise<void>;
}

export interface Flag {
  readonly description: string;
  /** A boolean flag takes a value only after `=`. */
  readonly isBoolean?: true;
}

export const etcdFlags = {
  'listen-client-urls': { description: 'http://HOST:PORT on which to serve /health' },
  'data-dir': { description: 'directory that stores the objects while kube-apiserver is stopped' },
  'advertise-client-urls': { description: 'has no effect' },
  'listen-peer-urls': { description: 'has no effect' },
} as const satisfies Record<string, Flag>;

export const apiserverFlags = {
  'kubernetes-version': { description: 'the version to serve; only kubelab has this flag' },
  'etcd-servers': { description: "URL of kubelab's etcd, or URLs of a real one" },
  'etcd-cafile': { description: 'CA of a real etcd' },
  'etcd-certfile': { description: 'client certificate for a real etcd' },
  'etcd-keyfile': { description: 'key of that client certificate' },
  'etcd-compaction-interval': { description: 'compaction interval (default 5m0s); 0 disables compaction' },
  'bind-address': { description: 'address for HTTPS (default 127.0.0.1)' },
  'secure-port': { description: 'port for HTTPS (default 6443)' },
  'advertise-address': { description: 'IPv4 endpoint address of the kubernetes Service (default 127.0.0.1)' },
  'cert-dir': { description: 'directory with apiserver.crt and apiserver.key' },
  'tls-cert-file': { description: 'replaces apiserver.crt' },
  'tls-private-key-file': { description: 'replaces apiserver.key' },
  'client-ca-file': { description: 'CA that verifies client certificates' },
  'token-auth-file': { description: 'static tokens: lines of token,user,uid,"group1,group2"' },
  'anonymous-auth': { description: 'accept requests without credentials (default true)', isBoolean: true },
  'service-account-signing-key-file': { description: 'key that signs tokens' },
  'service-account-key-file': { description: 'keys or certificates that verify tokens' },
  'service-account-issuer': { description: 'issuer of tokens' },
  'api-audiences': { description: 'audiences of tokens for this API (default: the issuer)' },
  'requestheader-client-ca-file': { description: 'CA that extension API servers use to verify this server' },
  'proxy-client-cert-file': { description: 'certificate for requests to extension servers' },
  'proxy-client-key-file': { description: 'key of that client certificate' },
  'authorization-mode': { description: 'list of Node, RBAC, AlwaysDeny and AlwaysAllow (the default)' },
  'enable-admission-plugins': { description: 'admission plugins to enable in addition to the defaults' },
  'disable-admission-plugins': { description: 'default admission plugins to disable' },
  'admission-control': { description: 'the complete list of admission plugins to enable' },
  'allow-privileged': { description: 'accept privileged containers (default false)', isBoolean: true },
  'default-not-ready-toleration-seconds': {
    description: 'seconds that pods tolerate a not-ready node (default 300)',
  },
  'default-unreachable-toleration-seconds': {
    description: 'seconds that pods tolerate an unreachable node (default 300)',
  },
  'service-cluster-ip-range': { description: 'one CIDR, or one of each IP family (default 10.0.0.0/24)' },
  'service-node-port-range': { description: 'FIRST-LAST (default 30000-32767)' },
  'audit-policy-file': { description: 'audit policy file' },
  'audit-log-path': { description: 'audit log file; - means standard output' },
  'audit-log-maxsize': { description: 'size in MiB at which the audit log is rotated; 0 means 100' },
  'audit-log-maxbackup': { description: 'number of rotated files to keep; 0 keeps all' },
  'audit-log-maxage': { description: 'days to keep rotated files; 0 means no limit' },
  v: { description: 'log level: 0 for warnings (the default), 1 to 3 for info, 4 or more for debug' },
} as const satisfies Record<string, Flag>;

export type ApiserverFlag = keyof typeof apiserverFlags;
