export { type DashboardConfig, type RunningDashboard, startDashboard } from './start.js';
