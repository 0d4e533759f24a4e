// Replaces node:events in the browser bundle. The command-line parser needs EventEmitter as its base class.
export { EventEmitter } from 'eventemitter3';

/** Does nothing, because browsers do not limit the number of listeners. */
export function setMaxListeners(): void {}
