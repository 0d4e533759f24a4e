// The command line's parser extends it.
export { EventEmitter } from 'eventemitter3';
