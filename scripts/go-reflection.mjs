// Reads the reflection data of the Go program that the first argument names (conda-forge's build for
// x86-64; the layouts are those of Go's internal/abi). A type is its position in the file.
import { readFileSync } from 'node:fs';

if (process.argv.length !== 3) {
  console.error(`usage: node ${process.argv[1]} KUBE-APISERVER`);
  process.exit(2);
}
const file = readFileSync(process.argv[2]);
const word = (offset) => file.readUInt32LE(offset) + file.readUInt32LE(offset + 4) * 2 ** 32;
export const goKinds = { bool: 1, interface: 20, map: 21, pointer: 22, slice: 23, string: 24, struct: 25 };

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
export const kindOf = (type) => file[type + 23] & 31;

/** Reads a text with a length of one or two bytes before it. */
function textAt(offset) {
  const isLong = file[offset] >= 128;
  const start = offset + (isLong ? 2 : 1);
  const end = start + (file[offset] & 127) + (isLong ? file[offset + 1] * 128 : 0);
  return { text: file.toString('utf8', start, end), end };
}

/** Named structs by their names in OpenAPI. Their fields follow their header directly. */
export const structs = new Map();
for (let type = data.offset; type < data.offset + data.size - 96; type += 8) {
  if (kindOf(type) !== goKinds.struct || follow(type + 56) !== type + 96) continue;
  const [name, path] = [40, 80].map((at) => textAt(data.offset + file.readInt32LE(type + at) + 1).text);
  structs.set(`${path.replace('k8s.io', 'io.k8s').replaceAll('/', '.')}.${name.split('.').at(-1)}`, type);
}

/** Returns the name of a type as Go prints it, without the star of a pointer. */
export const nameOf = (type) =>
  textAt(data.offset + file.readInt32LE(type + 40) + 1).text.replace(/^\*+/, '');

/** Returns the fields of a struct. `json` has the parts of the tag: the name and the options. */
export function structFields(struct) {
  return Array.from({ length: word(struct + 64) }, (_, at) => {
    const field = follow(struct + 56) + at * 24;
    const flags = file[follow(field)];
    const { text: name, end } = textAt(follow(field) + 1);
    const json = flags & 2 ? /json:"([^"]*)"/.exec(textAt(end).text)?.[1].split(',') : undefined;
    return { name, json, type: follow(field + 8), isEmbedded: (flags & 8) !== 0 };
  });
}
