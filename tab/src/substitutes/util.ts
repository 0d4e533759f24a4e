/** Needs a working substitute, because adapters call it as soon as they are imported. */
export function promisify(withCallback: (...args: unknown[]) => void) {
  return (...args: unknown[]) =>
    new Promise((resolve, reject) =>
      withCallback(...args, (error: unknown, value: unknown) => (error ? reject(error) : resolve(value))),
    );
}
