// Starts an embedded cluster with two nodes, prints its URL and credentials, and stops when stdin ends.
import { startCluster } from 'kubelab';
import type { AdminCredentials } from './requests.js';

const cluster = await startCluster({ nodes: 2, runtime: 'process', readyTimeoutMs: 120_000 });
const [user] = cluster.kubeconfig.object.users;
const decodeBase64 = (data: string | undefined) => Buffer.from(data ?? '', 'base64').toString();
const credentials: AdminCredentials = {
  url: cluster.url,
  ca: cluster.caPem,
  cert: decodeBase64(user?.certData),
  key: decodeBase64(user?.keyData),
};
process.stdout.write(`${JSON.stringify(credentials)}\n`);
process.stdin.on('end', () => void cluster.stop().then(() => process.exit(0))).resume();
