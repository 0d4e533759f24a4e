/* Globals of Node.js, for the bundle. */

export const process = { platform: 'browser', env: {}, versions: {} };

interface Immediate {
  callback: (() => void) | undefined;
}

const waiting: Immediate[] = [];
const { port1, port2 } = new MessageChannel();
port1.addEventListener('message', () => waiting.shift()?.callback?.());
port1.start();

/** A message is the only task of a browser that has no minimal delay. */
export function setImmediate(callback: () => void): Immediate {
  const immediate = { callback };
  waiting.push(immediate);
  port2.postMessage(0);
  return immediate;
}

export function clearImmediate(immediate: Immediate): void {
  immediate.callback = undefined;
}
