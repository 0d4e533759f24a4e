import type { FromWorker, ToWorker } from './protocol.js';

/** A Web Worker that runs one copy of the in-browser cluster. */
export interface ClusterWorker {
  /**
   * Pass this name to `openWorker` after a page reload to reconnect. If the worker has exited, a new worker
   * starts.
   */
  readonly name: string;
  post(message: ToWorker): void;
  terminate(): void;
}

/**
 * Whether the browser supports SharedWorker's `extendedLifetime`, which lets a worker survive a reload.
 * Support is detected by checking whether the browser reads the option.
 */
export const workersOutliveReloads = ((): boolean => {
  let wasOptionRead = false;
  const options = {
    name: '',
    get extendedLifetime() {
      wasOptionRead = true;
      return true;
    },
  };
  try {
    // The URL is deliberately invalid, so no worker starts.
    if ('SharedWorker' in globalThis) new SharedWorker('http://', options);
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
  }
  // Browsers block shared workers when cookies and site data are disabled.
  return wasOptionRead && navigator.cookieEnabled;
})();

export function openWorker(
  url: string,
  onMessage: (message: FromWorker, sender: ClusterWorker) => void,
  name = crypto.getRandomValues(new Uint32Array(2)).join('-'),
): ClusterWorker {
  const options = { name, extendedLifetime: true };
  const worker = workersOutliveReloads ? new SharedWorker(url, options) : new Worker(url);
  const port = worker instanceof Worker ? worker : worker.port;
  const handle: ClusterWorker = {
    name,
    post: (message) => port.postMessage(message),
    terminate: () => handle.post({ type: 'end' }),
  };
  port.onmessage = ({ data }: MessageEvent<FromWorker>) => onMessage(data, handle);
  worker.onerror = (event: ErrorEvent) => {
    const message = `The cluster in this tab has failed: ${event.message ?? 'its code could not be loaded'}`;
    onMessage({ type: 'phase', phase: { type: 'failed', message } }, handle);
  };
  return handle;
}
