// usage: node scripts/import-go-fields.mjs KUBE-APISERVER
// Writes packages/api/src/generated/go-fields.ts: how Go's JSON treats each field that is not set. OpenAPI
// does not say which fields are pointers or have `omitempty`, so this reads the reflection data of the
// program (conda-forge's build for x86-64; the layouts are those of Go's internal/abi).
// Run it after import-openapi.mjs.
import { readFileSync, writeFileSync } from 'node:fs';
import { schema } from '../packages/api/dist/src/generated/schema.js';

if (process.argv.length !== 3) {
  console.error('usage: node scripts/import-go-fields.mjs KUBE-APISERVER');
  process.exit(2);
}
const file = readFileSync(process.argv[2]);
const word = (offset) => file.readUInt32LE(offset) + file.readUInt32LE(offset + 4) * 2 ** 32;
const goKinds = { map: 21, pointer: 22, slice: 23, struct: 25 };

function section(name) {
  const headers = Array.from({ length: file.readUInt16LE(60) }, (_, at) => word(40) + at * 64);
  const names = word(headers[file.readUInt16LE(62)] + 24);
  const header = headers.find((at) => {
    const start = names + file.readUInt32LE(at);
    return file.toString('latin1', start, file.indexOf(0, start)) === name;
  });
  return { address: word(header + 16), offset: word(header + 24), size: word(header + 32) };
}

const data = section('.data.rel.ro');
/** Returns the position in the file to which the pointer at `offset` leads. */
const follow = (offset) => word(offset) - data.address + data.offset;
const kindOf = (type) => file[type + 23] & 31;

/** Reads a text with a length of one or two bytes before it. */
function textAt(offset) {
  const isLong = file[offset] >= 128;
  const start = offset + (isLong ? 2 : 1);
  const end = start + (file[offset] & 127) + (isLong ? file[offset + 1] * 128 : 0);
  return { text: file.toString('utf8', start, end), end };
}

/** Named structs by their names in OpenAPI. Their fields follow their header directly. */
const structs = new Map();
for (let type = data.offset; type < data.offset + data.size - 96; type += 8) {
  if (kindOf(type) !== goKinds.struct || follow(type + 56) !== type + 96) continue;
  const [name, path] = [40, 80].map((at) => textAt(data.offset + file.readInt32LE(type + at) + 1).text);
  structs.set(`${path.replace('k8s.io', 'io.k8s').replaceAll('/', '.')}.${name.split('.').at(-1)}`, type);
}

function fieldsOf(struct) {
  return Array.from({ length: word(struct + 64) }, (_, at) => follow(struct + 56) + at * 24).flatMap(
    (field) => {
      const tag = /json:"([^"]*)"/.exec(textAt(textAt(follow(field) + 1).end).text)?.[1];
      if (tag === undefined) return [];
      const [name, ...options] = tag.split(',');
      const type = follow(field + 8);
      if (name === '') return fieldsOf(type);
      const mark = markOf(kindOf(type), options);
      return mark === undefined ? [] : [`${mark}${name}`];
    },
  );
}

function markOf(kind, options) {
  if (options.includes('omitzero')) return undefined;
  if (kind === goKinds.struct) return '+';
  const isNullable = [goKinds.map, goKinds.pointer, goKinds.slice].includes(kind);
  if (options.includes('omitempty'))
    return kind === goKinds.pointer || kind === goKinds.map ? undefined : '-';
  return isNullable ? '?' : '+';
}

const rows = Object.entries(schema).flatMap(([name, text]) => {
  const struct = structs.get(name) ?? structs.get(name.replace('.v1.', '.v1beta1.'));
  if (struct === undefined || name.endsWith('List')) return [];
  const isOptionalList = (field) => field.startsWith('-') && `;${text}`.includes(`;${field.slice(1)} []`);
  const fields = fieldsOf(struct).filter((field) => !isOptionalList(field));
  return fields.length === 0 ? [] : [`  '${name}':\n    '${fields.join(' ')}',\n`];
});
writeFileSync(
  new URL('../packages/api/src/generated/go-fields.ts', import.meta.url),
  `// Made by scripts/import-go-fields.mjs. Not to be edited.
// Fields that are not set, in Go's JSON: \`-omitted\` also if zero, \`+written\` as a zero value, \`?null\`.
export const goFields: Readonly<Record<string, string>> = {\n${rows.join('')}};\n`,
);
console.log(`${rows.length} types`);
