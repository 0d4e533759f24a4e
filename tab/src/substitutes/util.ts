/** Adapters call it when they are loaded. */
export function promisify(withCallback: (...args: unknown[]) => void) {
  return (...args: unknown[]) =>
    new Promise((resolve, reject) =>
      withCallback(...args, (error: unknown, value: unknown) => (error ? reject(error) : resolve(value))),
    );
}
