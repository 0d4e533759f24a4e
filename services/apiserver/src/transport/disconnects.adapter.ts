import { type EventEmitter, getEventListeners } from 'node:events';

/** The controller of each connection's previous request, if nothing listens to it. */
const reusableControllers = new WeakMap<object, AbortController>();

/**
 * Returns a controller that is aborted if the response closes before it is complete. Consecutive requests of
 * a connection share one, because a new AbortSignal is expensive in Node.js, and few requests use theirs.
 */
export function abortOnDisconnect(
  connection: object,
  response: Pick<EventEmitter, 'on'> & { readonly writableFinished: boolean },
): AbortController {
  const controller = reusableControllers.get(connection) ?? new AbortController();
  reusableControllers.delete(connection);
  response.on('close', () => {
    const { signal } = controller;
    if (!response.writableFinished) controller.abort();
    else if (!signal.aborted && getEventListeners(signal, 'abort').length === 0)
      reusableControllers.set(connection, controller);
  });
  return controller;
}
