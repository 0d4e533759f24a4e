/* Globals of Node.js, for the bundle. */

export const process = { platform: 'browser', env: {}, versions: {} };

interface Immediate {
  callback: (() => void) | undefined;
}

const waiting: Immediate[] = [];
const { port1, port2 } = new MessageChannel();
port1.addEventListener('message', () => waiting.shift()?.callback?.());
port1.start();

/** Uses a message, because browsers impose a minimum delay on timers. */
export function setImmediate(callback: () => void): Immediate {
  const immediate = { callback };
  waiting.push(immediate);
  port2.postMessage(0);
  return immediate;
}

export function clearImmediate(immediate: Immediate): void {
  immediate.callback = undefined;
}
