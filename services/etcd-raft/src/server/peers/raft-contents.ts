import { txnForDisplay } from '@kubelab/store';
import { decodeConfigurationData } from '../../raft/configuration.js';
import type { Entry, RaftMessage } from '../../raft/types.js';
import { decodeEntry } from '../../state/entry.js';

const shownEntriesMax = 10;

/**
 * Converts a Raft message to a readable object for users who inspect cluster traffic: its terms, indexes and
 * first entries, without secrets.
 */
export function revealRaftMessage({ from: _from, to: _to, ...message }: RaftMessage): object {
  if (message.type !== 'appendEntries') return message;
  const { entries, ...fields } = message;
  const truncationNote =
    entries.length > shownEntriesMax ? [`(${entries.length - shownEntriesMax} more)`] : [];
  return {
    ...fields,
    lastIndex: fields.prevIndex + entries.length,
    entries: [...entries.slice(0, shownEntriesMax).map(revealEntry), ...truncationNote],
  };
}

function revealEntry({ index, term, type, data }: Entry): object {
  if (type === 'configuration')
    return { index, term, configuration: decodeConfigurationData(data).configuration };
  if (data.byteLength === 0) return { index, term, command: 'none; a new leader begins with an empty entry' };
  return { index, term, ...revealCommand(data) };
}

/**
 * Describes the command in a log entry. Most commands show only their type, because auth commands contain
 * signing keys and password hashes.
 */
export function revealCommand(data: Uint8Array): object {
  const { command } = decodeEntry(data);
  if (command.type === 'txn') return { txn: txnForDisplay(command.request) };
  return {
    command: ['compact', 'leaseGrant', 'leaseRevoke'].includes(command.type) ? command : command.type,
  };
}
