// The lines that the probe prints.

/** Further notices of a kind are dropped, because a redirect can contain a new ID each time. */
const noticesMax = 20;
const noticeLengthMax = 300;

/**
 * Starts timing an operation, and returns the function that prints its result.
 * @returns {(failure?: string) => void}
 */
export function startOperation(prefix = '') {
  const startedMs = performance.now();
  return (failure) => {
    const latency = `ms=${(performance.now() - startedMs).toFixed(1)}`;
    console.log(`${prefix}kubelab ${failure === undefined ? `ok ${latency}` : `fail ${latency} ${failure}`}`);
  };
}

/**
 * Returns a function that prints each distinct subject once.
 * @type {(prefix: string) => (subject: string) => void}
 */
export function noticePrinter(prefix) {
  const printed = new Set();
  return (subject) => {
    const line = `${prefix} ${subject}`.slice(0, noticeLengthMax);
    if (printed.has(line) || printed.size >= noticesMax) return;
    printed.add(line);
    console.log(line);
  };
}

/**
 * Omits the credentials and the query, which can contain secrets.
 * @param {URL} url
 */
export const printableUrl = (url) => `${url.protocol}//${url.host}${url.pathname}`;
