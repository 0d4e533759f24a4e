// Finds the server's address in a connection URL or DSN, so that a redacted error still names the dependency
// that failed. A value that is ambiguous or has an unknown format has no address, and stays fully masked.

import { findRanges, mentionsCredential, type Range } from './credentials.js';

export interface ConnectionString {
  /** The scheme, hosts and ports. */
  readonly addressWords: readonly string[];
  /** Passwords and tokens. They are masked even where they equal a word of the address. */
  readonly credentials: readonly string[];
}

/** Longer values are not parsed, which bounds the work. */
const lengthMax = 2_000;
/** Other schemes may have a token in place of the host, as in `slack://TOKEN/channel`. */
const serverSchemes =
  /^(postgres(ql)?|mysql2?|mariadb|sqlserver|mssql|cockroachdb|clickhouse|cassandra|mongodb|neo4j|bolt|redis|valkey|sentinel|memcached|amqp|nats|kafka|mqtt|smtp|ldap|tcp)s?(\+\w+)?$/;
/** The public host name of a webhook or tunnel may be its only secret, so these need an `internalHost`. */
const webSchemes = /^(http|ws|grpc)s?$/;
const internalHost = /^([\w-]+|[\d.]+|[\w.-]+\.svc(\.cluster\.local)?)(:\d+)?$/;

/** An `@` after a delimiter does not match: the text on either side of it could be an unescaped password. */
const urlPattern = /^(?:jdbc:)?([a-z\d+]+):\/\/(?:([^\s/?#;,&]*)@)?([^\s/?#;@]+)([/?#;][^\s@]*)?$/;
const goMysqlPattern = /^(\S*)@(tcp)\(([^\s()]+)\)(\/[^\s@]*)$/;
const endpointPattern = /^(?:(\w[\w.-]*)|\[([\da-f:]+)\])(?:[:,](\d{1,5}))?$/i;
/** `host=db password='a b'`, as in libpq. */
const spacedSettingPattern = /(\w+)=('[^'\\]*'|[^\s'"\\]+)(?: +|$)/gy;
/** `Server=db,1433;User Id=app`, as in ADO.NET and ODBC. */
const semicolonSettingPattern = /([\w ]+)=("[^"]*"|'[^']*'|\{[^}]*\}|[^\n;'"{]*)(?:; *|$)/gy;

export function parseConnectionString(value: string): ConnectionString | undefined {
  if (value.length > lengthMax) return undefined;
  const text = value.trim();
  return parseUrl(text.replace(goMysqlPattern, '$2://$1@$3$4')) ?? parseSettings(text);
}

function parseUrl(text: string): ConnectionString | undefined {
  const [, scheme = '', userInfo = '', hosts = '', rest = ''] = urlPattern.exec(text) ?? [];
  if (!serverSchemes.test(scheme) && !(webSchemes.test(scheme) && internalHost.test(hosts))) return undefined;
  const endpointWords = parseEndpoints(hosts.split(','));
  if (endpointWords === undefined) return undefined;
  // A user without a password may be a token, unless it is a default user such as `postgres`.
  const password = scheme.startsWith(userInfo) ? '' : userInfo.replace(/^[^:]*:(?=.)|:$/, '');
  const parameters = [...rest.matchAll(/[?&;#]([\w.-]+)=([^&;]*)/g)];
  return {
    addressWords: [scheme, ...endpointWords],
    credentials: [password, ...valuesOf(parameters, mentionsCredential)],
  };
}

function parseSettings(text: string): ConnectionString | undefined {
  const settings = [...text.matchAll(text.includes(';') ? semicolonSettingPattern : spacedSettingPattern)];
  if (settings.map(([setting]) => setting).join('') !== text) return undefined;
  const hosts = valuesOf(settings, (name) => /^(host|server|data source)$/i.test(name));
  const ports = valuesOf(settings, (name) => /^port$/i.test(name));
  if (hosts.length !== 1) return undefined;
  const addressWords = parseEndpoints([[...hosts, ...ports].join(':').replace(/^tcp:/, '')]);
  return addressWords && { addressWords, credentials: valuesOf(settings, mentionsCredential) };
}

/** Each setting has its name in group 1, and its possibly quoted value in group 2. */
function valuesOf(settings: readonly RegExpMatchArray[], isWanted: (name: string) => boolean): string[] {
  return settings
    .filter(([, name = '']) => isWanted(name))
    .map(([, , value = '']) => value.replace(/^["'{](.*)["'}]$/, '$1'));
}

/** Returns the hosts and ports, or undefined if an endpoint is malformed. */
function parseEndpoints(endpoints: readonly string[]): string[] | undefined {
  const matches = endpoints.map((endpoint) => endpointPattern.exec(endpoint));
  if (matches.includes(null)) return undefined;
  return matches.flatMap((match) => match?.slice(1).filter(Boolean) ?? []);
}

/**
 * Returns a function that removes whole address words, and the punctuation next to them, from the ranges to
 * mask in a text. No other part of a connection string becomes readable.
 */
export function createAddressFilter(
  addressWords: readonly string[],
): (text: string, ranges: readonly Range[]) => Range[] {
  const alternatives = addressWords
    .toSorted((a, b) => b.length - a.length)
    .map((word) => word.replace(/[.+]/g, '\\$&'));
  const pattern = new RegExp(
    `[@(=[ ]?(?<![\\w-])(?:${alternatives.join('|')})(?![\\w-])(?:://|[\\])]?[:/,; ]?)`,
    'g',
  );
  return (text, ranges) => {
    const flags = Array<string>(text.length).fill(' ');
    for (const { start, end } of ranges) flags.fill('*', start, end);
    for (const { start, end } of findRanges(text, pattern)) flags.fill(' ', start, end);
    return findRanges(flags.join(''), /\*+/g);
  };
}
