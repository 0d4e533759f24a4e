// Certificate requests are parsed and signed with WebCrypto, which works on other threads. Virtual time must
// not pass meanwhile, or a run would depend on the speed of the machine.

const pendingCalls = new Set<Promise<unknown>>();
let isTracking = false;

/** Wraps the methods of `crypto.subtle` in this process, so that their pending calls are known. */
export function trackWebCrypto(): void {
  if (isTracking) return;
  isTracking = true;
  const { subtle } = globalThis.crypto;
  for (const name of ['digest', 'exportKey', 'importKey', 'sign', 'verify'] as const) {
    const method = subtle[name];
    const value = (...args: unknown[]) => {
      const call: Promise<unknown> = Reflect.apply(method, subtle, args);
      const forget = () => pendingCalls.delete(call);
      pendingCalls.add(call);
      call.then(forget, forget);
      return call;
    };
    Object.defineProperty(subtle, name, { value });
  }
}

export const isWebCryptoBusy = (): boolean => pendingCalls.size > 0;
export const whenWebCryptoResponds = (): Promise<unknown> => Promise.allSettled(pendingCalls);
