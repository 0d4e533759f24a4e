import { type EventEmitter, getEventListeners } from 'node:events';

/**
 * For each connection, the AbortController of its previous request, provided that the signal has no listeners
 * left.
 */
const reusableControllers = new WeakMap<object, AbortController>();

/**
 * Returns a controller that is aborted if the response closes before it is complete. Consecutive requests on
 * a connection reuse the controller, because creating an AbortSignal is expensive in Node.js and few requests
 * listen to the signal.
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
