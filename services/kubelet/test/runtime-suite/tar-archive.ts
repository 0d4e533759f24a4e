export interface TarMember {
  readonly name: string;
  /**
   * The type in tar's format: `0` file, `1` hard link, `2` symlink, `3` and `4` devices, `5` folder, `6`
   * pipe.
   */
  readonly type?: string;
  readonly text?: string;
  readonly target?: string;
  readonly mode?: number;
  /** Records of a pax header before the entry. */
  readonly pax?: Readonly<Record<string, string>>;
  /** Overrides the size in the header, to build malformed archives. */
  readonly size?: number;
}

/**
 * Builds a tar archive for tests without validating its members, so it can contain entries that `tar` would
 * reject. Strings are encoded as Latin-1, one byte per character.
 */
export function tarArchive(members: readonly TarMember[]): Buffer {
  const blocks = members.flatMap((member) => [
    ...(member.pax === undefined
      ? []
      : encodeMember({ name: 'pax', type: 'x', text: Object.entries(member.pax).map(paxRecord).join('') })),
    ...encodeMember(member),
  ]);
  return Buffer.concat([...blocks, Buffer.alloc(1024)]);
}

function encodeMember({ name, type = '0', text = '', target = '', mode = 0o755, size }: TarMember): Buffer[] {
  const data = Buffer.from(text, 'latin1');
  const header = Buffer.alloc(512);
  const toOctalField = (value: number, digits: number) => `${value.toString(8).padStart(digits, '0')}\0`;
  // The fields of a ustar header, by byte offset: name, mode, uid, gid, size, mtime, checksum, type, link
  // target, magic, and device major and minor. The checksum at offset 148 is filled in below.
  const fields: [number, string][] = [
    [0, name],
    [100, toOctalField(mode, 7)],
    [108, toOctalField(0, 7)],
    [116, toOctalField(0, 7)],
    [124, toOctalField(size ?? data.length, 11)],
    [136, toOctalField(1_700_000_000, 11)],
    [148, ' '.repeat(8)],
    [156, type],
    [157, target],
    [257, 'ustar\x0000'],
    [329, toOctalField(1, 7)],
    [337, toOctalField(3, 7)],
  ];
  for (const [offset, value] of fields) header.write(value, offset, 'latin1');
  const checksum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${checksum.toString(8).padStart(6, '0')}\0 `, 148, 'latin1');
  return [header, data, Buffer.alloc((512 - (data.length % 512)) % 512)];
}

/**
 * Formats `LENGTH KEY=VALUE
 * `. The length includes its own digits.
 */
export function paxRecord([key, value]: readonly [string, string]): string {
  const recordBody = ` ${key}=${value}\n`;
  let length = recordBody.length;
  while (String(length).length + recordBody.length !== length)
    length = String(length).length + recordBody.length;
  return `${length}${recordBody}`;
}
