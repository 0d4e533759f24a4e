/**
 * Replaces promisify() of node:util in the browser bundle. A stub that throws is not enough, because adapters
 * call it as soon as they are imported.
 */
export function promisify(withCallback: (...args: unknown[]) => void) {
  return (...args: unknown[]) =>
    new Promise((resolve, reject) =>
      withCallback(...args, (error: unknown, value: unknown) => (error ? reject(error) : resolve(value))),
    );
}
