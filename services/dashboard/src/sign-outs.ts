import { createHash } from 'node:crypto';
import type { Logger } from '@kubelab/telemetry';
import { DamagedDocumentError, DiskError, decodeDocument, encodeDocument, type World } from '@kubelab/world';
import { createSerialQueue, isRecord } from '@kubelab/world/helpers';

export const sessionTtlMs = 12 * 3_600_000;
/** Above this limit, the oldest sign-out is replaced by ending all sessions that are at least as old. */
export const signOutsMax = 1_000;
const formatVersion = 1;

interface Session {
  readonly signature: string;
  /** When the session expires. */
  readonly untilMs: number;
}

/** The sessions that were signed out before they expired. A sign-out is never forgotten before that time. */
export interface SignOuts {
  has(session: Session): boolean;
  /** Takes effect at once. Resolves when the sign-out is on disk, and otherwise rejects with DiskError. */
  add(session: Session): Promise<void>;
}

interface State {
  /** All sessions that expire before this time count as signed out. */
  allBeforeMs: number;
  /** The expiry times of signed-out sessions, by the hash of their signature. */
  readonly sessions: Map<string, number>;
}

const hashOf = ({ signature }: Session) => createHash('sha256').update(signature).digest('base64url');

/** Keeps the sign-outs in `sign-outs.json` in the directory or, without a directory, only in memory. */
export async function openSignOuts(
  { clock, disk }: Pick<World, 'clock' | 'disk'>,
  directory: string | undefined,
  log: Logger,
): Promise<SignOuts> {
  const path = `${directory}/sign-outs.json`;
  let state: State = { allBeforeMs: 0, sessions: new Map() };
  const enqueueWrite = createSerialQueue();
  const save = async () => {
    if (directory === undefined) return;
    await enqueueWrite(async () => {
      const document = { allBeforeMs: state.allBeforeMs, sessions: Object.fromEntries(state.sessions) };
      await disk.makeDirectory(directory, { private: true });
      await disk.writeFileAtomic(path, encodeDocument(formatVersion, document));
    });
  };
  try {
    if (directory !== undefined) state = parseState(path, await disk.readFile(path));
  } catch (error) {
    if (error instanceof DamagedDocumentError) {
      log.warn({ path, error }, 'the list of sign-outs is damaged, so all users have to sign in again');
      state.allBeforeMs = clock.nowMs() + sessionTtlMs;
      await save();
    } else if (!(error instanceof DiskError) || error.code !== 'notFound') throw error;
  }
  return {
    has: (session) => session.untilMs < state.allBeforeMs || state.sessions.has(hashOf(session)),
    add: (session) => {
      const { sessions } = state;
      sessions.set(hashOf(session), session.untilMs);
      if (sessions.size > signOutsMax)
        state.allBeforeMs = Math.max(state.allBeforeMs, Math.min(...sessions.values()) + 1);
      for (const [hash, untilMs] of sessions)
        if (untilMs < Math.max(state.allBeforeMs, clock.nowMs())) sessions.delete(hash);
      return save();
    },
  };
}

function parseState(path: string, data: Uint8Array): State {
  const { allBeforeMs, sessions } = decodeDocument(path, data, formatVersion);
  if (typeof allBeforeMs !== 'number' || !isRecord(sessions))
    throw new DamagedDocumentError('it lacks the field allBeforeMs or sessions');
  const entries = Object.entries(sessions).map(([hash, untilMs]) => {
    if (typeof untilMs !== 'number') throw new DamagedDocumentError('an expiry time is not a number');
    return [hash, untilMs] as const;
  });
  return { allBeforeMs, sessions: new Map(entries) };
}
