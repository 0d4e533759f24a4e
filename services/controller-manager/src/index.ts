export { nodeMonitorGraceMsDefault } from './controllers/nodes/node-silence.js';
export { type ControllerManagerConfig, controllers, startControllerManager } from './start.js';
