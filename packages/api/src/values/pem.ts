export interface PemBlock {
  /** Such as `CERTIFICATE`. */
  readonly type: string;
  readonly hasHeaders: boolean;
  /** The block without its headers. */
  readonly text: string;
}

/** Returns the blocks in base64-encoded data. Like Go, it skips other text and malformed blocks. */
export function parsePemBlocks(base64Pem: string): PemBlock[] {
  const parts = Buffer.from(base64Pem, 'base64')
    .toString('latin1')
    .split(/^(?=-----BEGIN )/m);
  return parts.flatMap((part) => {
    const [beginLine = '', ...lines] = part.split('\n').map((line) => line.trimEnd());
    const [, type] = /^-----BEGIN (.*)-----$/.exec(beginLine) ?? [];
    const contentEnd = lines.indexOf(`-----END ${type}-----`);
    if (type === undefined || contentEnd < 0) return [];
    const contentStart = lines.findIndex((line) => !line.includes(':'));
    const content = lines.slice(contentStart, contentEnd).join('').replace(/[ \t]/g, '');
    if (content.length % 4 !== 0 || !/^[A-Za-z\d+/]*={0,2}$/.test(content)) return [];
    return [{ type, hasHeaders: contentStart > 0, text: `${beginLine}\n${content}\n${lines[contentEnd]}\n` }];
  });
}
