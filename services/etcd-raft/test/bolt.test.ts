// Tests the writer and reader of bbolt databases, the format of etcd snapshots. src/bolt/format.ts describes
// the byte offsets used here.

import { createHash } from 'node:crypto';
import type { DiskFile } from '@kubelab/world';
import fc from 'fast-check';
import t from 'tap';
import { fnv64a, pageBytes, readMeta, writePageHeader } from '../src/bolt/format.js';
import type { BoltBucket } from '../src/bolt/layout.js';
import { openBolt } from '../src/bolt/reader.js';
import { buildBucket } from '../src/bolt/save-state.js';
import { planBolt, writeBolt } from '../src/bolt/writer.js';

fc.configureGlobal({ seed: 1 });

type BucketContents = Readonly<Record<string, readonly (readonly [string, string])[]>>;

const neverYield = async () => undefined;

async function writeDatabase(buckets: readonly BoltBucket[]): Promise<Buffer> {
  const plan = await planBolt(buckets, neverYield);
  const bytes = Buffer.concat(Array.from(writeBolt(plan), (chunk) => Buffer.from(chunk)));
  if (bytes.byteLength !== plan.bytes)
    throw new Error(`${bytes.byteLength} bytes, ${plan.bytes} were planned`);
  return bytes;
}

const inMemoryFile = (bytes: Buffer): Pick<DiskFile, 'path' | 'read'> => ({
  path: 'saved.db',
  read: async (position, length) => new Uint8Array(bytes.subarray(position, position + length)),
});

async function readDatabase(bytes: Buffer): Promise<BucketContents> {
  const database = await openBolt(inMemoryFile(bytes), bytes.byteLength);
  const content: Record<string, (readonly [string, string])[]> = {};
  for (const name of await database.bucketNames()) {
    const entries: (readonly [string, string])[] = [];
    for await (const leaf of database.entries(name))
      for (const { key, value } of leaf) entries.push([key.toString('latin1'), value.toString('latin1')]);
    content[name] = entries;
  }
  return content;
}

function buildBuckets(content: BucketContents): readonly BoltBucket[] {
  return Object.entries(content).map(([name, entries]) =>
    buildBucket(
      name,
      entries.map(([key, value]) => [Buffer.from(key, 'latin1'), Buffer.from(value, 'latin1')]),
    ),
  );
}

async function roundTrip(content: BucketContents): Promise<BucketContents> {
  return readDatabase(await writeDatabase(buildBuckets(content)));
}

t.test('empty buckets and a file without buckets survive a round trip', async (t) => {
  t.strictSame(await roundTrip({}), {});
  t.strictSame(await roundTrip({ a: [], b: [] }), { a: [], b: [] });
});

t.test('a tree with several levels, and with small and large keys, survives a round trip', async (t) => {
  for (const [keyBytes, count] of [
    [8, 50_000],
    [1_500, 300],
    [30_000, 40],
  ] as const) {
    const many = Array.from({ length: count }, (_, index) => {
      const key = `${index}`.padStart(keyBytes, '0');
      return [key, `value ${index}`] as const;
    });
    t.strictSame(await roundTrip({ many, one: [['k', 'v']] }), { many, one: [['k', 'v']] }, `${keyBytes} B`);
  }
});

t.test('empty, page-sized and multi-page values survive a round trip', async (t) => {
  // The sizes near 4,096 bytes test the point at which an entry and its headers no longer fit in one page.
  const sizes = [0, 1, 4_040, 4_060, 4_063, 4_064, 4_065, 4_096, 8_000, 8_192, 100_000, 1_500_000];
  const content = {
    key: sizes.map((size, index) => [String.fromCharCode(97 + index), 'x'.repeat(size)] as const),
  };
  t.strictSame(await roundTrip(content), content);
});

t.test('each page belongs to one bucket, or to the file header', async (t) => {
  const many = Array.from(
    { length: 3_000 },
    (_, index) => [`${index}`.padStart(40, '0'), 'v'.repeat(index % 300)] as const,
  );
  const bytes = await writeDatabase(buildBuckets({ many, none: [] }));
  // Skip the two meta pages and the freelist. Kind 1 is a branch page.
  let page = 3;
  const childPages = new Set<number>();
  const kindByPage = new Map<number, number>();
  while (page * pageBytes < bytes.byteLength) {
    const pageOffset = page * pageBytes;
    t.equal(bytes.readBigUInt64LE(pageOffset), BigInt(page));
    const kind = bytes.readUInt16LE(pageOffset + 8);
    const elementCount = bytes.readUInt16LE(pageOffset + 10);
    kindByPage.set(page, kind);
    if (kind === 1) {
      t.ok(elementCount >= 2, 'no branch with a single child: bbolt would not merge it');
      for (let index = 0; index < elementCount; index += 1) {
        const child = Number(bytes.readBigUInt64LE(pageOffset + 16 + index * 16 + 8));
        t.notOk(childPages.has(child));
        childPages.add(child);
      }
    }
    page += 1 + bytes.readUInt32LE(pageOffset + 12);
  }
  t.equal(page * pageBytes, bytes.byteLength);
  // Only three pages have no parent: the root pages of the two buckets and of the root bucket.
  t.equal([...kindByPage.keys()].filter((page) => !childPages.has(page)).length, 3);
});

t.test('random buckets survive a round trip', async (t) => {
  const bytes = (max: number) =>
    fc.uint8Array({ minLength: 1, maxLength: max }).map((data) => Buffer.from(data).toString('latin1'));
  const entries = fc
    .uniqueArray(
      fc.tuple(
        bytes(60),
        fc.oneof({ weight: 9, arbitrary: bytes(400) }, { weight: 1, arbitrary: bytes(9_000) }),
      ),
      {
        selector: ([key]) => key,
        maxLength: 150,
      },
    )
    .map((pairs) => pairs.sort(([a], [b]) => (a < b ? -1 : 1)));
  const bucketNames = fc.uniqueArray(fc.stringMatching(/^[a-z]{1,8}$/), { maxLength: 5 });
  await fc.assert(
    fc.asyncProperty(
      bucketNames,
      fc.array(entries, { minLength: 5, maxLength: 5 }),
      async (bucketNames, contents) => {
        const sortedNames = bucketNames.sort();
        const content = Object.fromEntries(sortedNames.map((name, index) => [name, contents[index] ?? []]));
        t.strictSame(await roundTrip(content), content);
      },
    ),
    { numRuns: 60 },
  );
});

t.test('truncated and corrupted files are rejected; one valid meta page is enough', async (t) => {
  const many = Array.from(
    { length: 400 },
    (_, index) => [`${index}`.padStart(17, '0'), 'v'.repeat(50)] as const,
  );
  const validFile = await writeDatabase(buildBuckets({ many }));
  const readCorrupted = (corrupt: (bytes: Buffer) => void) => {
    const copy = Buffer.from(validFile);
    corrupt(copy);
    return readDatabase(copy);
  };
  await t.rejects(readDatabase(validFile.subarray(0, validFile.byteLength - pageBytes)), /is truncated/);
  await t.rejects(readDatabase(validFile.subarray(0, 100)), /is truncated/);
  await t.rejects(readDatabase(validFile.subarray(0, 50)), /not an etcd snapshot/);
  await t.rejects(readDatabase(Buffer.alloc(20_000)), /not an etcd snapshot/);
  t.strictSame(
    await readCorrupted((bytes) => bytes.fill(0, 0, 200)),
    { many },
    'the second meta page is enough',
  );
  t.strictSame(
    await readCorrupted((bytes) => bytes.fill(0, pageBytes, pageBytes + 200)),
    { many },
    'the first meta page is enough',
  );
  await t.rejects(
    readCorrupted((bytes) => bytes.fill(0, 0, 2 * pageBytes)),
    /not an etcd snapshot/,
  );
  // Page 3 is the first leaf. Its header has the page id at byte 0, the kind at 8, the element count at 10
  // and the overflow count at 12. Elements start at 16.
  await t.rejects(
    readCorrupted((bytes) => bytes.writeUInt32LE(5_000, 3 * pageBytes + 16 + 4)),
    /goes beyond page/,
  );
  await t.rejects(
    readCorrupted((bytes) => bytes.writeUInt16LE(60_000, 3 * pageBytes + 10)),
    /cannot hold/,
  );
  await t.rejects(
    readCorrupted((bytes) => bytes.writeUInt16LE(0x10, 3 * pageBytes + 8)),
    /of kind 16/,
  );
  await t.rejects(
    readCorrupted((bytes) => bytes.writeUInt32LE(9, 3 * pageBytes)),
    /has the header of page 9/,
  );
  await t.rejects(
    readCorrupted((bytes) => bytes.writeUInt32LE(2 ** 31, 3 * pageBytes + 12)),
    /and 2147483648 more/,
  );
  const firstKeyOffset = 3 * pageBytes + 16 + 16 * validFile.readUInt16LE(3 * pageBytes + 10);
  await t.rejects(
    readCorrupted((bytes) => bytes.write('9', firstKeyOffset, 'latin1')),
    /out of order/,
  );
  // Make a branch its own child.
  const meta = readMeta(validFile.subarray(16));
  const branchPage = (meta?.root ?? 0) - 1;
  await t.rejects(
    readCorrupted((bytes) => bytes.writeUInt32LE(branchPage, branchPage * pageBytes + 16 + 8)),
    /lies deeper than/,
  );
});

t.test('checksums, page headers and the key size limit match bbolt; output is deterministic', async (t) => {
  t.equal(fnv64a(Buffer.from('')), 0xcbf29ce484222325n);
  t.equal(fnv64a(Buffer.from('foobar')), 0x85944171f73967e8n);
  const header = Buffer.alloc(16);
  writePageHeader(header, 0, { page: 2 ** 33 + 1, kind: 2, elementCount: 3, overflowPages: 4 });
  t.equal(header.toString('hex'), '01000000020000000200030004000000');
  await t.rejects(
    writeDatabase([buildBucket('b', [['k'.repeat(32_769), Buffer.alloc(0)]])]),
    /a key of 32769 bytes/,
  );
  const firstHash = createHash('sha256')
    .update(await writeDatabase(buildBuckets({ a: [['k', 'v']] })))
    .digest('hex');
  const secondHash = createHash('sha256')
    .update(await writeDatabase(buildBuckets({ a: [['k', 'v']] })))
    .digest('hex');
  t.equal(firstHash, secondHash);
});
