// The ways in which a simulated member's data directory loses synced data.

import { type DurableData, emptyDurableData } from '../durable-backend.js';

/** Everything that a member has stored. Paths are relative to its data directory. */
export interface MemberData {
  readonly files: Map<string, Uint8Array>;
  readonly database: DurableData;
}

export interface DamageInputs {
  /** The member's data at an earlier time. */
  readonly olderCopy: MemberData;
  /** In [0, 1). Selects a position in a file. */
  readonly at: number;
}

type Damage = (data: MemberData, inputs: DamageInputs) => MemberData;

const isSegment = (path: string) => path.endsWith('.wal');
const isSnapshot = (path: string) => path.endsWith('.snap');

const frameMagic = 'KWAL';

const writtenLength = (bytes: Uint8Array) => bytes.findLastIndex((byte) => byte !== 0) + 1;
const truncate = (bytes: Uint8Array, position: number) => bytes.slice(0, position);
const flipBit = (bytes: Uint8Array, position: number) =>
  bytes.map((byte, index) => (index === position ? byte ^ (1 << (position % 8)) : byte));

/**
 * Changes the newest matching file. The zeros at its end are left out, because damage there has no effect.
 */
function changeNewest(matches: (path: string) => boolean, change: typeof truncate): Damage {
  return ({ files, database }, { at }) => {
    const path = [...files.keys()].filter(matches).sort().at(-1);
    const bytes = files.get(path ?? '');
    if (path === undefined || bytes === undefined) return { files, database };
    const position = Math.floor(at * writtenLength(bytes));
    return { files: new Map(files).set(path, change(bytes, position)), database };
  };
}

/** Flips a bit in the last frame of the log, which only its content distinguishes from a torn write. */
const corruptLastWrite: Damage = (data, inputs) =>
  changeNewest(isSegment, (bytes) => {
    const start = Math.max(0, Buffer.from(bytes).lastIndexOf(frameMagic));
    return flipBit(bytes, start + Math.floor(inputs.at * (writtenLength(bytes) - start)));
  })(data, inputs);

function remove(matches: (path: string) => boolean): Damage {
  return ({ files, database }) => ({
    files: new Map([...files].filter(([path]) => !matches(path))),
    database,
  });
}

export const damages = {
  'an older copy of its folder': (_data, { olderCopy }) => olderCopy,
  'an older copy of its log': (data, inputs) => {
    const olderLog = [...inputs.olderCopy.files].filter(([path]) => path.startsWith('wal/'));
    const { files, database } = remove((path) => path.startsWith('wal/'))(data, inputs);
    return { files: new Map([...files, ...olderLog]), database };
  },
  'a truncated log': changeNewest(isSegment, truncate),
  'a corrupt log': changeNewest(isSegment, flipBit),
  'a corrupt last write': corruptLastWrite,
  'no log': remove((path) => path.startsWith('wal/')),
  'a truncated snapshot': changeNewest(isSnapshot, truncate),
  'a corrupt snapshot': changeNewest(isSnapshot, flipBit),
  'no snapshot': remove(isSnapshot),
  'no database': ({ files }) => ({ files, database: emptyDurableData() }),
  'an empty folder': () => ({ files: new Map(), database: emptyDurableData() }),
} as const satisfies Readonly<Record<string, Damage>>;

export type DamageKind = keyof typeof damages;

/** These kinds can leave files that a crash at an earlier time would also have left. */
const undetectableKinds: readonly DamageKind[] = [
  'an older copy of its folder',
  'an older copy of its log',
  'a truncated log',
];

/** Whether a member must notice the loss without the help of the leader that it acknowledged entries to. */
export const isDetectable = (kind: DamageKind): boolean => !undetectableKinds.includes(kind);
