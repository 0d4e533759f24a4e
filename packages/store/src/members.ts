import {
  currentValueOf,
  type MaybeLive,
  type MovableWireClient,
  onChange,
  type WireError,
} from '@kubelab/wire';
import { type Address, type Clock, ObservedTime, type World } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import { storeError } from './errors.js';

/**
 * Time after which the client tries another member, if the current member does not connect or knows no
 * leader.
 */
const failoverAfterMs = 1_000;
/**
 * A member that has left a request or a ping unanswered for longer is not used. Live members answer pings
 * sooner, however long their requests take.
 */
const unresponsiveMsMax = 1_500;
/**
 * Time during which a leader that could not be reached is not tried again, as long
 * as other members forward to it.
 */
const avoidLeaderMs = 5_000;
/**
 * The interval at which `waitForMember` checks for a connection. It doubles from `pollMinMs` up to
 * `pollMaxMs`.
 */
const pollMinMs = 1;
const pollMaxMs = 25;
/**
 * A longer gap between two checks of a connection attempt counts as only this long. The client itself was
 * busy or paused, and dialing another member would add to its load.
 */
const connectCheckMaxMs = 4 * pollMaxMs;

type MembersWorld = Pick<World, 'clock' | 'timers' | 'random'>;

/**
 * The client's connection to one etcd member. Invariant: its pending requests were sent on its current
 * connection.
 */
export class Member {
  readonly address: Address;
  readonly #dialWire: (address: Address) => MovableWireClient;
  #client: MovableWireClient | undefined;
  /** The member's name, learned when it connects. */
  #name: string | undefined;
  /** Measures the current attempt to connect. */
  #connectingTime: ObservedTime | undefined;
  /** Number of requests that wait for a response. */
  pendingRequests = 0;
  #isRetired = false;

  constructor(address: Address, dial: (address: Address) => MovableWireClient) {
    this.address = address;
    this.#dialWire = dial;
  }

  get client(): MovableWireClient {
    return this.dial();
  }

  /** Connects, unless a connection exists or is being made. */
  dial(): MovableWireClient {
    this.#client ??= this.#dialWire(this.address);
    return this.#client;
  }

  get dialed(): boolean {
    return this.#client !== undefined;
  }

  get connected(): boolean {
    const client = this.#client;
    if (client?.connected !== true) return false;
    this.#name = client.server;
    this.#connectingTime = undefined;
    return true;
  }

  /** Whether the member has sent nothing at all since a request or ping became overdue. */
  get isSilent(): boolean {
    return (this.#client?.silentMs ?? 0) > 0;
  }

  /** Whether `leader`, as reported by another member, names this member. Undefined if not known yet. */
  hasName(leader: string): boolean | undefined {
    if (this.connected || this.#name !== undefined) return this.#name === leader;
    const { host, port } = this.address;
    return host === leader || `${host}:${port}` === leader ? true : undefined;
  }

  /**
   * Whether the member is still connecting: no attempt has failed, and the client has not yet waited for
   * `failoverAfterMs`.
   */
  isConnecting(clock: Clock): boolean {
    if (this.#client === undefined || this.#client.dialFailures > 0) return false;
    this.#connectingTime ??= new ObservedTime(clock, connectCheckMaxMs);
    return this.#connectingTime.sample() < failoverAfterMs;
  }

  /** Stops connecting to a member that cannot be reached. The next dial() starts again. */
  stopDialing(): void {
    if (this.#client === undefined || this.connected || this.pendingRequests > 0) return;
    void this.#client.close();
    this.#client = undefined;
    this.#connectingTime = undefined;
  }

  /**
   * Marks the member as removed from the configuration. Its connection closes once no request is pending,
   * which moves its watches to another member.
   */
  retire(): void {
    this.#isRetired = true;
    this.closeIfRetired();
  }

  closeIfRetired(): void {
    if (this.#isRetired && this.pendingRequests === 0) void this.close();
  }

  async close(): Promise<void> {
    await this.#client?.close();
  }
}

/**
 * Chooses the member for each request. A client has one connection, to a random member, called the home
 * member. The client opens another connection only if the home member fails, is unresponsive, has known no
 * leader for `failoverAfterMs`, or names another member as leader. This keeps the number of TLS handshakes
 * low when many clients start together.
 */
export class Members {
  readonly #world: MembersWorld;
  readonly #dial: (address: Address) => MovableWireClient;
  readonly #unsubscribe: () => void;
  #members: readonly Member[];
  #homeIndex: number;
  /** The leader's name, as another member reported it. */
  #leaderName: string | undefined;
  /**
   * Whether the member that named the leader forwards requests to it. If so, the home member is used until
   * the leader is connected.
   */
  #isForwarding = false;
  /** A leader that could not be reached. It is not followed again before `untilMs`. */
  #unreachableLeader: { readonly leader: string; readonly untilMs: number } | undefined;
  #closed = false;

  constructor(
    world: MembersWorld,
    configuredAddresses: MaybeLive<readonly Address[]>,
    dial: (address: Address) => MovableWireClient,
  ) {
    const addresses = currentValueOf(configuredAddresses);
    if (addresses.length === 0)
      throw storeError('invalidArgument', { detail: 'no etcd members are configured' });
    this.#world = world;
    this.#members = addresses.map((address) => new Member(address, dial));
    this.#homeIndex = world.random.int(addresses.length);
    this.#memberAt(this.#homeIndex).dial();
    this.#dial = dial;
    this.#unsubscribe = onChange(configuredAddresses, (newAddresses) => this.#replaceMembers(newAddresses));
  }

  /**
   * Applies a changed list of member addresses. An empty list is ignored, because a store always has a
   * member.
   */
  #replaceMembers(addresses: readonly Address[]): void {
    if (addresses.length === 0) return;
    const [previousMembers, home] = [this.#members, this.#memberAt(this.#homeIndex)];
    const findExisting = ({ host, port }: Address) =>
      previousMembers.find(({ address }) => address.host === host && address.port === port);
    this.#members = addresses.map((address) => findExisting(address) ?? new Member(address, this.#dial));
    for (const member of previousMembers) if (!this.#members.includes(member)) member.retire();
    const homeIndex = this.#members.indexOf(home);
    this.#homeIndex = homeIndex >= 0 ? homeIndex : this.#world.random.int(addresses.length);
    // The leader that could not be found may be among the new members.
    this.#unreachableLeader = undefined;
  }

  /**
   * The member for a request: the leader if it is known. Undefined if there is no
   * connection yet; then call waitForMember().
   */
  pickForRequest(nowMs: number): Member | undefined {
    const leader = this.#leaderName;
    if (leader === undefined) return this.#usableHome();
    const leaderMember = this.#members.find((member) => member.hasName(leader) === true);
    if (leaderMember !== undefined && isUsable(leaderMember)) return leaderMember;
    if (!this.#isForwarding) return undefined;
    const leaderChoice = this.#chooseLeader(nowMs);
    return leaderChoice === 'wait' || leaderChoice === undefined ? this.#usableHome() : leaderChoice;
  }

  /**
   * The member for a watch. It is the home member: any member can serve watches, and the leader is the
   * busiest.
   */
  pickForWatch(): Member | undefined {
    return this.#usableHome();
  }

  /** Connects until a member is available. Rejects with `timeout` at `untilMs`; nothing was executed then. */
  async waitForMember(options: {
    readonly untilMs: number;
    /** Whether the caller has given up. */
    readonly isAborted: () => boolean;
    readonly forWatch?: boolean;
  }): Promise<Member> {
    const { clock, timers } = this.#world;
    for (let pollMs = pollMinMs; ; pollMs = Math.min(pollMaxMs, pollMs * 2)) {
      const nowMs = clock.monotonicMs();
      if (this.#closed) throw storeError('unavailable', { detail: 'the client was closed' });
      const member = this.#chooseMember(nowMs, options.forWatch === true);
      if (member !== undefined) return member;
      if (options.isAborted()) throw storeError('timeout', { detail: 'the caller canceled the request' });
      if (nowMs + pollMs >= options.untilMs)
        throw storeError('timeout', { detail: 'no etcd member can be reached' });
      await timers.sleep(pollMs);
    }
  }

  /**
   * Learns from a failure: which member leads, that there is no leader, or that the member is gone.
   * `failingMs`: how long the caller's request has been failing.
   */
  recordFailure(member: Member, error: WireError, failingMs: number): void {
    // The member is overloaded, or this client read too slowly. Another member would not help.
    if (error.code === 'resourceExhausted' || (error.code === 'deadlineExceeded' && isUsable(member))) return;
    const { leader, store: storeErrorCode } = error.details;
    if (typeof leader === 'string' && leader !== '' && member.hasName(leader) !== true) {
      this.#leaderName = leader;
      this.#isForwarding = false;
      return;
    }
    if (this.#leaderName !== undefined && member.hasName(this.#leaderName) === true)
      this.#leaderName = undefined;
    if (this.#memberAt(this.#homeIndex) !== member) return;
    const isResponsive = storeErrorCode !== undefined;
    // During an election no member knows a leader, so stay with a responsive member for a while.
    if (isResponsive && failingMs < failoverAfterMs) return;
    const fallback = isResponsive
      ? undefined
      : this.#members.find((other) => other !== member && isUsable(other));
    this.#homeIndex = fallback === undefined ? this.#homeIndex + 1 : this.#members.indexOf(fallback);
  }

  /** Learns the leader's name from the response of a member that forwarded the request to the leader. */
  recordResponse(member: Member, head: unknown): void {
    const { leader } = propertiesOf(head);
    if (typeof leader !== 'string' || leader === '' || leader === this.#leaderName) return;
    const unreachableLeader = this.#unreachableLeader;
    if (unreachableLeader?.leader === leader && this.#world.clock.monotonicMs() < unreachableLeader.untilMs)
      return;
    if (member.hasName(leader) === true) return;
    this.#leaderName = leader;
    this.#isForwarding = true;
  }

  get all(): readonly Member[] {
    return this.#members;
  }

  /** Breaks the connection to `member`, so that its reads and watches move. Its writes fail. */
  leave(member: Member, replacement: Member): void {
    if (!this.#members.includes(replacement)) return;
    if (this.#leaderName !== undefined && member.hasName(this.#leaderName) === true)
      this.#leaderName = undefined;
    if (this.#memberAt(this.#homeIndex) === member) this.#setHome(replacement);
    member.client.moveTo(member.address);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#unsubscribe();
    await Promise.all(this.#members.map((member) => member.close()));
  }

  #memberAt(index: number): Member {
    const member = this.#members[index % this.#members.length];
    if (member === undefined) throw storeError('unavailable', { detail: 'no members are configured' });
    return member;
  }

  #usableHome(): Member | undefined {
    const home = this.#memberAt(this.#homeIndex);
    return isUsable(home) ? home : undefined;
  }

  /**
   * Takes one step towards a connection. Dials at most one member, and waits for it until it fails or times
   * out.
   */
  #chooseMember(nowMs: number, forWatch: boolean): Member | undefined {
    const leader = forWatch ? undefined : this.#chooseLeader(nowMs);
    if (leader === 'wait') return undefined;
    if (leader !== undefined) return leader;
    const membersFromHome = this.#members.map((_, offset) => this.#memberAt(this.#homeIndex + offset));
    const [home] = membersFromHome;
    if (home !== undefined && (isUsable(home) || this.#keepConnecting(home)))
      return isUsable(home) ? this.#setHome(home) : undefined;
    // The home member fails. Use another connected member; if there is none, try the others one at a time.
    const fallback = membersFromHome.find((member) => isUsable(member));
    if (fallback !== undefined) return this.#setHome(fallback);
    if (membersFromHome.some((member) => member.dialed && this.#keepConnecting(member))) return undefined;
    const undialedMember = membersFromHome.find((member) => !member.dialed);
    if (undialedMember === undefined) return membersFromHome.find((member) => member.connected);
    this.#keepConnecting(undialedMember);
    return undefined;
  }

  /** Starts to connect if necessary. Returns true only while the attempt is still in progress. */
  #keepConnecting(member: Member): boolean {
    if (member.connected) return false;
    member.dial();
    return member.isConnecting(this.#world.clock);
  }

  /**
   * Returns the member that was reported as leader, or 'wait' while the client is still connecting to a
   * member that may be the leader.
   */
  #chooseLeader(nowMs: number): Member | 'wait' | undefined {
    const leader = this.#leaderName;
    if (leader === undefined) return undefined;
    const leaderMember = this.#members.find((member) => member.hasName(leader) === true);
    const candidates =
      leaderMember === undefined
        ? this.#members.filter((member) => member.hasName(leader) === undefined)
        : [leaderMember];
    for (const member of candidates) {
      if (isUsable(member)) return member;
      if (this.#keepConnecting(member)) return 'wait';
    }
    // The leader is gone, or no configured member has its name. The other members will report the new leader.
    this.#unreachableLeader = { leader, untilMs: nowMs + avoidLeaderMs };
    this.#leaderName = undefined;
    return undefined;
  }

  /** Makes `member` the new home, and stops connecting to members that could not be reached. */
  #setHome(member: Member): Member {
    this.#homeIndex = this.#members.indexOf(member);
    for (const other of this.#members) if (!other.isConnecting(this.#world.clock)) other.stopDialing();
    return member;
  }
}

function isUsable(member: Member): boolean {
  return member.connected && member.client.silentMs < unresponsiveMsMax;
}
