import { linkSync, mkdirSync, readdirSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { World } from '@kubelab/world';
import { RuntimeError } from '../../cri.js';
import { runScriptFile } from '../shell.js';

const errorPrefix = 'linking lower layers';
/** A timeout that is long enough for the largest image on a slow disk. */
export const treeTimeoutMs = 1_800_000;
/**
 * Linking uses synchronous calls, which are several times faster, and yields to the event loop after this
 * many entries.
 */
const entriesPerTurn = 128;

/**
 * Copies the directory tree `from` into the empty folder `to`, hard-linking files instead of copying them.
 * GNU's `cp
 * -al` does the same, but the `cp` of Rust's coreutils follows symbolic links and changes modes. Rejects with
 * RuntimeError.
 */
export async function linkTree(
  world: World,
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  try {
    let linkedCount = 0;
    for (const _ of linkEntries(Buffer.from(from), Buffer.from(to))) {
      linkedCount += 1;
      if (linkedCount % entriesPerTurn === 0) await nextTurn();
    }
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    throw new RuntimeError(`${errorPrefix}: ${error.message}`, { cause: error });
  }
  // Use a script, because Node.js cannot copy extended attributes.
  await runScriptFile(
    world,
    'copy-folder-attributes.sh',
    [from, to, `${to}.tar`],
    errorPrefix,
    treeTimeoutMs,
  );
}

/** Yields after each entry. Paths are bytes, because file names in an image need not be UTF-8. */
function* linkEntries(from: Buffer, to: Buffer): Generator<void> {
  for (const entry of readdirSync(from, { withFileTypes: true, encoding: 'latin1' })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) {
      mkdirSync(target);
      yield* linkEntries(source, target);
    } else linkSync(source, target);
    yield;
  }
}

const join = (folder: Buffer, name: string) => Buffer.concat([folder, Buffer.from(`/${name}`, 'latin1')]);
