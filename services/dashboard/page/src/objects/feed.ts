import { isObject, type JsonObject } from '@kubelab/api/json';
import { type ReadonlySignal, type Signal, signal } from '@preact/signals';
import { ApiError, request, requestJson } from '../api.js';
import type { LastKnownTableMetadata } from '../model/api-health.js';
import { type Socket, transport } from '../transport.js';
import { apiState, isClientError, isForbidden, markLastKnown } from './api-health.js';
import { poll, runLater, scheduleRender } from './clock.js';
import { Collection } from './model/collection.js';
import { RequestSlots } from './model/request-slots.js';
import { type Column, parseTable, type RawRow, type Table } from './model/table.js';
import { hasAllPermissions } from './permissions.js';

/** Limit of objects that the dashboard stores per list. Further ones are only counted. */
const itemsMax = 20_000;
/** The number of objects per page of the list. */
const pageSize = 500;
/** A view draws its lists before it opens their watches. No change is lost in between. */
const watchDelayMs = 250;
const retryMinMs = 500;
const retryMaxMs = 10_000;
/** The interval for resources that cannot be watched (metrics). */
const pollMs = 10_000;
/**
 * The timeout of a list request while etcd is down. The request hangs if the apiserver has not cached that
 * kind yet.
 */
const cachedReadTimeoutMs = 1_000;
/** If a list request takes longer than this, the last known objects are shown until it completes. */
const slowReadMs = 3_000;
/** Limits concurrent list requests, so that a slow API cannot occupy all six of the browser's connections. */
const listRequestLimiter = new RequestSlots(4);

export interface FeedOptions<Item extends { readonly key: string }> {
  readonly path: string;
  /** Whether a row contains the whole object or only its metadata. */
  readonly includeObject: 'Object' | 'Metadata';
  /** `isRedacted`: the row is a copy from the history service, in which values may be hidden. */
  readonly toItem: (row: RawRow, columns: readonly Column[], isRedacted: boolean) => Item;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  readonly watchable?: boolean;
}

export type FeedState =
  | { readonly kind: 'loading' }
  | { readonly kind: 'live' }
  /** The objects come from kubelab's history service, and the API is retried. */
  | { readonly kind: 'last-known' }
  /** The previous data is kept. The request is retried, unless it is forbidden. */
  | { readonly kind: 'broken'; readonly error: ApiError | Error };

/**
 * A list of API objects in the server-side Table format, kept up to date by a watch. Changes are applied
 * immediately and shown at the next render. An interrupted watch resumes at the last known revision. If that
 * has been compacted or the watch cannot be opened, the list is read again, with increasing delays.
 *
 * During an outage, the list comes from an apiserver's watch cache, or else from the history service.
 *
 * Watches use WebSockets, because browsers open at most six plain connections per server for all tabs
 * together.
 */
export class Feed<Item extends { readonly key: string }> {
  readonly items = new Collection<Item>(itemsMax);
  readonly #options: FeedOptions<Item>;
  readonly #state = signal<FeedState>({ kind: 'loading' });
  readonly #columns = signal<readonly Column[]>([]);
  readonly #version: Signal<number> = signal(0);
  readonly #unsubscribe: () => void;
  /** Aborts the current requests and watch. Replaced when a change of `apiState` restarts the feed. */
  #abortController = new AbortController();
  #revision = '';
  #socket: Socket | undefined;
  #cancelTimer = () => {};
  #retryMs = retryMinMs;

  constructor(options: FeedOptions<Item>) {
    this.#options = options;
    this.#unsubscribe = apiState.subscribe(() => {
      // Do not restart an open watch: it resumes after the outage, and already has the last known objects.
      if (this.#socket?.readyState === WebSocket.OPEN) return;
      this.#stop();
      this.#abortController = new AbortController();
      this.#retryMs = retryMinMs;
      if (options.watchable === false) this.#cancelTimer = poll(() => this.#readOnce(), pollMs);
      else void this.#listAndWatch();
    });
  }

  get state(): ReadonlySignal<FeedState> {
    return this.#state;
  }

  get columns(): ReadonlySignal<readonly Column[]> {
    return this.#columns;
  }

  /** Increases when items have changed, at most ten times a second. Components that read it are redrawn. */
  get version(): ReadonlySignal<number> {
    return this.#version;
  }

  close(): void {
    this.#unsubscribe();
    this.#stop();
    markLastKnown(this, undefined);
  }

  #stop(): void {
    this.#abortController.abort();
    this.#cancelTimer();
    this.#socket?.close();
  }

  async #listAndWatch(): Promise<void> {
    const { signal } = this.#abortController;
    const isListedByApi = await this.#loadList(signal);
    const state = this.#state.peek();
    if (signal.aborted || (state.kind === 'broken' && isForbidden(state.error))) return;
    if (isListedByApi) this.#cancelTimer = runLater(() => this.#watch(), watchDelayMs);
    else this.#retryLater(() => void this.#listAndWatch());
  }

  async #readOnce(): Promise<void> {
    await this.#loadList(this.#abortController.signal);
  }

  /** Returns whether an apiserver has sent the list. */
  async #loadList(signal: AbortSignal): Promise<boolean> {
    const cancelPreview = runLater(() => void this.#previewLastKnown(signal), slowReadMs);
    try {
      if (await this.#tryReadFromApi(signal)) return true;
      if (this.#state.peek().kind !== 'last-known') this.#showLastKnown(await this.#readLastKnown(signal));
    } catch (error) {
      if (signal.aborted) return false;
      if (!(error instanceof Error)) throw error;
      this.#state.value = { kind: 'broken', error };
    } finally {
      cancelPreview();
    }
    return false;
  }

  async #previewLastKnown(signal: AbortSignal): Promise<void> {
    const isWaiting = () => this.#state.peek().kind === 'loading' && apiState.peek() === 'current';
    if (!isWaiting()) return;
    try {
      const table = await this.#readLastKnown(signal);
      if (isWaiting() && table.isComplete) this.#showLastKnown(table);
    } catch (error) {
      // Ignore a failed preview: the pending API request will deliver the list or an error.
      if (!signal.aborted && !(error instanceof ApiError || error instanceof TypeError)) throw error;
    }
  }

  /** Returns false if an outage prevents the read. */
  async #tryReadFromApi(signal: AbortSignal): Promise<boolean> {
    const state = apiState.peek();
    if (state === 'unreachable') return false;
    // Wait longer after a failure: if the history service is unavailable too, a slow apiserver is the only
    // source left.
    const timeoutMs = this.#state.peek().kind === 'broken' ? retryMaxMs : cachedReadTimeoutMs;
    try {
      if (state === 'current') await this.#readPages(signal, undefined);
      else await this.#readPages(AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]), '0');
      return true;
    } catch (error) {
      if (state === 'current' || signal.aborted || isClientError(error)) throw error;
      return false;
    }
  }

  /** Reads the list page by page. The previous items stay until it is complete. */
  async #readPages(signal: AbortSignal, resourceVersion: '0' | undefined): Promise<void> {
    const items: Item[] = [];
    let continueToken: string | undefined;
    do {
      const query = { ...this.#buildQuery(), resourceVersion, limit: pageSize, continue: continueToken };
      const table = this.#appendRows(
        await listRequestLimiter.run(() =>
          requestJson(this.#options.path, { query, accept: tableMediaType, signal }),
        ),
        items,
      );
      if (this.items.size === 0 && table.continueToken !== '') this.#publishItems(items, undefined);
      continueToken = table.continueToken;
      this.#revision = table.resourceVersion;
    } while (continueToken !== '' && items.length < itemsMax);
    this.#retryMs = retryMinMs;
    this.#publishItems(items, undefined);
  }

  #readLastKnown(signal: AbortSignal): Promise<LastKnownTableMetadata> {
    const body = { path: this.#options.path, ...this.#buildQuery() };
    return requestJson('/dashboard/last-known/table', { method: 'POST', body, signal });
  }

  #showLastKnown(table: LastKnownTableMetadata): void {
    const items: Item[] = [];
    this.#appendRows(table, items, { isRedacted: true });
    // An incomplete list must not remove objects that the dashboard already knows.
    this.#publishItems(table.isComplete ? items : [...this.items.toSortedArray(), ...items], {
      asOfMs: table.asOfMs,
      isComplete: table.isComplete,
    });
  }

  /** Parses a table, and appends its rows to `items`. */
  #appendRows(value: unknown, items: Item[], { isRedacted = false } = {}): Table {
    const table = parseTable(value);
    if (table === undefined) throw new Error('the apiserver sent no table');
    const columns = this.#updateColumns(table);
    for (const row of table.rows) items.push(this.#options.toItem(row, columns, isRedacted));
    return table;
  }

  #publishItems(items: readonly Item[], lastKnown: LastKnownTableMetadata | undefined): void {
    this.items.replace(items);
    this.#state.value = { kind: lastKnown === undefined ? 'live' : 'last-known' };
    markLastKnown(this, lastKnown);
    // The first list does not wait for the next render.
    if (this.#version.peek() === 0) this.#incrementVersion();
    else this.#scheduleDraw();
  }

  #watch(): void {
    const { signal } = this.#abortController;
    const query = {
      ...this.#buildQuery(),
      watch: 'true',
      allowWatchBookmarks: 'true',
      resourceVersion: this.#revision,
    };
    const parameters = Object.entries(query).filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    );
    const searchParams = new URLSearchParams([...parameters, ['kubelab.accept', tableMediaType]]);
    const socket = transport.openSocket(`${this.#options.path}?${searchParams}`);
    let hasOpened = false;
    let needsRelist = false;
    this.#socket = socket;
    socket.addEventListener('open', () => {
      hasOpened = true;
      this.#state.value = { kind: 'live' };
    });
    socket.addEventListener('message', ({ data }: MessageEvent<string>) => {
      for (const line of data.split('\n'))
        if (line !== '') needsRelist = !this.#applyEvent(JSON.parse(line)) || needsRelist;
      if (needsRelist) socket.close();
    });
    socket.addEventListener('close', () => {
      if (signal.aborted) return;
      if (hasOpened && !needsRelist && apiState.peek() !== 'unreachable')
        this.#retryLater(() => this.#watch());
      else if (hasOpened || hasAllPermissions()) this.#retryLater(() => void this.#listAndWatch());
      else void this.#retryUnlessForbidden(signal);
    });
  }

  /** Browsers do not say why a WebSocket was refused, so this repeats the watch as a plain request. */
  async #retryUnlessForbidden(signal: AbortSignal): Promise<void> {
    const error: unknown = await request(this.#options.path, {
      query: { ...this.#buildQuery(), watch: true, resourceVersion: this.#revision },
      signal: AbortSignal.any([signal, AbortSignal.timeout(slowReadMs)]),
    })
      .then((response) => response.body?.cancel())
      .catch((failure: unknown) => failure);
    if (signal.aborted) return;
    if (isForbidden(error)) this.#state.value = { kind: 'broken', error };
    else this.#retryLater(() => void this.#listAndWatch());
  }

  /** Returns false if the watch must be restarted. */
  #applyEvent(event: unknown): boolean {
    if (!isObject(event)) return true;
    if (event.type === 'ERROR') {
      const status: JsonObject = isObject(event.object) ? event.object : {};
      const code = typeof status.code === 'number' ? status.code : 500;
      if (code !== 410)
        this.#state.value = { kind: 'broken', error: new ApiError(code, '', String(status.message)) };
      return false;
    }
    this.#retryMs = retryMinMs;
    const table = parseTable(event.object);
    const [row] = table?.rows ?? [];
    if (table === undefined || row === undefined) return true;
    const metadata = isObject(row.object.metadata) ? row.object.metadata : {};
    if (typeof metadata.resourceVersion === 'string') this.#revision = metadata.resourceVersion;
    if (event.type === 'BOOKMARK') return true;
    const item = this.#options.toItem(row, this.#updateColumns(table), false);
    if (event.type === 'DELETED') this.items.delete(item.key);
    else this.items.set(item);
    this.#scheduleDraw();
    return true;
  }

  /** Only the first table of a watch contains the columns. */
  #updateColumns({ columns }: Table): readonly Column[] {
    if (columns.length > 0 && !sameColumns(columns, this.#columns.value)) this.#columns.value = columns;
    return this.#columns.value;
  }

  #retryLater(work: () => void): void {
    this.#cancelTimer = runLater(work, this.#retryMs);
    this.#retryMs = Math.min(retryMaxMs, 2 * this.#retryMs);
  }

  readonly #incrementVersion = () => {
    this.#version.value += 1;
  };

  #scheduleDraw(): void {
    scheduleRender(this.#incrementVersion);
  }

  #buildQuery(): Record<string, string | undefined> {
    const { includeObject, labelSelector, fieldSelector } = this.#options;
    const omitIfEmpty = (text: string | undefined) => (text === '' ? undefined : text);
    return {
      includeObject,
      labelSelector: omitIfEmpty(labelSelector),
      fieldSelector: omitIfEmpty(fieldSelector),
    };
  }
}

const tableMediaType = 'application/json;as=Table;v=v1;g=meta.k8s.io';

function sameColumns(a: readonly Column[], b: readonly Column[]): boolean {
  return a.length === b.length && a.every(({ name }, index) => name === b[index]?.name);
}
