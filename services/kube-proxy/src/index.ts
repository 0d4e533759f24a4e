export { type EndpointConfig, type Forward, parseForward, startEndpoint } from './endpoint.js';
export { NodeServices, type NodeServicesOptions } from './nftables/node-services.js';
export { type FilterChange, filterChange } from './nftables/table-change.js';
export { type FilterInput, type FilterTable, filterTable } from './policy/filter-table.js';
export { TcpProxy, type TcpProxyOptions } from './proxy/tcp-proxy.adapter.js';
export { UdpServer, type UdpServerOptions } from './proxy/udp-server.adapter.js';
export type { Backend } from './rules/endpoints.js';
export { type DesiredListener, desiredListeners, type RulesInput } from './rules/rules.js';
export { type KubeProxyConfig, startKubeProxy } from './start.js';
