// The command-line parser needs EventEmitter as its base class.
export { EventEmitter } from 'eventemitter3';
