// Queries, changes and encodes a Raft configuration: the cluster's voters and learners.

import { ByteReader, ByteWriter, type MemberId } from '@kubelab/store';
import { type Configuration, InvalidMembershipChangeError, type MembershipChange } from '../contract.js';

export const emptyConfiguration: Configuration = { voters: [], votersOutgoing: [], learners: [] };

/** All members without duplicates, sorted. */
export function membersOf(configuration: Configuration): MemberId[] {
  const { voters, votersOutgoing, learners } = configuration;
  return [...new Set([...voters, ...votersOutgoing, ...learners])].sort();
}

export function isVoter(configuration: Configuration, id: MemberId): boolean {
  return configuration.voters.includes(id) || configuration.votersOutgoing.includes(id);
}

export function isJoint(configuration: Configuration): boolean {
  return configuration.votersOutgoing.length > 0;
}

/**
 * Returns the next configuration. If at most one voter is added or removed, it takes effect directly, because
 * every majority before the change overlaps with every majority after it (Raft dissertation, 4.1). Larger
 * changes go through a joint configuration (Raft paper, section 6). Throws InvalidMembershipChangeError.
 */
export function applyMembershipChanges(
  current: Configuration,
  changes: readonly MembershipChange[],
): Configuration {
  const voters = new Set(current.voters);
  const learners = new Set(current.learners);
  const seenIds = new Set<MemberId>();
  if (changes.length === 0) throw new InvalidMembershipChangeError('the membership change is empty');
  for (const change of changes) {
    const { type, id } = change;
    if (seenIds.has(id)) throw new InvalidMembershipChangeError(`member ${id} is named twice`);
    seenIds.add(id);
    const isMember = voters.has(id) || learners.has(id);
    if (type === 'addVoter' || type === 'addLearner') {
      if (isMember) throw new InvalidMembershipChangeError(`member ${id} exists`);
      (type === 'addVoter' ? voters : learners).add(id);
    } else if (type === 'promote') {
      if (!learners.delete(id)) throw new InvalidMembershipChangeError(`member ${id} is not a learner`);
      voters.add(id);
    } else {
      if (!isMember) throw new InvalidMembershipChangeError(`there is no member ${id}`);
      voters.delete(id);
      learners.delete(id);
    }
  }
  if (voters.size === 0) throw new InvalidMembershipChangeError('no voter would be left');
  const changedVoters = [...new Set([...voters, ...current.voters])].filter(
    (id) => voters.has(id) !== current.voters.includes(id),
  );
  return {
    voters: [...voters].sort(),
    votersOutgoing: changedVoters.length > 1 ? current.voters : [],
    learners: [...learners].sort(),
  };
}

export function leaveJoint(configuration: Configuration): Configuration {
  return { ...configuration, votersOutgoing: [] };
}

export function writeConfiguration(writer: ByteWriter, configuration: Configuration): ByteWriter {
  for (const ids of [configuration.voters, configuration.votersOutgoing, configuration.learners]) {
    writer.uint(ids.length);
    for (const id of ids) writer.text(id);
  }
  return writer;
}

export function readConfiguration(reader: ByteReader): Configuration {
  const readIds = () => Array.from({ length: reader.count() }, () => reader.text());
  return { voters: readIds(), votersOutgoing: readIds(), learners: readIds() };
}

/**
 * Encodes the data of a configuration entry. `context` is application data that Raft does not interpret, such
 * as the members' addresses.
 */
export function encodeConfigurationData(configuration: Configuration, context: Uint8Array): Uint8Array {
  return writeConfiguration(new ByteWriter(), configuration).bytes(context).finish();
}

export function decodeConfigurationData(data: Uint8Array): {
  readonly configuration: Configuration;
  readonly context: Uint8Array;
} {
  const reader = new ByteReader(data);
  return { configuration: readConfiguration(reader), context: reader.bytes() };
}
