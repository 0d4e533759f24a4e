// The cookies of one chain of redirects (RFC 6265, section 5).

/** @type {(url: URL, domain: string) => boolean} */
const isInDomain = (url, domain) => `.${url.hostname}`.endsWith(`.${domain}`);

/** @param {string} text */
function splitPair(text) {
  const [name, ...value] = text.split('=');
  return [name.trim(), value.join('=').trim()];
}

export class CookieJar {
  #cookies = new Map();

  /** @type {(url: URL, setCookieHeader: string) => void} */
  store(url, setCookieHeader) {
    const [[name, value], ...pairs] = setCookieHeader.split(';').map(splitPair);
    const attributes = new Map(pairs.map(([key, text]) => [key.toLowerCase(), text]));
    const domain = attributes.get('domain')?.replace(/^\./, '').toLowerCase() || url.hostname;
    if (!isInDomain(url, domain)) return;
    const directory = (attributes.get('path') || url.pathname.replace(/[^/]*$/, '')).replace(/\/?$/, '/');
    const isExpired = attributes.has('max-age')
      ? Number(attributes.get('max-age')) <= 0
      : Date.parse(attributes.get('expires')) <= Date.now();
    // `Secure` is ignored, because the probe often runs behind the proxy that terminates TLS for users.
    const appliesTo = (next) =>
      !isExpired &&
      (attributes.has('domain') ? isInDomain(next, domain) : next.hostname === domain) &&
      `${next.pathname}/`.startsWith(directory);
    this.#cookies.set(`${name};${domain};${directory}`, { name, value, appliesTo });
  }

  /**
   * Returns the Cookie header for a request. Stored cookies replace the user's cookies of the same name.
   * @type {(url: URL, userHeader?: string) => string | undefined}
   */
  headerFor(url, userHeader) {
    const stored = [...this.#cookies.values()].filter(({ appliesTo }) => appliesTo(url));
    if (stored.length === 0) return userHeader;
    const cookies = new Map(userHeader?.split(';').map(splitPair));
    for (const { name, value } of stored) cookies.set(name, value);
    return [...cookies].map((pair) => pair.join('=')).join('; ');
  }
}
