export { connectKubeconfig, type KubeconfigConnection } from './connect.adapter.js';
export { httpsTransport, requestTimeoutMs } from './transport.adapter.js';
