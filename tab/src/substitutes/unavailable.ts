/** Returns a stand-in for a function or class that needs Node.js. */
export function unavailable(name: string): () => never {
  // Classes cannot extend an arrow function.
  function refuse(): never {
    throw new Error(`${name} is not available in a browser tab`);
  }
  return refuse;
}
