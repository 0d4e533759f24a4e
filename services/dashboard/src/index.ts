export { type ComponentClients, createComponentClients, isReadOnlyMethod } from './component-clients.js';
export { createLiveData, type LiveData } from './live/live.js';
export { relay } from './live/relay.js';
export type { SocketHandler } from './live/socket.adapter.js';
export { failureResponse, handleDashboardRequest, parseCall } from './request-router.js';
export { type DashboardConfig, type RunningDashboard, startDashboard } from './start.js';
