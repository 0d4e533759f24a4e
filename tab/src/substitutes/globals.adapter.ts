/* Replaces the Node.js globals `process` and `setImmediate` in the browser bundle. */

export const process = { platform: 'browser', env: {}, versions: {} };

interface Immediate {
  callback: (() => void) | undefined;
}

declare const self: { readonly scheduler?: { yield?(): Promise<void> } };

/**
 * Every Nth immediate uses postMessage(), because scheduler.yield() has a higher priority and would starve
 * messages from the dashboard.
 */
const postMessageEvery = 32;
let immediateCount = 0;
const pendingImmediates: Immediate[] = [];
const { port1, port2 } = new MessageChannel();
const runNext = () => pendingImmediates.shift()?.callback?.();
port1.addEventListener('message', runNext);
port1.start();

/** Uses scheduler.yield() or a MessageChannel, because browsers impose a minimum delay on setTimeout(). */
export function setImmediate(callback: () => void): Immediate {
  const immediate = { callback };
  pendingImmediates.push(immediate);
  immediateCount += 1;
  if (self.scheduler?.yield === undefined || immediateCount % postMessageEvery === 0) port2.postMessage(0);
  else void self.scheduler.yield().then(runNext);
  return immediate;
}

export function clearImmediate(immediate: Immediate): void {
  immediate.callback = undefined;
}
