// Builds the launcher: a tiny static Linux executable that runs a list of system calls from a file (see
// plan.ts). The kubelet uses it to start containers.

/** The architectures for which there is a launcher, by OCI's names. */
export type Architecture = 'amd64' | 'arm64';

export const isArchitecture = (name: string): name is Architecture => name === 'amd64' || name === 'arm64';

/** The launcher's machine code in hex: the assembled .text section of ../assembler/ARCHITECTURE.s. */
export const machineCode: Readonly<Record<Architecture, string>> = {
  amd64: [
    '488b7c241031f6b8020000000f054989c04889c7ba02000000b8080000000f05bf000000104889c6ba0300000041ba12',
    '0000004531c9b8090000000f054839f8757b8b1f4c89c7b8030000000f058b7b04488b3f8b7308488b368b530c488b12',
    '448b53104d8b12448b43144d8b00448b4b184d8b098b0385c0781a0f058b4b1c4889014885c08b4b240f484b200f4f4b',
    '2889cbebb989c14889f883f9fe7f0c740f83f9fd74104821f0ebd24801f0ebcd480fafc6ebc731d248f7f6ebc0bf7f00',
    '0000b8e70000000f05',
  ].join(''),
  arm64: [
    '600c8092e10b40f9020080d2080780d2010000d4e40300aa010080d2420080d2c80780d2010000d4e10300aa1300a2d2',
    'e00313aa620080d2430280d2050080d2c81b80d2010000d41f0013eba1040054730240b9e00304aa280780d2010000d4',
    '60864029628e412964964229000040f9210040f9420040f9630040f9840040f9a50040f9680240b92801f837010000d4',
    '69aa43296bb24429200100f91f0000f153b18b1a93c1931aeeffff171f090031cc000054e00000541f0d0031e0000054',
    '0000018af3ffff170000018bf1ffff17007c019befffff170008c19aedffff17e00f80d2c80b80d2010000d4',
  ].join(''),
};

/** EM_* of elf(5). */
const elfMachineTypes = { amd64: 62, arm64: 183 };
const loadAddress = 0x400000n;
/** The size of the ELF header (64 bytes) and one program header (56 bytes). */
const headerBytes = 64 + 56;

/** Returns the launcher as an executable file for Linux, which needs no library. */
export function launcherExecutable(architecture: Architecture): Uint8Array {
  const elfBytes = Buffer.concat([Buffer.alloc(headerBytes), Buffer.from(machineCode[architecture], 'hex')]);
  // Elf64_Ehdr of elf(5): 64 bits, little endian, version 1, an executable with one segment.
  elfBytes.set([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1]);
  // These writes set e_type, e_machine, e_version, e_entry, e_phoff, e_ehsize, e_phentsize and e_phnum.
  elfBytes.writeUInt16LE(2, 16);
  elfBytes.writeUInt16LE(elfMachineTypes[architecture], 18);
  elfBytes.writeUInt32LE(1, 20);
  elfBytes.writeBigUInt64LE(loadAddress + BigInt(headerBytes), 24);
  elfBytes.writeBigUInt64LE(64n, 32);
  elfBytes.writeUInt16LE(64, 52);
  elfBytes.writeUInt16LE(56, 54);
  elfBytes.writeUInt16LE(1, 56);
  // Elf64_Phdr: the whole file is loaded, readable and executable. The writes set p_type, p_flags, p_vaddr,
  // p_paddr, p_filesz, p_memsz and p_align.
  elfBytes.writeUInt32LE(1, 64);
  elfBytes.writeUInt32LE(5, 68);
  for (const offset of [80, 88]) elfBytes.writeBigUInt64LE(loadAddress, offset);
  for (const offset of [96, 104]) elfBytes.writeBigUInt64LE(BigInt(elfBytes.length), offset);
  elfBytes.writeBigUInt64LE(0x10000n, 112);
  return elfBytes;
}
