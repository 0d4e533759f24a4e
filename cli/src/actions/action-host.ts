import type { CommandHost } from '../host/command-host.js';
import type * as actions from './in-tab.js';

/**
 * A `CommandHost` that can supply the implementations of CLI commands (actions). Normally each command
 * imports its action lazily. An import takes real time, which would reorder events in a simulation, so the
 * in-browser simulator passes the actions in preloaded.
 */
export interface ActionHost extends CommandHost {
  readonly preloadedActions?: typeof actions;
}
