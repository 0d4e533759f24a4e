import { createHash } from 'node:crypto';
import { ByteReader, ByteWriter, type ClusterId, type MemberId } from '@kubelab/store';
import type { Configuration } from '../contract.js';
import type { Member } from '../etcd-server.js';
import type { BackendMeta } from '../mvcc/backend.js';
import {
  emptyConfiguration,
  isVoter,
  membersOf,
  readConfiguration,
  writeConfiguration,
} from '../raft/configuration.js';
import { readStrings, writeStrings } from './entry.js';

/**
 * Describes a new member. It is stored in the `context` field of the Raft configuration entry that adds the
 * member.
 */
export interface MemberInfo {
  readonly id: MemberId;
  /** Empty if the member was added and has not started yet. */
  readonly name: string;
  readonly peerUrls: readonly string[];
}

const memberPrefix = 'member/';
const removedPrefix = 'removed/';
const configurationKey = 'configuration';

/** Sixteen zeros. Depending on the request, it means no member or all members. */
export const noMember: MemberId = '0'.repeat(16);

/** The first 8 bytes of SHA-256 over the texts, each preceded by its length. Never equals noMember. */
function hashToId(texts: readonly string[]): string {
  const writer = new ByteWriter();
  writeStrings(writer, texts);
  const id = createHash('sha256').update(writer.finish()).digest('hex').slice(0, 16);
  return id === noMember ? `${'0'.repeat(15)}1` : id;
}

/** Id of a member of a new cluster. All members compute the same ids from the same flags. */
export function initialMemberId(token: string, name: string, peerUrls: readonly string[]): MemberId {
  return hashToId(['member', token, name, ...[...peerUrls].sort()]);
}

/**
 * Id of a member that is added to a running cluster. With `nonce`, a member that was removed
 * and is added again gets a new id.
 */
export function addedMemberId(clusterId: ClusterId, peerUrls: readonly string[], nonce: string): MemberId {
  return hashToId(['added', clusterId, nonce, ...[...peerUrls].sort()]);
}

export function initialClusterId(token: string, members: readonly MemberId[]): ClusterId {
  return hashToId(['cluster', token, ...[...members].sort()]);
}

export function encodeMemberInfo(members: readonly MemberInfo[]): Uint8Array {
  const writer = new ByteWriter().uint(members.length);
  for (const { id, name, peerUrls } of members) writeStrings(writer.text(id).text(name), peerUrls);
  return writer.finish();
}

export function decodeMemberInfo(context: Uint8Array): readonly MemberInfo[] {
  if (context.byteLength === 0) return [];
  const reader = new ByteReader(context);
  const readMember = () => ({ id: reader.text(), name: reader.text(), peerUrls: readStrings(reader) });
  return Array.from({ length: reader.count() }, readMember);
}

interface StoredMember extends MemberInfo {
  readonly clientUrls: readonly string[];
}

/**
 * The replicated list of etcd members with their addresses, and the Raft configuration. Ids of removed
 * members are never used again.
 */
export class MemberTable {
  /** Returns the store's metadata table, in which the members are saved. */
  readonly #meta: () => BackendMeta;
  readonly #members = new Map<MemberId, StoredMember>();
  readonly #removedIds = new Set<MemberId>();
  #configuration: Configuration = emptyConfiguration;

  constructor(meta: () => BackendMeta) {
    this.#meta = meta;
  }

  load(): void {
    this.#members.clear();
    this.#removedIds.clear();
    const meta = this.#meta();
    for (const [key, value] of meta.entries(memberPrefix)) {
      const reader = new ByteReader(value);
      const id = key.slice(memberPrefix.length);
      const member = {
        id,
        name: reader.text(),
        peerUrls: readStrings(reader),
        clientUrls: readStrings(reader),
      };
      this.#members.set(id, member);
    }
    for (const [key] of meta.entries(removedPrefix)) this.#removedIds.add(key.slice(removedPrefix.length));
    const storedConfiguration = meta.get(configurationKey);
    this.#configuration =
      storedConfiguration === undefined
        ? emptyConfiguration
        : readConfiguration(new ByteReader(storedConfiguration));
  }

  get configuration(): Configuration {
    return this.#configuration;
  }

  get list(): readonly Member[] {
    return [...this.#members.values()]
      .map((member) => this.#toMember(member))
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  get(id: MemberId): Member | undefined {
    const member = this.#members.get(id);
    return member === undefined ? undefined : this.#toMember(member);
  }

  wasRemoved(id: MemberId): boolean {
    return this.#removedIds.has(id);
  }

  /** Replaces all members when a snapshot is restored into a new cluster. */
  reset(configuration: Configuration, context: Uint8Array): void {
    const meta = this.#meta();
    for (const prefix of [memberPrefix, removedPrefix])
      for (const [key] of meta.entries(prefix)) meta.delete(key);
    this.#members.clear();
    this.#removedIds.clear();
    this.applyConfiguration(configuration, context);
  }

  /**
   * Adds and removes members to match a configuration. `context` describes only the new members; existing
   * members keep their names and addresses.
   */
  applyConfiguration(configuration: Configuration, context: Uint8Array): void {
    const ids = new Set(membersOf(configuration));
    for (const info of decodeMemberInfo(context))
      if (ids.has(info.id) && !this.#members.has(info.id)) this.#save({ ...info, clientUrls: [] });
    for (const id of [...this.#members.keys()].filter((member) => !ids.has(member))) {
      this.#members.delete(id);
      this.#removedIds.add(id);
      this.#meta().delete(memberPrefix + id);
      this.#meta().put(removedPrefix + id, new Uint8Array(0));
    }
    this.#configuration = configuration;
    this.#meta().put(configurationKey, writeConfiguration(new ByteWriter(), configuration).finish());
  }

  /**
   * Records the name and client URLs that a member announces when it starts. Returns false if there is no
   * such member.
   */
  publish(id: MemberId, name: string, clientUrls: readonly string[]): boolean {
    return this.#patchMember(id, { name, clientUrls });
  }

  updatePeerUrls(id: MemberId, peerUrls: readonly string[]): boolean {
    return this.#patchMember(id, { peerUrls });
  }

  #patchMember(id: MemberId, change: Partial<StoredMember>): boolean {
    const member = this.#members.get(id);
    if (member !== undefined) this.#save({ ...member, ...change });
    return member !== undefined;
  }

  #toMember(member: StoredMember): Member {
    const { learners } = this.#configuration;
    const isLearner = learners.includes(member.id) && !isVoter(this.#configuration, member.id);
    return { ...member, isLearner };
  }

  #save(member: StoredMember): void {
    const { id, name, peerUrls, clientUrls } = member;
    this.#members.set(id, member);
    const writer = new ByteWriter().text(name);
    writeStrings(writer, peerUrls);
    writeStrings(writer, clientUrls);
    this.#meta().put(memberPrefix + id, writer.finish());
  }
}
