import { isIP } from '@kubelab/api';
import type { Address } from '@kubelab/world';

const dnsPort = 53;

/** Returns the servers of a resolv.conf (resolv.conf(5)). */
export function parseNameservers(text: string): readonly Address[] {
  return text.split(/\r?\n/).flatMap((line) => {
    const [keyword, host = ''] = line.trim().split(/\s+/);
    return keyword === 'nameserver' && isAddress(host) ? [{ host, port: dnsPort }] : [];
  });
}

/**
 * Parses `192.0.2.1`, `192.0.2.1:5353`, `2001:db8::1` or `[2001:db8::1]:5353`;
 * undefined if the text is none of them.
 */
export function parseServer(text: string): Address | undefined {
  if (isAddress(text)) return { host: text, port: dnsPort };
  const [, host = '', port] = /^\[?(.+?)\]?:(\d{1,5})$/.exec(text) ?? [];
  return isAddress(host) && Number(port) <= 65_535 ? { host, port: Number(port) } : undefined;
}

/** An address may have a zone, as in `fe80::1%eth0`. */
function isAddress(text: string): boolean {
  return isIP(text.replace(/%.*$/, '')) !== 0;
}
