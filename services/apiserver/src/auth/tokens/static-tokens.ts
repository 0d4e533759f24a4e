import { createHash } from 'node:crypto';
import { UserFileError } from '@kubelab/world';
import type { UserInfo } from '../../request/scope.js';
import type { UserLookup } from './token-result.js';

/** Users by the SHA-256 of their token. The tokens themselves are not kept in memory. */
export type StaticTokens = ReadonlyMap<string, UserInfo>;

/**
 * Parses the file of `--token-auth-file`, with lines of `token,user,uid,"group1,group2"` and optional groups
 * (https://kubernetes.io/docs/reference/access-authn-authz/authentication/#static-token-file). Throws
 * UserFileError for lines without a token or user. The error has only the line's number, because the line may
 * contain a token.
 */
export function readStaticTokens(text: string): StaticTokens {
  const usersByDigest = new Map<string, UserInfo>();
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    if (/(^|,)\s*"[^"]*$/.test(line) && line.split('"').length % 2 === 0)
      throw new UserFileError({ line: index + 1 }, 'a quote is not closed');
    const [token = '', name = '', uid = '', groups = ''] = splitCsvLine(line);
    if (token === '' || name === '')
      throw new UserFileError(
        { line: index + 1 },
        'a token, a user and a uid are needed, separated by commas',
      );
    const listedGroups = groups.split(',').flatMap((group) => (group.trim() === '' ? [] : [group.trim()]));
    usersByDigest.set(digestOf(token), {
      name,
      ...(uid === '' ? {} : { uid }),
      groups: [...listedGroups, 'system:authenticated'],
    });
  }
  return usersByDigest;
}

export function staticTokenLookup(tokens: StaticTokens): UserLookup {
  return async (token) => tokens.get(digestOf(token));
}

function digestOf(token: string): string {
  return createHash('sha256').update(token).digest('base64url');
}

/** Splits a line of CSV (RFC 4180). Quoted fields may contain commas and doubled quotes. */
function splitCsvLine(line: string): string[] {
  const fields = line.trim().match(/("([^"]|"")*"|[^,]*)(,|$)/g) ?? [];
  return fields.map((field) => {
    const text = field.replace(/,$/, '').trim();
    return text.startsWith('"') ? text.slice(1, -1).replaceAll('""', '"') : text;
  });
}
