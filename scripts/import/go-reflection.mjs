// Reads the reflection data of a Go program (conda-forge's build for x86-64; the layouts are those of Go's
// internal/abi). A Go type is identified by the file offset of its type descriptor.
export const goKinds = { bool: 1, interface: 20, map: 21, pointer: 22, slice: 23, string: 24, struct: 25 };

const readUint64 = (binary, offset) =>
  binary.readUInt32LE(offset) + binary.readUInt32LE(offset + 4) * 2 ** 32;

/**
 * Returns the location of a named section. The numbers are field offsets in the ELF64 file header and section
 * headers.
 */
function findElfSection(binary, name) {
  const headerOffsets = Array.from(
    { length: binary.readUInt16LE(60) },
    (_, at) => readUint64(binary, 40) + at * 64,
  );
  const nameTableOffset = readUint64(binary, headerOffsets[binary.readUInt16LE(62)] + 24);
  const headerOffset = headerOffsets.find((at) => {
    const start = nameTableOffset + binary.readUInt32LE(at);
    return binary.toString('latin1', start, binary.indexOf(0, start)) === name;
  });
  return {
    address: readUint64(binary, headerOffset + 16),
    offset: readUint64(binary, headerOffset + 24),
    size: readUint64(binary, headerOffset + 32),
  };
}

/** Reads a string that is prefixed with its length, a varint of one or two bytes. */
function stringAt(binary, offset) {
  const hasTwoByteLength = binary[offset] >= 128;
  const start = offset + (hasTwoByteLength ? 2 : 1);
  const end = start + (binary[offset] & 127) + (hasTwoByteLength ? binary[offset + 1] * 128 : 0);
  return { text: binary.toString('utf8', start, end), end };
}

/**
 * Returns the fields of Kubernetes' structs, by their names in OpenAPI. Embedded structs are flattened, as by
 * Go's JSON encoder. `json` has the parts of a field's tag: the name and the options.
 */
export function readStructs(binary) {
  const dataSection = findElfSection(binary, '.data.rel.ro');
  const dereference = (pointer) => readUint64(binary, pointer) - dataSection.address + dataSection.offset;
  // Byte offsets in a type descriptor: 23 kind, 40 name, and for structs 56 field array, 64 field count, 80
  // package path.
  const kindOf = (type) => binary[type + 23] & 31;
  const nameAt = (offset) => stringAt(binary, dataSection.offset + binary.readInt32LE(offset) + 1).text;
  // A field descriptor has 24 bytes. In the flags of its name, 2 means that a tag follows, and 8 that the
  // field is embedded.
  const fieldAt = (offset) => {
    const [flags, type] = [binary[dereference(offset)], dereference(offset + 8)];
    const { text: name, end } = stringAt(binary, dereference(offset) + 1);
    const json = flags & 2 ? /json:"([^"]*)"/.exec(stringAt(binary, end).text)?.[1].split(',') : undefined;
    const kind = kindOf(type);
    if (flags & 8 && kind === goKinds.struct && !json?.[0] && name !== 'ObjectMeta') return fieldsOf(type);
    return { name, json, kind, typeName: nameAt(type + 40).replace(/^\*+/, '') };
  };
  const fieldsOf = (struct) =>
    Array.from({ length: readUint64(binary, struct + 64) }, (_, at) =>
      fieldAt(dereference(struct + 56) + at * 24),
    ).flat();

  const structs = new Map();
  // The fields of a named struct follow its header directly.
  for (let type = dataSection.offset; type < dataSection.offset + dataSection.size - 96; type += 8) {
    if (kindOf(type) !== goKinds.struct || dereference(type + 56) !== type + 96) continue;
    const packagePath = nameAt(type + 80)
      .replace('k8s.io', 'io.k8s')
      .replaceAll('/', '.');
    if (packagePath.startsWith('io.k8s'))
      structs.set(
        `${packagePath}.${nameAt(type + 40)
          .split('.')
          .at(-1)}`,
        fieldsOf(type),
      );
  }
  return structs;
}
