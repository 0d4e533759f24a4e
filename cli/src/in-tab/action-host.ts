import type { CommandHost } from '../command-line/command-host.js';
import type * as actions from './actions.js';

/**
 * Commands load their code when they run. Loading takes real time, which would change the order of events in
 * a simulation, so the browser tab passes the code in preloaded.
 */
export interface ActionHost extends CommandHost {
  readonly actions?: typeof actions;
}
