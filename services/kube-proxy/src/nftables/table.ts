import { createHash } from 'node:crypto';

/** An nftables set or map. */
export interface NftSet {
  /** The nftables type, such as `ipv4_addr`, or `ipv4_addr : verdict` for a map. */
  readonly type: string;
  /**
   * Declares the set with nft's `typeof` keyword, so `type` holds expressions. Needed for header fields whose
   * type has no name.
   */
  readonly isTypeof?: true;
  /** Further properties, for example `flags interval;`. */
  readonly more?: string;
  /** The elements that rules have added must survive when the table is rewritten, as after a restart. */
  readonly keepsElements?: true;
  /**
   * Keys and values. In a plain set, the values are empty strings. A dynamic set, which rules fill at run
   * time, has no entries here.
   */
  readonly elements: ReadonlyMap<string, string>;
}

/**
 * The contents of an nftables table.
 * - A chain never changes: its name is fixed together with its rules, or contains a hash of them.
 * - Sets keep their names while their elements change.
 */
export interface NftTable {
  readonly sets: ReadonlyMap<string, NftSet>;
  readonly chains: ReadonlyMap<string, readonly string[]>;
  /**
   * The hook declaration of each base chain, by chain name, such as `type filter hook forward priority
   * filter; policy accept;`.
   */
  readonly hooks: ReadonlyMap<string, string>;
}

/** A hash for chain and set names. With 64 bits, collisions are negligible. */
export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);
