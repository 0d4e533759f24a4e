/**
 * Returns a stub that throws when called. The browser bundle uses it in place of a function or class that
 * needs Node.js.
 */
export function unavailable(name: string): () => never {
  // Not an arrow function, because the stub may be used as a base class.
  function throwUnavailable(): never {
    throw new Error(`${name} is not available in a browser tab`);
  }
  return throwUnavailable;
}
